import { join } from 'node:path';
import {
  type CrlState,
  type Ledger,
  type LedgerEntry,
  leafDaysMax,
  type RevocationReason,
  readCertificates,
  revocationReasons,
  stateOf,
} from '#pki';
import { certificateDeviceId } from '../../../access/records/devices.js';
import type { IssuedCertificate } from '../../../access/records/invitations.js';
import { synchronizePortal } from '../../../access/records/synchronize.js';
import { requireCa } from '../../../artifacts/missing-ca.js';
import { resolveCertificateFiles } from '../../../certificates/ca-history.js';
import { ledgerEntryName, selectFromLedgers } from '../../../certificates/find.js';
import {
  findSameKeyCertificates,
  inspectCrlCopies,
  type MemberCrlCopy,
  selectLedgerEntries,
  updateCrl,
} from '../../../certificates/revoking.js';
import { engineFor } from '../../../engine/engines.js';
import type { ExitCode } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { unknownChoiceFinding, usageError, usageErrorFromFindings, validateNumberFlag } from '../../../errors/usage.js';
import { endCredentials, findLeakedPasswords } from '../../../operations/credentials/end.js';
import { describeCrlDistribution } from '../../../operations/deliver-certificates.js';
import { type Plan, usersOf } from '../../../plan/plan.js';
import { verificationsJson } from '../../../probes/verification.js';
import { withDirLedgers } from '../../../workspace/authority.js';
import { kitFiles, memberFiles, memberFolder } from '../../../workspace/layout.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { requireConfirmation } from '../confirm.js';
import { concludeRevocation, unobservedConnectionsWarning } from '../open-connections.js';
import { readPlanOrStandalone } from '../plan-file.js';

const title = (entry: LedgerEntry): string =>
  `${entry.serial}, ${entry.profile} certificate of ${ledgerEntryName(entry)}`;

/** @throws WizardError `usage` */
function parseReason({ reason = 'unspecified' }: Options<'cert revoke'>): RevocationReason {
  const known = revocationReasons.find((each) => each === reason);
  if (known !== undefined) return known;
  throw usageErrorFromFindings([unknownChoiceFinding('--reason', reason, revocationReasons)]);
}

/** The ledger entries whose certificates are currently installed in a client kit or a member's folder. */
async function entriesInUse(entries: readonly LedgerEntry[], dir: string): Promise<readonly LedgerEntry[]> {
  const used = entries.map(async ({ serial, subject, profile }) => {
    const path =
      profile === 'client'
        ? kitFiles(subject).certificate
        : join(memberFolder(subject), profile === 'peer' ? memberFiles.peerCertificate : memberFiles.serverCertificate);
    const found = await readCertificates(join(dir, path)).catch(() => undefined);
    return found?.[0].serial === serial;
  });
  const isUsed = await Promise.all(used);
  return entries.filter((_, at) => isUsed[at]);
}

/** Says how users and members get new certificates. */
function consequences(entries: readonly LedgerEntry[], plan: Plan): string[] {
  const users = usersOf(plan).filter(({ name }) =>
    entries.some(({ subject, profile }) => subject === name && profile === 'client'),
  );
  const members = plan.members.filter(({ name }) =>
    entries.some(({ subject, profile }) => subject === name && (profile === 'server' || profile === 'peer')),
  );
  return [
    ...users.map(({ name, key }) =>
      key === 'elsewhere'
        ? `to get a new certificate, ${name} has to send a new request: quorate user request ${name}`
        : `to issue a new certificate to ${name}: ${command('cert renew', name, '--new-key')}`,
    ),
    ...members.map(
      ({ name }) =>
        `the other members reject ${name} until it has a new certificate: ${command('cert renew', name, '--new-key')}`,
    ),
  ];
}

/**
 * During a rotation, a key has a certificate of each CA. Both are revoked if the key is compromised, or is that of the portal's CA.
 * @returns also the counterparts that stay valid
 */
function choose(ledgers: readonly Ledger[], wanted: readonly string[], reason: RevocationReason, now: Date) {
  const named = selectLedgerEntries(ledgers, wanted, now);
  const found = named.flatMap((entry) => findSameKeyCertificates(ledgers, entry, now));
  const counterparts = new Map(found.map((entry) => [entry.serial, entry]));
  for (const { serial } of named) counterparts.delete(serial);
  const isIncluded = ({ profile }: LedgerEntry): boolean => reason === 'key-compromise' || profile === 'intermediate';
  const others = [...counterparts.values()];
  return { chosen: [...named, ...others.filter(isIncluded)], spared: others.filter((entry) => !isIncluded(entry)) };
}

/**
 * A device can renew with any of its portal certificates, even a recently expired one, so all are revoked together.
 * @param names as they were typed: a user's name stands for all their devices
 * @returns the serial numbers that `chosen` lacks
 */
function ofSameDevices(
  issued: readonly IssuedCertificate[],
  chosen: readonly LedgerEntry[],
  names: readonly string[],
): string[] {
  const serials = new Set(chosen.map(({ serial }) => serial));
  const devices = new Set(
    issued.filter(({ serial, name }) => serials.has(serial) || names.includes(name)).map(certificateDeviceId),
  );
  return [
    ...new Set(
      issued
        .filter((each) => !serials.has(each.serial) && devices.has(certificateDeviceId(each)))
        .map(({ serial }) => serial),
    ),
  ];
}

