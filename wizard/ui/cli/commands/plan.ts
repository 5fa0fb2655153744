import { verificationsJson } from '../../../access/probes/verification.ts';
import { usersMissingFromPlan } from '../../../access/records/roster.ts';
import { type ApplyStep, computePendingChanges } from '../../../artifacts/apply.ts';
import { artifactTitle } from '../../../artifacts/kinds.ts';
import { listPendingFields } from '../../../dir/plan-store.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { listChanges } from '../../../operations/apply/apply.ts';
import { isAutomatic } from '../../../operations/edits/change.ts';
import { formatFields } from '../../../plan/differences.ts';
import { exitCodes } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { pluralize, quoteIfNeeded } from '../../../util/format.ts';
import { isJob, planEffects } from '../catalogue/apply.ts';
import type { Options } from '../catalogue/options.ts';
import { parseReleaseOptions } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import type { Style } from '../layout.ts';
import type { CommandResult } from '../result.ts';
import type { Terminal } from '../terminal.ts';
import { describeWrittenFiles, formatApplySteps, startsCluster } from './apply.ts';
import { describeMatch, describeRemarks, printChanges } from './changes.ts';
import { compareWithBase, requireOnlyBase } from './plan-base.ts';
import { readWorkspace, withEditedPlan } from './plan-file.ts';

const diffColors: Readonly<Record<string, Style>> = { '+': 'green', '-': 'red', '@': 'dim' };
const maxDiffLines = 40;

/** Converts a step to its form in the output of `plan --offline --json`. */
const stepJson = ({ action, artifact, because, diff }: ApplyStep): object => ({
  action,
  path: artifact.path,
  what: artifactTitle(artifact),
  because,
  diff,
});

function showSteps(terminal: Terminal, steps: readonly ApplyStep[]): void {
  const lines = formatApplySteps(steps);
  for (const [position, { diff = [] }] of steps.entries()) {
    terminal.result(lines[position] ?? '');
    for (const line of diff.slice(0, maxDiffLines))
      terminal.result(`         ${terminal.paint(diffColors[line[0] ?? ''] ?? 'reset', line)}`);
    if (diff.length > maxDiffLines) terminal.result(`         … ${pluralize(diff.length - maxDiffLines, 'more line')}`);
  }
}

export async function planCommand(session: Context, given: Options<'plan'>): Promise<CommandResult> {
  if (given.base !== undefined) {
    requireOnlyBase(given);
    return compareWithBase(session, given.base, given.plan);
  }
  if (given.live === true && given.offline === true)
    throw usageError('--live asks the running cluster', 'omit --offline');
  if (!isJob(given)) return planInDir(session, given);
  const { runAsJob } = await import('./job.ts');
  return runAsJob(session, given, { name: 'plan', ...planEffects }, (inner) => planInDir(inner, given));
}

async function planInDir(session: Context, given: Options<'plan'>): Promise<CommandResult> {
  const context = await withEditedPlan(session);
  const workspace = await readWorkspace(context, { allWarnings: true });
  return given.offline === true ? compareFiles(context, workspace) : compareCluster(context, workspace, given);
}

const applyLine = ({ interactive }: Terminal, isLive: boolean): string =>
  interactive ? command('apply') : command(isLive ? 'apply --live --yes' : 'apply --yes');

async function compareCluster(context: Context, workspace: Workspace, given: Options<'plan'>): Promise<CommandResult> {
  const { terminal, dir, dirState } = context;
  const { plan } = workspace;
  const options = {
    depth: 'full',
    release: parseReleaseOptions(given),
    starts: startsCluster(terminal, given),
    listsConnections: given.restart !== false,
  } as const;
  const listed = await listChanges(workspace, options);
  const { changes, unknown, steps, unverified, isIdle } = listed;
  const output = {
    json: () => ({
      dir,
      changes,
      unknown: unknown.map(({ message }) => message),
      verifications: verificationsJson(unverified),
    }),
    text() {
      printChanges(terminal, plan, listed);
      // For a cluster that does not run, the files are all that changes.
      if (terminal.verbose || (isIdle && !terminal.isBrief)) showSteps(terminal, steps);
    },
  };
  const remarks = describeRemarks(terminal, changes);
  if (unknown.length > 0) return { ...output, footer: remarks, failure: unknown[0] };
  if (changes.some(({ outcome }) => outcome === 'refused'))
    return { ...output, footer: remarks, exitCode: exitCodes.failed };
  // Stopped hosts get the plan only from an apply that starts their members.
  const isLive = given.live === true || (isIdle && (await workspace.runtime.driver.manager(dirState)) === 'ssh');
  const start = isIdle && workspace.runtime.driver.kind === 'local' ? ', and starts the cluster' : '';
  const next = changes.some(isAutomatic) ? [`${applyLine(terminal, isLive)} makes the changes${start}`] : [];
  if (changes.length > 0) return { ...output, footer: [...remarks, ...next], exitCode: exitCodes.pending };
  if (!isIdle) return { ...output, summary: { ...describeMatch(plan, unverified), verifications: unverified } };
  const notes = [`${plan.cluster.name} is new or stopped, so only its files were compared`];
  return { ...output, summary: { headline: describeWrittenFiles(context, []), notes } };
}

/** Runs `plan --offline`. */
async function compareFiles(context: Context, workspace: Workspace): Promise<CommandResult> {
  const { terminal, dir, dirState, now } = context;
  const { steps, kept } = await computePendingChanges(workspace.plan, dirState, now(), { dropsRoots: true });
  const revocations = await usersMissingFromPlan(workspace);
  const edits = await listPendingFields(workspace);
  const count = steps.length + revocations.length;
  const files = count === 0 ? describeWrittenFiles(context, []) : `${pluralize(count, 'change')}, ${kept} up to date`;
  const isPending = count + edits.length > 0;
  return {
    json: () => ({ dir, steps: steps.map(stepJson), kept, revocations, edits }),
    text() {
      showSteps(terminal, steps);
      for (const name of revocations)
        terminal.result(`revoke   all certificates of ${quoteIfNeeded(name)}, permanently (not in the plan)`);
    },
    footer: [
      ...(edits.length === 0 ? [] : [`the plan has edits of ${formatFields(edits)}`]),
      isPending ? `${files}; ${command('apply')} makes the changes` : files,
      ...(terminal.isOnScreen ? ['the plan is valid'] : []),
    ],
    exitCode: isPending ? exitCodes.pending : exitCodes.done,
  };
}
