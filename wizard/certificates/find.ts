import {
  isCreatedByQuorate,
  type Ledger,
  type LedgerEntry,
  type LedgerQuery,
  parseCertificate,
  parseSerial,
  stateOf,
} from '#pki';
import { certificateOwner, gatewayQuery } from '../plan/gateway-certificate.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';

/**
 * The matching entries of all ledgers, in order. Certificates of the portal may be in several, and are returned once.
 */
export function* selectFromLedgers(ledgers: readonly Ledger[], query: LedgerQuery): Generator<LedgerEntry> {
  for (const [position, ledger] of ledgers.entries()) {
    const earlier = ledgers.slice(0, position);
    for (const entry of ledger.select(query))
      if (earlier.every((other) => other.find(entry.serial) === undefined)) yield entry;
  }
}

/** The certificate with this serial number in PEM, if a ledger has a copy. */
export const findCertificatePem = (ledgers: readonly Ledger[], serial: string): string | undefined =>
  ledgers.map((ledger) => ledger.certificateOf(serial)).find(Boolean);

/**
 * Finds the certificate with a serial number, in any notation, or else all valid certificates with a name, or else its
 * latest one.
 * @throws {@link WizardError} `no-such-certificate`
 */
export function findLedgerEntries(ledgers: readonly Ledger[], wanted: string, now: Date): readonly LedgerEntry[] {
  const serial = parseSerial(wanted);
  const exact = serial === undefined ? undefined : ledgers.map((ledger) => ledger.find(serial)).find(Boolean);
  if (exact !== undefined) return [exact];
  const named = [...selectFromLedgers(ledgers, { now, subject: wanted, order: 'issue', reverse: true })];
  const gateways = [...selectFromLedgers(ledgers, { now, ...gatewayQuery, order: 'issue', reverse: true })];
  named.push(...gateways.filter((entry) => certificateOwner(entry) === wanted.replace(/\/gateway$/, '')));
  const valid = named.filter((entry) => stateOf(entry, now) === 'issued');
  if (named.length > 0) return valid.length > 0 ? valid : named.slice(0, 1);
  throw noSuchCertificate(ledgers, wanted, serial);
}

/** With at least eight digits or a prefix, so that a mistyped name such as `db` is not taken for one. */
const explicitSerial = /^(0x|serial=)|^[0-9a-f:]{8,}$/i;
/** As `newSerial` generates them. One that no ledger has is mistyped. */
const ownSerial = /^4[0-3][0-9a-f]{30}$/;

/** An entry for a serial number that an imported CA may have assigned without Quorate; undefined for anything else. */
export function entryForEarlierSerial(ledgers: readonly Ledger[], wanted: string, now: Date): LedgerEntry | undefined {
  const serial = explicitSerial.test(wanted) ? parseSerial(wanted) : undefined;
  if (serial === undefined || ownSerial.test(serial)) return undefined;
  const imported = [...selectFromLedgers(ledgers, { now, profiles: ['root', 'intermediate'] })].find((ca) => {
    const pem = findCertificatePem(ledgers, ca.serial);
    return pem !== undefined && !isCreatedByQuorate(parseCertificate(pem, 'the CA'));
  });
  if (imported === undefined) return undefined;
  const { at, notBefore, notAfter } = imported;
  const revocation = ledgers.map((ledger) => ledger.revocationOf(serial)).find(Boolean);
  const entry = { serial, profile: 'unrecorded', subject: '', names: [], fingerprint: '', at, notBefore, notAfter };
  return revocation === undefined ? entry : { ...entry, revocation };
}

function noSuchCertificate(ledgers: readonly Ledger[], wanted: string, serial: string | undefined): WizardError {
  const reserved = ledgers.flatMap((ledger) => ledger.reservations()).find((each) => each.serial === serial);
  const hint =
    reserved === undefined
      ? `${command('cert list')} shows all certificates`
      : `${reserved.by} reserved this serial number at ${reserved.at}, but was interrupted before issuing the certificate`;
  const what = `the ledger has no certificate ${JSON.stringify(wanted)}`;
  return new WizardError('no-such-certificate', what, { wanted, hint });
}

/** Its owner, or the first other name of a certificate without one. */
export const ledgerEntryName = (entry: LedgerEntry): string => certificateOwner(entry) || (entry.names[0] ?? '-');
