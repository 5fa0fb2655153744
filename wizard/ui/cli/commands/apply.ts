import { join } from 'node:path';
import { reportDifference } from '../../../access/difference.ts';
import { isRefuted, verificationsJson } from '../../../access/probes/verification.ts';
import { type ApplyStep, formatChangeCount } from '../../../artifacts/apply.ts';
import { artifactTitle } from '../../../artifacts/kinds.ts';
import { planFile } from '../../../dir/layout.ts';
import { alarmKinds } from '../../../members/client/maintenance.ts';
import { releaseWords } from '../../../members/packaging/release.ts';
import { canStartMembers } from '../../../members/runtime/runtime.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { reopenWorkspace } from '../../../members/workspace.ts';
import { applyChanges, listApplicableChanges } from '../../../operations/apply/apply.ts';
import type { ChangeSet } from '../../../operations/apply/phases/phase.ts';
import { watchAccess } from '../../../operations/credentials/observe.ts';
import { verifyAllRevocations } from '../../../operations/credentials/verify.ts';
import { createsAuthority } from '../../../operations/dir-files.ts';
import type { Change } from '../../../operations/edits/change.ts';
import { isAutomatic, summarizeChanges } from '../../../operations/edits/change.ts';
import { isTrustWithdrawal } from '../../../operations/edits/trust.ts';
import { warnOfAlarms } from '../../../operations/start/alarms.ts';
import { exitCodes, WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { isBeforeWork } from '../../../util/errors/work.ts';
import { applyEffects, isJob } from '../catalogue/apply.ts';
import type { Options } from '../catalogue/options.ts';
import { parseReleaseOptions, resolveOptionalPath } from '../catalogue/options.ts';
import { type Context, callOf } from '../command.ts';
import { confirm, confirmChange } from '../prompts/ask.ts';
import type { CommandResult } from '../result.ts';
import type { Terminal } from '../terminal.ts';
import { editWords, readApplyTarget } from './apply-edits.ts';
import { checkKitsFolder, findCreatedFiles, handOutKits } from './apply-kits.ts';
import { describeMatch, printChanges, printChangeWarnings } from './changes.ts';
import { revocationPrompt } from './confirm.ts';
import { describeLeftChanges, suggestStart } from './installation-steps.ts';
import { refuseUnusedRelease } from './unused-release.ts';

/** Whether a command starts a new or stopped cluster. At a terminal, it lists that among the changes, and asks. */
export const startsCluster = ({ interactive }: Terminal, given: Options<'apply' | 'plan'>): boolean =>
  given.live === true || (interactive && given.yes !== true && given.json !== true);

export async function applyCommand(context: Context, given: Options<'apply'>): Promise<CommandResult> {
  if (given.kits === '') throw usageError('--kits is empty', 'give it a folder, or omit it');
  if (!isJob(given)) return applyInDir(context, given);
  const [edit] = editWords(given);
  if (edit !== undefined)
    throw usageError(`${edit} would edit only a temporary copy of the plan`, 'edit the file instead');
  const { runAsJob } = await import('./job.ts');
  const call = callOf({ name: 'apply', effects: applyEffects }, given);
  return runAsJob(context, given, call, (inner) => applyInDir(inner, given));
}

async function applyInDir(context: Context, given: Options<'apply'>): Promise<CommandResult> {
  const { terminal } = context;
  const { workspace, savedText } = await readApplyTarget(context, given);
  refuseUnusedRelease(workspace.plan, given);
  const release = parseReleaseOptions(given);
  const { driver } = workspace.runtime;
  // Scripts write the files of servers with --yes, so those need --live.
  const starts =
    startsCluster(terminal, given) ||
    (given.yes === true && driver.kind === 'local') ||
    (editWords(given).length > 0 && canStartMembers(driver));
  const options = {
    release,
    starts,
    savedText,
    allowsDowngrade: given.allowDowngrade === true,
    listsConnections: given.restart !== false,
  };
  const namesRelease = Object.values(release).some(Boolean);
  const { kind } = driver;
  if (options.allowsDowngrade && kind !== 'ssh' && (kind !== 'local' || workspace.plan.cluster.engine !== 'etcd'))
    terminal.warn('--allow-downgrade has no effect: Quorate does not change the version of these members');
  const kits = resolveOptionalPath(given.kits);
  await checkKitsFolder(workspace, kits);
  const listed = await listApplicableChanges(workspace, options);
  if (listed.isIdle && namesRelease) throw usageError('a release is only installed with --live', 'add --live');
  const ofMembers = listed.changes.filter((change) => change.kind === 'member' && isAutomatic(change));
  if (given.restart === false && ofMembers.length > 0)
    throw usageError(
      `--no-restart is for changes of access, and these change members: ${summarizeChanges(ofMembers)}`,
      `omit it, or apply only users and roles: ${command('access apply --no-restart')}`,
    );
  await reviewChanges(context, given, workspace, listed);
  const result = await applyAndReport(context, workspace, listed, kits);
  if (listed.isIdle && result.exitCode === undefined) await suggestStart(terminal, await reopenWorkspace(workspace));
  return result;
}

/**
 * Lists the changes, and asks whether to make them. A script needs no confirmation to write files, if the cluster
 * does not run and loses no user or trusted CA, or if no edit is pending and nothing else differs.
 */
async function reviewChanges(
  context: Context,
  given: Options<'apply'>,
  workspace: Workspace,
  listed: ChangeSet,
): Promise<void> {
  const { terminal } = context;
  const { changes, unknown, isIdle, missingUsers } = listed;
  if (given.json !== true && !isIdle) printChanges(terminal, workspace.plan, listed);
  else if (terminal.interactive && given.yes !== true) printChanges(terminal, workspace.plan, listed, terminal.say);
  printChangeWarnings(terminal, changes);
  for (const { message } of unknown) terminal.warn(message);
  if (given.yes === true || (!changes.some(isAutomatic) && unknown.length === 0)) return;
  if (isIdle && !changes.some(isTrustWithdrawal))
    return missingUsers.length === 0 ? undefined : revocationPrompt(context, given, 'unconfirmed')(missingUsers);
  if (!terminal.interactive) {
    if (unknown.length === 0 && changes.filter(isAutomatic).every(({ kind }) => kind === 'files')) return;
    const hint = [{ command: confirmedCommand(given) }];
    throw new WizardError('unconfirmed', 'there is no terminal to ask on, so nothing was changed', { hint });
  }
  if (!(await confirmChanges(changes))) throw new WizardError('cancelled', 'cancelled: nothing was changed');
}

const confirmedCommand = (given: Options<'apply'>): string[] => [
  'apply',
  ...(given.live ? ['--live'] : []),
  '--yes',
  ...(given.restart === false ? ['--no-restart'] : []),
  ...(given.allowDowngrade ? ['--allow-downgrade'] : []),
  ...(given.kits === undefined ? [] : ['--kits', given.kits]),
  ...editWords(given),
  ...releaseWords(parseReleaseOptions(given)),
];

/** If a change may lock a client out, pressing Enter does not apply it. */
export const confirmChanges = (changes: readonly Change[]): Promise<boolean> =>
  (changes.some(({ warning }) => warning !== undefined) ? confirmChange : confirm)('Apply these changes?');

/**
 * Makes changes that were confirmed.
 * @param kits - The folder of `--kits`.
 */
export async function applyAndReport(
  context: Context,
  workspace: Workspace,
  listed: ChangeSet,
  kits?: string,
): Promise<CommandResult> {
  const { terminal, dir } = context;
  const { changes, steps, live, isIdle } = listed;
  terminal.holdMessages();
  const compare = isIdle ? undefined : await watchAccess(workspace, undefined, listed.storeAccess);
  // Users and roles are applied even if a host fails, and the next apply would not list them again.
  const reportPart = async (): Promise<void> => {
    reportDifference(terminal, (await compare?.()) ?? []);
    await handOutKits(context, workspace, await findCreatedFiles(dir, steps), kits);
  };
  const left = await applyChanges(workspace, listed).catch(async (error: unknown) => {
    if (!isBeforeWork() && !context.signal.aborted)
      await reportPart().catch(({ message }: Error) => terminal.detail(`the applied part is unknown: ${message}`));
    throw error;
  });
  if (listed.savedText !== undefined) terminal.done(`updated ${terminal.path(join(dir, planFile))}`);
  const difference = (await compare?.()) ?? [];
  reportDifference(terminal, difference);
  const revocations = isIdle ? [] : await verifyAllRevocations(workspace);
  const verifications = [...revocations, ...(left.length === 0 ? listed.unverified : [])];
  const json = () => ({
    dir,
    changes,
    left,
    difference,
    verifications: verificationsJson(verifications),
  });
  const { plan } = workspace;
  if (left.length > 0 && steps.length > 0) terminal.done(`wrote the files in ${terminal.path(dir)}`);
  await handOutKits(context, workspace, isIdle && createsAuthority(steps) ? [] : steps, kits);
  if (left.length > 0) {
    const footer = await describeLeftChanges(terminal, workspace, { changes: left, live });
    const summary = { headline: `${plan.cluster.name} does not match its plan yet`, isDone: false, verifications };
    return { json, summary, footer, exitCode: verifications.some(isRefuted) ? exitCodes.failed : exitCodes.pending };
  }
  if (isIdle) return { json, summary: { headline: describeWrittenFiles(context, steps) } };
  // An alarm stays raised after the quota was increased.
  warnOfAlarms(workspace, alarmKinds(live.serving));
  return { json, summary: { ...describeMatch(plan, verifications), verifications } };
}

export function describeWrittenFiles({ terminal, dir }: Context, steps: readonly ApplyStep[]): string {
  const folder = terminal.path(dir);
  return steps.length === 0 ? `no file in ${folder} needs a change` : `made ${formatChangeCount(steps)} in ${folder}`;
}

/** Formats each step as an aligned line, such as `create users/app/app.crt certificate of app`. */
export function formatApplySteps(steps: readonly ApplyStep[]): string[] {
  const width = steps.reduce((widest, { artifact }) => Math.max(widest, artifact.path.length), 0);
  return steps.map(({ action, artifact, because }) => {
    const reason = because === '' ? '' : ` (${because})`;
    return `${action.padEnd(8)} ${artifact.path.padEnd(width)}  ${artifactTitle(artifact)}${reason}`;
  });
}
