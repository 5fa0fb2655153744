import { type CrlState, type LedgerEntry, maxLeafDays, type RevocationReason, revocationReasons } from '#pki';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import { ledgerEntryName, selectFromLedgers } from '../../../../certificates/find.ts';
import { inspectCrlCopies, type MemberCrlCopy, updateCrl } from '../../../../certificates/revoking.ts';
import { withDirLedgers } from '../../../../dir/authority.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import {
  describeReplacements,
  type PlannedRevocation,
  planRevocation,
} from '../../../../operations/credentials/certificate-choice.ts';
import type { EndedCredentials } from '../../../../operations/credentials/end.ts';
import { endCredentials } from '../../../../operations/credentials/end.ts';
import type { Credential } from '../../../../operations/credentials/list.ts';
import { reportCrlDistribution } from '../../../../operations/deliver-certificates.ts';
import { command } from '../../../../util/errors/hints.ts';
import {
  unknownChoiceFinding,
  usageError,
  usageErrorFromFindings,
  validateNumberFlag,
} from '../../../../util/errors/usage.ts';
import { formatNames, pluralize } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { type CommandResult, printSummary, type Summary } from '../../result.ts';
import { requireConfirmation } from '../confirm.ts';
import { readPlanOrStandalone } from '../plan-file.ts';
import { concludeRevocation } from '../revocation.ts';

const title = (entry: LedgerEntry): string =>
  `${entry.serial}, ${entry.profile} certificate of ${ledgerEntryName(entry)}`;

function parseReason({ reason = 'unspecified' }: Options<'cert revoke'>): RevocationReason {
  const known = revocationReasons.find((each) => each === reason);
  if (known !== undefined) return known;
  throw usageErrorFromFindings([unknownChoiceFinding('--reason', reason, revocationReasons)]);
}

export async function certRevokeCommand(context: Context, given: Options<'cert revoke'>): Promise<CommandResult> {
  const { terminal } = context;
  const reason = parseReason(given);
  const workspace = openWorkspace(context, await readPlanOrStandalone(context));
  const planned = await planRevocation(workspace, given.names, reason);
  await review(context, given, planned);
  terminal.holdMessages();
  const ended = await endCredentials(workspace, planned.selection);
  // Scripts get the serial numbers even if the upload or the verification is interrupted.
  if (given.json !== true) for (const serial of ended.result) terminal.resultForScripts(serial);
  return concludeRevocation(context, given, workspace.plan, ended, async ({ stillWorks, verifications }) => ({
    json: () => ({
      reason,
      revoked: ended.result,
      listed: ended.listed,
      delivered: ended.delivered.map(({ path }) => path),
      stillWorks,
      verifications: verificationsJson(verifications),
    }),
    summary: { ...headlineOf(planned, ended), notes: await notesOf(workspace, planned, stillWorks) },
  }));
}

/** Lists the certificates, and asks for confirmation. */
async function review(
  context: Context,
  given: Options<'cert revoke'>,
  { selection, valid, leaked }: PlannedRevocation,
): Promise<void> {
  const { terminal } = context;
  for (const entry of selection.entries) {
    const { revocation } = entry;
    if (revocation !== undefined)
      terminal.say(`${title(entry)}, already revoked at ${revocation.at} (${revocation.reason})`);
    else terminal.say(`${title(entry)}, expires ${entry.notAfter}`);
  }
  if (valid.length === 0) {
    if (leaked.length > 0) await requireConfirmation(context, given, `Replace the password of ${leaked.join(', ')}?`);
    return;
  }
  const what = valid.length === 1 ? 'this certificate' : `these ${valid.length} certificates`;
  const replacing = leaked.length === 0 ? '' : `, and replace the password of ${leaked.join(', ')}`;
  await requireConfirmation(context, given, `Revoke ${what}${replacing}? This can't be undone.`, 'nothing was revoked');
}

function headlineOf({ valid, leaked }: PlannedRevocation, { result, listed, delivered }: EndedCredentials): Summary {
  const owners = formatNames([...new Set(valid.map(ledgerEntryName))]);
  if (result.length > 0)
    return { headline: `revoked ${pluralize(result.length, 'certificate')}${owners && ` of ${owners}`}` };
  const isUnchanged = delivered.length + leaked.length === 0 && listed === undefined;
  return isUnchanged ? { headline: 'nothing to do', isDone: false } : { headline: 'completed the earlier revocation' };
}

async function notesOf(
  workspace: Workspace,
  { selection, valid, spared }: PlannedRevocation,
  stillWorks: readonly Credential[],
): Promise<readonly string[]> {
  const keepsPasswords = selection.reason !== 'key-compromise' && selection.reason !== 'superseded';
  const passwords = keepsPasswords ? stillWorks.filter(({ kind }) => kind === 'password') : [];
  return [
    ...passwords.map(
      ({ user }) => `to replace the password too: ${command('cert revoke', user, '--reason', 'key-compromise')}`,
    ),
    ...(await describeReplacements(workspace, valid)),
    ...spared.map(
      (entry) => `${title(entry)}, is for the same key and stays valid: ${command('cert revoke', entry.serial)}`,
    ),
  ];
}

function parseDays({ days, renew }: Options<'cert crl'>): number | undefined {
  const hint = command('cert crl --renew --days 30');
  if (days !== undefined && renew !== true) throw usageError('--days needs --renew', hint);
  const finding = validateNumberFlag('--days', days, 1, maxLeafDays);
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

export async function certCrlCommand(context: Context, given: Options<'cert crl'>): Promise<CommandResult> {
  const { terminal, dir } = context;
  const days = parseDays(given);
  const plan = await readPlanOrStandalone(context);
  if (given.renew === true) {
    const job = { ...context, plan, now: context.now(), days };
    terminal.holdMessages();
    await reportCrlDistribution(job, await updateCrl(job, async () => undefined, true));
    printSummary(terminal, { headline: 'signed a new revocation list' });
  }
  const shown = await withDirLedgers(context, async (ledgers) => ({
    list: ledgers[0].listState(),
    revoked: [...selectFromLedgers(ledgers, { now: context.now(), states: ['revoked'] })].length,
    copies: await inspectCrlCopies(plan, dir),
  }));
  return { json: () => shown, text: () => void terminal.table(rowsOf(shown, context.now())) };
}
