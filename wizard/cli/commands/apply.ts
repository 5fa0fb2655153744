import { join } from 'node:path';
import { reportDifference } from '../../access/difference.js';
import { type ApplyStep, formatChangeCount } from '../../artifacts/apply.js';
import { artifactTitle } from '../../artifacts/kinds.js';
import { alarmKinds } from '../../client/maintenance.js';
import { kitFiles, kitsFolder, planFile } from '../../dir/layout.js';
import { type ExitCode, exitCodes, WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { usageError } from '../../errors/usage.js';
import { applyChanges, planApply } from '../../operations/apply/apply.js';
import type { PlannedApply } from '../../operations/apply/changes.js';
import { applyFilesOnly, reportChangesNotInEffect } from '../../operations/apply/scoped/files.js';
import { warnOfOpenConnections } from '../../operations/credentials/connections.js';
import { watchAccess } from '../../operations/credentials/observe.js';
import { releaseHeldNames, verifyAllRevocations } from '../../operations/credentials/verify.js';
import { uploadCertificates } from '../../operations/deliver-certificates.js';
import { isAutomatic } from '../../operations/edits/change.js';
import { warnOfAlarms } from '../../operations/start/alarms.js';
import { releaseWords } from '../../packaging/release.js';
import { isFilesOnly, type Plan } from '../../plan/plan.js';
import { verificationsJson } from '../../probes/verification.js';
import { formatNames } from '../../util/format.js';
import type { Workspace } from '../../workspace.js';
import type { Options } from '../catalogue/options.js';
import { parseReleaseOptions } from '../catalogue/options.js';
import type { Context } from '../command.js';
import { chooseOne, confirmChange } from '../prompts/ask.js';
import { reportError } from '../report.js';
import { printSummary, type Summary } from '../result.js';
import type { Terminal } from '../terminal.js';
import { type ApplyTarget, editWords, readApplyTarget } from './apply-edits.js';
import { describeMatch, printChanges, printChangeWarnings } from './changes.js';
import { revocationPrompt } from './confirm.js';
import { reportLeftChanges } from './installation-steps.js';
import { offerToCloseConnections } from './open-connections.js';

export async function applyCommand(context: Context, given: Options<'apply'>): Promise<ExitCode> {
  const { terminal } = context;
  const target = await readApplyTarget(context, given);
  const { workspace } = target;
  const isLive = given.live === true || editWords(given).length > 0;
  const release = parseReleaseOptions(given);
  const namesRelease = Object.values(release).some(Boolean);
  if (namesRelease && workspace.runtime.driver.control !== 'ssh')
    terminal.warn('--etcd, --program and --node have no effect: they are for members that Quorate installs over SSH');
  const asks = terminal.interactive && given.yes !== true && given.json !== true;
  if (!isLive && !asks) {
    if (namesRelease) throw usageError('a release is only installed with --live', 'add --live');
    return writeFiles(context, given, workspace);
  }

  const planned = await planApply(workspace, release).catch((error: unknown) => {
    // Still offer to write the files if the cluster can't be inspected, because that may repair it.
    if (isLive || !isAboutCluster(error)) throw error;
    reportError(terminal, error);
  });
  const choice = planned === undefined ? await offerFiles() : await review(context, given, workspace.plan, planned);
  if (choice === 'nothing') throw new WizardError('cancelled', 'cancelled: nothing was changed');
  if (planned === undefined || choice === 'files') return writeFiles(context, given, workspace);
  return applyEverything(context, given, target, planned);
}

async function applyEverything(
  context: Context,
  given: Options<'apply'>,
  { workspace, edit }: ApplyTarget,
  planned: PlannedApply,
): Promise<ExitCode> {
  const { terminal, dir } = context;
  terminal.holdMessages();
  const compare = await watchAccess(workspace);
  const left = await applyChanges(workspace, planned, parseReleaseOptions(given), edit);
  if (edit !== undefined) terminal.done(`updated ${terminal.path(join(dir, planFile))}`);
  const difference = await compare();
  reportDifference(terminal, difference);
  const revocations = await verifyAllRevocations(workspace);
  await offerToCloseConnections(context, given, workspace.plan);
  const verifications = [...revocations, ...(left.length === 0 ? (planned.unverified ?? []) : [])];
  const json = { dir, steps: planned.steps.map(stepJson), changes: planned.changes, left, difference };
  if (given.json === true) terminal.json({ ...json, verifications: verificationsJson(verifications) });
  if (left.length > 0 && planned.steps.length > 0) terminal.done(`wrote the files in ${terminal.path(dir)}`);
  sayNewKits(context, workspace.plan, planned.steps);
  if (left.length > 0) {
    const { name } = workspace.plan.cluster;
    const result = { headline: `${name} does not match its plan yet`, isDone: false, verifications };
    await printPending(terminal, workspace, result, () =>
      reportLeftChanges(terminal, workspace, { changes: left, live: planned.live }),
    );
    return exitCodes.pending;
  }
  // An alarm stays raised after the quota was increased.
  warnOfAlarms(workspace, alarmKinds(planned.live?.serving ?? []));
  return printSummary(terminal, { ...describeMatch(workspace.plan, verifications), verifications });
}

/**
 * Prints a result, and what is still pending. With `filesOnly` that is the normal outcome, and so part of the result.
 * Otherwise it follows the result, because each of its lines has a hint below it.
 */
async function printPending(
  terminal: Terminal,
  { plan }: Workspace,
  result: Summary,
  report: () => Promise<void>,
): Promise<void> {
  if (isFilesOnly(plan)) await report();
  printSummary(terminal, result);
  if (!isFilesOnly(plan)) await report();
}

function sayNewKits({ terminal, dir }: Context, plan: Plan, steps: readonly ApplyStep[]): void {
  const written = steps.filter(({ action }) => action === 'create' || action === 'replace');
  const paths = new Set(written.map(({ artifact }) => artifact.path));
  const names = plan.access.users.map(({ name }) => name).filter((name) => paths.has(kitFiles(name).certificate));
  if (names.length > 0)
    terminal.say(`new client kits to hand out, in ${terminal.path(join(dir, kitsFolder))}: ${formatNames(names)}`);
}

const isAboutCluster = (error: unknown): boolean =>
  error instanceof WizardError && ['unhealthy', 'host-unfit', 'engine-missing', 'files-refused'].includes(error.code);

const offerFiles = async (): Promise<string> => ((await confirmChange('Only write the files?')) ? 'files' : 'nothing');

const choices = [
  { value: 'everything', label: 'Yes', description: 'makes the changes, and verifies them' },
  { value: 'files', label: 'Only write the files', description: 'a later apply does the rest' },
  { value: 'nothing', label: 'No', description: 'changes nothing' },
];

/** Lists the changes, and asks which to make. Returns `everything`, `files` or `nothing`. */
async function review(
  { terminal }: Context,
  given: Options<'apply'>,
  plan: Plan,
  planned: PlannedApply,
): Promise<string> {
  const { changes, unknown } = planned;
  if (given.json !== true) printChanges(terminal, plan, planned);
  else if (terminal.interactive && given.yes !== true) printChanges(terminal, plan, planned, terminal.say);
  printChangeWarnings(terminal, changes);
  for (const { message } of unknown) terminal.warn(message);
  if (given.yes === true || (!changes.some(isAutomatic) && unknown.length === 0)) return 'everything';
  if (!terminal.interactive)
    throw usageError('there is no terminal to ask on, so nothing was changed', [
      { command: ['apply', '--live', '--yes', ...editWords(given), ...releaseWords(parseReleaseOptions(given))] },
    ]);
  // If a change may lock a client out, "No" comes first, so that pressing Enter does not apply it.
  const locksOut = changes.some(({ warning }) => warning !== undefined);
  const offered = choices.filter(({ value }) => value !== 'files' || editWords(given).length === 0);
  return chooseOne('Apply these changes?', locksOut ? offered.toReversed() : offered);
}

async function writeFiles(context: Context, given: Options<'apply'>, edited: Workspace): Promise<ExitCode> {
  const { terminal } = context;
  terminal.holdMessages();
  const reviewRevocations = revocationPrompt(context, given);
  const { workspace, steps, isPortalOutdated } = await applyFilesOnly(
    edited,
    { reviewRevocations },
    given.yes === true,
  );
  if (given.json === true) context.terminal.json({ dir: context.dir, steps: steps.map(stepJson) });
  if (!isPortalOutdated) {
    await uploadCertificates(workspace);
    await releaseHeldNames(workspace);
  }
  await warnOfOpenConnections(workspace);
  const folder = terminal.path(context.dir);
  const headline =
    steps.length === 0 ? `no file in ${folder} needs a change` : `made ${formatChangeCount(steps)} in ${folder}`;
  const apply = command(terminal.interactive ? 'apply --live' : 'apply --live --yes');
  await printPending(terminal, workspace, { headline }, () =>
    reportChangesNotInEffect(workspace, apply, (current, pending) => reportLeftChanges(terminal, current, pending)),
  );
  // Other pending changes do not affect the exit code, so that `apply && deploy` continues.
  return isPortalOutdated ? exitCodes.pending : exitCodes.done;
}

/** Converts a step to its form in `--json` output. */
export const stepJson = ({ action, artifact, because, diff }: ApplyStep): object => ({
  action,
  path: artifact.path,
  what: artifactTitle(artifact),
  because,
  diff,
});

/** Formats each step as an aligned line, such as `create users/app/app.crt certificate of app`. */
export function formatApplySteps(steps: readonly ApplyStep[]): string[] {
  const width = steps.reduce((widest, { artifact }) => Math.max(widest, artifact.path.length), 0);
  return steps.map(({ action, artifact, because }) => {
    const reason = because === '' ? '' : ` (${because})`;
    return `${action.padEnd(8)} ${artifact.path.padEnd(width)}  ${artifactTitle(artifact)}${reason}`;
  });
}
