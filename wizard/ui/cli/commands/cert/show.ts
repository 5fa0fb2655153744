import { join } from 'node:path';
import {
  authorityFiles,
  daysLeft,
  Inventory,
  type InventoryFile,
  type LedgerEntry,
  PkiError,
  pathExists,
  pemOf,
  stateOf,
} from '#pki';
import { looksLikePath } from '../../../../certificates/export/source.ts';
import { findCertificatePem, findLedgerEntries, ledgerEntryName } from '../../../../certificates/find.ts';
import { withDirLedgers } from '../../../../dir/authority.ts';
import { pkiFolder } from '../../../../dir/layout.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { pluralize, quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { certificateStateCell, daysLeftCell, ledgerEntryJson } from './list.ts';

/** Runs `quorate cert show`. If the argument is both a name in the ledger and a file, the name takes precedence. */
export async function certShowCommand(context: Context, given: Options<'cert show'>): Promise<CommandResult> {
  const wanted = given.certificate;
  if (looksLikePath(wanted)) return showFiles(context, wanted, given);
  try {
    return await showIssued(context, given);
  } catch (error) {
    const isUnknown =
      (error instanceof WizardError || error instanceof PkiError) &&
      ['no-such-certificate', 'authority-absent'].includes(error.code);
    const path = wanted === 'ca' ? join(context.dir, pkiFolder, authorityFiles.certificate) : wanted;
    if (!isUnknown || !(await pathExists(path))) throw error;
    return showFiles(context, path, given);
  }
}

async function showIssued(context: Context, given: Options<'cert show'>): Promise<CommandResult> {
  const { terminal } = context;
  const now = context.now();
  const found = await withDirLedgers(context, (ledgers) =>
    findLedgerEntries(ledgers, given.certificate, now).map((entry) => ({
      entry,
      pem: findCertificatePem(ledgers, entry.serial),
    })),
  );
  return {
    json: () => ({ certificates: found.map(({ entry, pem }) => ({ ...ledgerEntryJson(entry, now), pem })) }),
    text: () => (given.pem === true ? printPems(terminal, found) : printEntries(terminal, found, now)),
  };
}

interface FoundCertificate {
  readonly entry: LedgerEntry;
  readonly pem: string | undefined;
}

function printPems(terminal: Terminal, found: readonly FoundCertificate[]): void {
  for (const { entry, pem } of found) {
    if (pem !== undefined) terminal.result(pem.trimEnd());
    else terminal.say(`the ledger has no copy of ${entry.serial}, because an early version issued it`);
  }
}

function printEntries(terminal: Terminal, found: readonly FoundCertificate[], now: Date): void {
  for (const [index, { entry }] of found.entries()) {
    if (index > 0) terminal.result('');
    sayEntry(terminal, entry, now);
  }
  const current = found.filter(({ entry }) => stateOf(entry, now) === 'issued').length;
  if (found.length > 1) terminal.say(`${found.length} certificates, ${current} of them valid`);
}

function sayEntry(terminal: Terminal, entry: LedgerEntry, now: Date): void {
  const { serial, profile, organization, names, by, at, notBefore, notAfter, fingerprint, revocation } = entry;
  terminal.table([
    ['serial', serial],
    ['subject', organization === undefined ? ledgerEntryName(entry) : `${ledgerEntryName(entry)} (${organization})`],
    ['profile', profile],
    ['state', certificateStateCell(entry, now)],
    ...(revocation === undefined ? [] : [['revoked', `${revocation.at} by ${revocation.by}: ${revocation.reason}`]]),
    ['left', daysLeftCell(entry, now)],
    ['valid', `${notBefore} to ${notAfter}`],
    ['issued', `${at}${by === undefined ? '' : ` by ${by}`}`],
    ...(names.length === 0 ? [] : [['names', names.join(', ')]]),
    ['sha-256', fingerprint],
  ]);
}

/** Describes a file, with the paths of its matching key, certificate and CA. */
function describeFile(file: InventoryFile, inventory: Inventory) {
  const { path, kind, certificates, error } = file;
  return {
    path,
    kind,
    certificates,
    key: inventory.keyOf(file)?.path,
    certificate: kind === 'key' ? inventory.certificateOf(file)?.path : undefined,
    ca: inventory.authorityOf(file)?.path,
    error: error?.message,
  };
}

function fileRows(file: ReturnType<typeof describeFile>, now: Date): string[][] {
  const { path, kind, certificates, key, certificate, ca, error } = file;
  const rows = [
    ['file', `${path}: ${error ?? (kind === 'authority' ? 'CA' : kind)}`],
    ...certificates.flatMap((each) => [
      ['subject', each.organization === undefined ? each.commonName : `${each.commonName} (${each.organization})`],
      ['  names', [...each.names.map(({ value }) => value), ...each.otherNames].join(', ')],
      ['  usages', each.extendedUsages.join(', ')],
      ['  issuer', each.issuer],
      ['  valid', `${each.notBefore.toISOString()} to ${each.notAfter.toISOString()}`],
      ['  left', each.notAfter > now ? pluralize(daysLeft(each, now), 'day') : 'expired'],
      ['  serial', each.serial],
      ['  sha-256', each.fingerprint],
    ]),
    ['key', key ?? ''],
    ['key of', certificate ?? ''],
    ['CA', ca === path ? '' : (ca ?? '')],
  ];
  return rows
    .filter(([, value]) => value !== '')
    .map(([label = '', value = '']) => [label, /\p{C}/u.test(value) ? quoteIfNeeded(value) : value]);
}

async function showFiles(
  { terminal, now }: Context,
  path: string,
  given: Options<'cert show'>,
): Promise<CommandResult> {
  const inventory = await Inventory.scan([path]);
  const [first, ...more] = inventory.files;
  if (first === undefined) throw new WizardError('no-such-certificate', `${path} contains no certificates or keys`);
  if (first.error !== undefined && more.length === 0) throw first.error;
  const files = inventory.files.map((file) => describeFile(file, inventory));
  return {
    json: () => ({ files }),
    text() {
      if (given.pem === true)
        return terminal.result(pemOf(files.flatMap(({ certificates }) => certificates)).trimEnd());
      // Keys are shown with their certificates.
      const shown = files.filter((file) => file.kind !== 'key' || !files.some(({ key }) => key === file.path));
      for (const [index, file] of shown.entries()) {
        if (index > 0) terminal.result('');
        terminal.table(fileRows(file, now()));
      }
    },
  };
}
