import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import {
  authorityState,
  type Certificate,
  dayMs,
  earlyRenewalTime,
  keyFingerprint,
  type Ledger,
  type LedgerEntry,
  PkiError,
  renewalTime,
} from '#pki';
import { issuerFolderOf } from '../../artifacts/issuer.js';
import { ledgerEntryName } from '../../certificates/find.js';
import {
  filterDueForRenewal,
  type ManagedCertificate,
  readManagedCertificates,
} from '../../certificates/renew/held.js';
import { renewManagedCertificates } from '../../certificates/renew/renew.js';
import { WizardError } from '../../errors.js';
import type { Plan } from '../../plan/plan.js';
import { withDirLedger } from '../../workspace/authority.js';
import { pkiFolder } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import { serverCaFolder } from '../../workspace/rotation-stage.js';
import { renewPortalCa } from './portal.js';
import type { UpkeepJob, UpkeepTask } from './task.js';

/** Replacing the CA takes time: users need new client kits. */
const authorityNoticeMs = 90 * dayMs;

/** Renews what has a third of its lifetime left and whose key is in DIR, and reports what needs manual renewal. */
export const renewCertificates: UpkeepTask = async (job) => {
  const { dir, now, signal } = job.context;
  const signing = await firstToExpire(dir, pkiFolder);
  // Nothing was issued yet.
  if (signing === undefined) return;
  const servers = await serverCaFolder(dir);
  const outgoing = servers === pkiFolder ? undefined : await firstToExpire(dir, servers);
  await withLock(dir, { command: 'upkeep', signal }, async () => {
    const held = await readManagedCertificates(job.plan, dir, now());
    const early = held.filter(
      ({ standing, certificate }) => standing === 'current' && certificate && now() >= earlyRenewalTime(certificate),
    );
    for (const each of [...filterDueForRenewal(held), ...early]) {
      const issuer = (await issuerFolderOf(dir, each.artifact)) === pkiFolder ? signing : (outgoing ?? signing);
      // Renewal can't extend a certificate that already expires with its CA.
      if ((each.certificate?.notAfter ?? 0) < issuer.notAfter) await renewOne(job, each);
    }
    await renewPortalCa(job);
  });
  const expiresSoon = ({ notAfter }: Certificate): boolean => notAfter.getTime() - now().getTime() < authorityNoticeMs;
  if (expiresSoon(signing)) job.failed(authorityEnds(signing, job.plan));
  if (outgoing !== undefined && expiresSoon(outgoing)) job.failed(oldAuthorityExpires(outgoing));
  for (const entry of await endingElsewhere(job.plan, dir, now())) job.failed(renewedElsewhere(entry));
};

/** The certificate in the chain of a CA that expires first; undefined without a complete CA. */
async function firstToExpire(dir: string, folder: string): Promise<Certificate | undefined> {
  const authority = await authorityState(join(dir, folder));
  if (authority.state !== 'whole') return undefined;
  return [authority.certificate, ...authority.issuers].reduce((a, b) => (b.notAfter < a.notAfter ? b : a));
}

function oldAuthorityExpires({ commonName, notAfter }: Certificate): WizardError {
  const what = `the old CA ${commonName} expires ${notAfter.toISOString()}, and the members still use its certificates`;
  return new WizardError('rotation', what, {
    hint: 'distribute the new client kits, then run quorate cert rotate-ca --finish',
  });
}

/** Renews one certificate. A failure is reported, and does not block the others. */
async function renewOne({ context, did, failed }: UpkeepJob, held: ManagedCertificate): Promise<void> {
  const { dir, now, passphrases, signal } = context;
  const options = { dir, held: [held], days: undefined, newKey: false, now, passphrases, signal, progress: () => {} };
  try {
    const notes = await renewManagedCertificates(options);
    did([`renewed ${held.name}`, ...notes].join('; '));
  } catch (error) {
    signal.throwIfAborted();
    // Without the passphrase, it can be renewed manually once it is due.
    const canWait = held.standing === 'current' && error instanceof PkiError && error.code === 'passphrase-needed';
    if (!canWait) failed(error);
  }
}

function authorityEnds({ commonName, notAfter }: Certificate, { pki }: Plan): WizardError {
  const hint =
    pki.authority === 'offline-root'
      ? 'renew its certificate with the offline root, then run quorate cert ca-install'
      : 'quorate cert rotate-ca replaces it while the cluster runs';
  const what = `the CA certificate ${commonName} expires ${notAfter.toISOString()}, and all others with it`;
  return new WizardError('rotation', what, { hint });
}

// Certificates whose keys are not in DIR: issued for a certificate signing request, or to another folder.

/** Certificates with a shorter validity are renewed by the program that requests them. Longer ones are due within this time. */
const monthMs = 30 * dayMs;

/** The certificates that are due, can't be renewed here, and were not replaced by a later one. */
async function endingElsewhere(plan: Plan, dir: string, now: Date): Promise<readonly LedgerEntry[]> {
  const held = new Set((await readManagedCertificates(plan, dir, now)).map(({ certificate }) => certificate?.serial));
  return withDirLedger({ dir }, (ledger) =>
    [...ledger.select({ now, states: ['issued'], endsUntil: new Date(now.getTime() + monthMs) })].filter(
      (entry) => !held.has(entry.serial) && isDue(entry, now) && !isReplaced(ledger, entry, held, now),
    ),
  );
}

function isDue({ profile, ...entry }: LedgerEntry, now: Date): boolean {
  const [notBefore, notAfter] = [new Date(entry.notBefore), new Date(entry.notAfter)];
  const isShortLived = notAfter.getTime() - notBefore.getTime() <= monthMs;
  return (
    !isShortLived && profile !== 'root' && profile !== 'intermediate' && now >= renewalTime({ notBefore, notAfter })
  );
}

/**
 * Whether there is a later certificate for the same key, or one of the same kind and name outside DIR. One in DIR with another key
 * may be used besides it.
 */
function isReplaced(ledger: Ledger, entry: LedgerEntry, held: ReadonlySet<string | undefined>, now: Date): boolean {
  const key = keyOf(ledger, entry);
  return [...ledger.select({ now, states: ['issued'], subject: entry.subject })].some(
    (later) =>
      later.profile === entry.profile &&
      ledgerEntryName(later) === ledgerEntryName(entry) &&
      later.at > entry.at &&
      (!held.has(later.serial) || keyOf(ledger, later) === key),
  );
}

function keyOf(ledger: Ledger, { serial }: LedgerEntry): string | undefined {
  const pem = ledger.certificateOf(serial);
  return pem === undefined ? undefined : keyFingerprint(new X509Certificate(pem).publicKey);
}

function renewedElsewhere(entry: LedgerEntry): WizardError {
  const { profile, serial, notAfter } = entry;
  const what = `the ${profile} certificate of ${ledgerEntryName(entry)} expires ${notAfter}, and its key is not in DIR`;
  const hint = `issue it again where its key is, or if it is not used any more: quorate cert revoke ${serial}`;
  return new WizardError('key-elsewhere', what, { serial, hint });
}
