// `quorate up` and `quorate down`: starts the local members with the applied plan, and stops them.

import { gitExposureWarning, protectFromGit } from '../../dir/gitignore.ts';
import type { Session } from '../../dir/session.ts';
import type { UpOptions } from '../../members/runtime/local/checks.ts';
import type { StartedMember } from '../../members/runtime/local/member-process.ts';
import { stopAllMembers } from '../../members/runtime/local/member-process.ts';
import { describeOrphans, findOrphans } from '../../members/runtime/local/orphans.ts';
import type { MemberFault } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Plan } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { printPendingAccess } from '../credentials/pending-access.ts';
import { reconcileUsersAndReport } from '../credentials/reconcile-report.ts';
import type { StartupResult } from '../local/start.ts';
import { startCluster } from '../local/start.ts';
import { recordAccessInStore } from '../local/withdrawals.ts';
import { stopBackgroundPortal } from '../portal/background.ts';
import { resumePortal } from '../portal/start.ts';
import { warnOfUnfinishedRecovery } from '../recovery/unfinished.ts';
import { type Alarms, warnOfAlarms } from '../start/alarms.ts';

export interface LocalStart {
  readonly started: readonly StartedMember[];
  /** The state of the cluster, in one sentence. */
  readonly summary: string;
  readonly isHealthy: boolean;
  /** The members that don't run, or don't serve. */
  readonly unavailable: readonly string[];
}

type StartOptions = Pick<UpOptions, 'newCluster' | 'only'>;

/**
 * Starts the members on this machine in the background, and reports those that fail. Returns once a majority is
 * healthy.
 */
export async function startLocalCluster(workspace: Workspace, options: StartOptions = {}): Promise<LocalStart> {
  const since = workspace.now();
  const { started, faults, alarms } = await startMembers(workspace, options);
  const reconcile = async (): Promise<void> => {
    if ((await reconcileUsersAndReport(workspace)).reached) await recordAccessInStore(workspace, since);
  };
  try {
    for (const step of [resumePortal, reconcile, printPendingAccess, warnOfUnfinishedRecovery]) {
      workspace.signal.throwIfAborted();
      await step(workspace);
    }
  } catch (error) {
    // After Ctrl-C, the caller still needs the list of started members in order to stop them.
    if (!workspace.signal.aborted) throw error;
  }
  const isHealthy = faults.length === 0 && alarms.length === 0;
  const unavailable = faults.map(({ name }) => name);
  return { started, summary: summary(workspace.plan, started, faults, alarms), isHealthy, unavailable };
}

/** Starts the local members, and applies users and roles as soon as they respond. */
async function startMembers(
  workspace: Workspace,
  options: StartOptions,
): Promise<Required<Pick<StartupResult, 'started' | 'faults' | 'alarms'>>> {
  const { plan, report, dir } = workspace;
  const {
    started,
    faults,
    restarted,
    pending,
    alarms = [],
  } = await startCluster({
    ...workspace,
    ...options,
    appliesAccess: true,
  });
  warnOfAlarms(workspace, alarms);
  const exposure = (await protectFromGit(dir, plan)) ? await gitExposureWarning(dir) : undefined;
  if (exposure !== undefined) report.say(exposure);
  if (restarted.length > 0) report.say(`restarted with their present settings: ${restarted.join(', ')}`);
  for (const line of pending) report.warn(`deferred on ${line}`);
  for (const { name, why, next } of faults) {
    report.warn(`member ${name} is unavailable: ${why}`);
    report.hint(next);
  }
  return { started, faults, alarms };
}

function summary(
  { cluster, members }: Plan,
  started: readonly StartedMember[],
  faults: readonly MemberFault[],
  alarms: Alarms,
): string {
  const names = started.map(({ name }) => name).join(', ');
  if (faults.length > 0) {
    const serving = `${cluster.name} is running with ${members.length - faults.length} of ${members.length} members`;
    return started.length === 0 ? serving : `${serving}: started ${names}`;
  }
  return started.length === 0
    ? `${cluster.name} is running already`
    : `${cluster.name} is ${alarms.length === 0 ? 'healthy' : 'running'}: started ${names}`;
}

/**
 * Stops the portal and all members on this machine. It works without a plan.
 * @returns The members that were running.
 */
export async function stopCluster({ dir, report }: Session): Promise<readonly string[]> {
  if (await stopBackgroundPortal(dir)) report.say('stopped the portal');
  return stopAllMembers(dir);
}

/** Warns of members that still run because an earlier DIR at this path was deleted without `quorate down`. */
export async function warnOfOrphans({ dir, report }: Session): Promise<void> {
  const orphans = await findOrphans(dir);
  if (orphans.length === 0) return;
  report.warn(`${dir} was deleted, but its cluster still runs and holds its ports: ${describeOrphans(orphans)}`);
  report.hint(`to stop them: ${command('down')}`);
}