export async function certRevokeCommand(context: Context, given: Options<'cert revoke'>): Promise<ExitCode> {
  const { terminal, dir } = context;
  const now = context.now();
  const reason = parseReason(given);
  const plan = await readPlanOrStandalone(context);
  await requireCa(plan, dir);
  const { issued, renewable } = await synchronizePortal(plan, dir, now);
  const names = await resolveCertificateFiles(context, given.names);
  const { chosen, spared } = await withDirLedgers(context, (ledgers) => {
    const found = choose(ledgers, names, reason, now);
    const others = reason === 'superseded' ? [] : ofSameDevices([...issued, ...renewable], found.chosen, given.names);
    return {
      ...found,
      chosen: [
        ...found.chosen,
        ...others.flatMap((serial) => ledgers.map((each) => each.find(serial)).find(Boolean) ?? []),
      ],
    };
  });
  const valid = chosen.filter((entry) => stateOf(entry, now) !== 'revoked');
  for (const entry of chosen) {
    const { revocation } = entry;
    if (revocation !== undefined)
      terminal.say(`${title(entry)}, already revoked at ${revocation.at} (${revocation.reason})`);
    else terminal.say(`${title(entry)}, expires ${entry.notAfter}`);
  }
  const what = valid.length === 1 ? 'this certificate' : `these ${valid.length} certificates`;
  const selection = { kind: 'certificates', entries: chosen, reason } as const;
  const leaked = await findLeakedPasswords(plan, dir, selection);
  const replacing = leaked.length === 0 ? '' : `, and replace the password of ${leaked.join(', ')}`;
  if (valid.length > 0)
    await requireConfirmation(
      context,
      given,
      `Revoke ${what}${replacing}? This can't be undone.`,
      'nothing was revoked',
    );
  const ended = await endCredentials(context, plan, selection);
  const { result, listed, delivered } = ended;
  if (given.json !== true) {
    for (const serial of result) terminal.result(serial);
    if (result.length + delivered.length + leaked.length === 0 && listed === undefined) terminal.say('nothing to do');
    for (const line of await describeCrlDistribution(plan, dir, ended)) terminal.say(line);
  }
  return concludeRevocation(context, given, plan, ended, async ({ stillWorks, verifications }) => {
    // Such as the certificate of a member, of the portal's CA, or for the gateway.
    if (!engineFor(plan).closesRevokedConnections && valid.some(({ subject }) => !ended.names.includes(subject)))
      terminal.warnOnce(unobservedConnectionsWarning);
    const paths = delivered.map(({ path }) => path);
    const json = { reason, revoked: result, listed, delivered: paths, stillWorks };
    if (given.json === true) return terminal.json({ ...json, verifications: verificationsJson(verifications) });
    for (const { kind, user } of stillWorks)
      if (kind === 'password' && reason !== 'key-compromise' && reason !== 'superseded')
        terminal.say(
          `note: to replace the password too: ${command('cert revoke', user, '--reason', 'key-compromise')}`,
        );
    for (const line of consequences(await entriesInUse(valid, dir), plan)) terminal.say(`note: ${line}`);
    for (const entry of spared)
      terminal.say(
        `note: ${title(entry)}, is for the same key and stays valid: ${command('cert revoke', entry.serial)}`,
      );
  });
}

/** @throws WizardError `usage` */
function parseDays({ days, renew }: Options<'cert crl'>): number | undefined {
  const hint = command('cert crl --renew --days 30');
  if (days !== undefined && renew !== true) throw usageError('--days needs --renew', hint);
  const finding = validateNumberFlag('--days', days, 1, leafDaysMax);
  if (finding !== undefined) throw usageError(finding.what, hint);
  return days === undefined ? undefined : Number(days);
}

interface Shown {
  readonly list: CrlState;
  readonly revoked: number;
  readonly copies: readonly MemberCrlCopy[];
}

function rowsOf({ list, revoked, copies }: Shown, now: Date): string[][] {
  const overdue = list.nextUpdate !== undefined && Date.parse(list.nextUpdate) <= now.getTime();
  return [
    ['number', String(list.number)],
    ['issued', list.thisUpdate ?? 'unknown'],
    ['expires', `${list.nextUpdate ?? 'unknown'}${overdue ? ' (expired)' : ''}`],
    ['revoked', String(revoked)],
    ['state', list.pending ? `outdated: ${command('cert crl --renew')}` : 'up to date'],
    ...copies.map(({ member, path, state }) => [member, `${path} ${state}`]),
  ];
}

export async function certCrlCommand(context: Context, given: Options<'cert crl'>): Promise<void> {
  const { terminal, dir } = context;
  const days = parseDays(given);
  const plan = await readPlanOrStandalone(context);
  if (given.renew === true) {
    const job = { ...context, plan, now: context.now(), days };
    const { listed, delivered } = await updateCrl(job, async () => undefined, true);
    for (const line of await describeCrlDistribution(plan, dir, { listed, delivered })) terminal.say(line);
  }
  const shown = await withDirLedgers(context, async (ledgers) => ({
    list: ledgers[0].listState(),
    revoked: [...selectFromLedgers(ledgers, { now: context.now(), states: ['revoked'] })].length,
    copies: await inspectCrlCopies(plan, dir),
  }));
  if (given.json === true) terminal.json(shown);
  else terminal.table(rowsOf(shown, context.now()));
}
