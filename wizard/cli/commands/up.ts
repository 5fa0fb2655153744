import { type ExitCode, exitCodes } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { stopBackgroundPortal } from '../../operations/portal/background.js';
import { resumePortal } from '../../operations/portal/start.js';
import { warnOfUnfinishedRecovery } from '../../operations/recovery/unfinished.js';
import { startCluster as startMembers } from '../../operations/up.js';
import { warnOfMissingUsers } from '../../operations/users/missing.js';
import { printPendingAccess } from '../../operations/users/pending-access.js';
import { reconcileUsersAndReport } from '../../operations/users/reconcile-report.js';
import type { Plan } from '../../plan/plan.js';
import { type StartedMember, stopMembers, stopAllMembers as takeDown } from '../../runtime/local/member-process.js';
import type { MemberFault } from '../../runtime/runtime.js';
import { gitExposureWarning, protectFromGit } from '../../workspace/gitignore.js';
import { membersWithPidFiles } from '../../workspace/pid-files.js';
import { reportError } from '../report.js';
import type { Context } from './command.js';
import { abortOnSignals, untilAborted } from './end-signal.js';
import { exampleCommandLines, suggestUpkeep } from './next-lines.js';
import type { Options } from './options.js';
import { readPlan, requirePlanFile } from './plan-file.js';

/**
 * Starts the members on this machine, which keep running, and reports broken ones.
 * @returns those that it started, once a majority is healthy
 */
export async function startLocalCluster(
  plan: Plan,
  context: Context,
  newCluster = false,
): Promise<readonly StartedMember[]> {
  const { terminal, dir, signal, say } = context;
  const { started, faults, restarted, pending } = await startMembers({
    ...context,
    plan,
    newCluster,
    appliesAccess: true,
  });
  if (faults.length === 0) terminal.done(summary(plan, started, faults));
  else terminal.say(summary(plan, started, faults));
  const exposure = (await protectFromGit(dir, plan)) ? await gitExposureWarning(dir, plan) : undefined;
  if (exposure !== undefined) say(exposure);
  if (restarted.length > 0) terminal.say(`restarted with their present settings: ${restarted.join(', ')}`);
  for (const line of pending) terminal.warn(`deferred on ${line}`);
  for (const { name, why, next } of faults) {
    terminal.warn(`member ${name} is unavailable: ${why}`);
    terminal.hint(next);
  }
  try {
    await resumePortal(plan, context);
    await reconcileUsersAndReport(context, plan);
    await printPendingAccess(context, plan);
    await warnOfUnfinishedRecovery(context, plan);
    await warnOfMissingUsers(context, plan);
  } catch (error) {
    // After Ctrl-C the caller still needs the members, to stop them.
    if (!signal.aborted) throw error;
  }
  return started;
}

function summary(
  { cluster, members }: Plan,
  started: readonly StartedMember[],
  faults: readonly MemberFault[],
): string {
  const names = started.map(({ name }) => name).join(', ');
  if (faults.length > 0) {
    const serving = `${cluster.name} is running with ${members.length - faults.length} of ${members.length} members`;
    return started.length === 0 ? serving : `${serving}: started ${names}`;
  }
  return started.length === 0
    ? `all ${members.length} members of ${cluster.name} are running already`
    : `${cluster.name} is healthy: started ${names}`;
}

/** Waits for Ctrl-C or a signal and then stops the members. Also returns once all members have exited. */
async function attend(started: readonly StartedMember[], { terminal, dir, signal }: Context): Promise<ExitCode> {
  // Nothing else keeps this process alive.
  const alive = setInterval(() => {}, 60_000);
  const ends = started.map(async ({ ended }) => {
    const error = await ended;
    if (!signal.aborted) reportError(terminal, error);
    return error;
  });
  const errors = await Promise.race([untilAborted(signal), Promise.all(ends)]);
  clearInterval(alive);
  if (errors !== undefined)
    return errors.every(({ details }) => details.code === 0) ? exitCodes.done : exitCodes.failed;
  if (await stopBackgroundPortal(dir)) terminal.say('stopped the portal');
  const stopped = await stopMembers(
    dir,
    started.map(({ name }) => name),
  );
  terminal.say(`stopped ${stopped.join(', ')}; their data is kept`);
  return exitCodes.done;
}

export async function upCommand(given: Context, { detach, newCluster }: Options<'up'>): Promise<ExitCode> {
  const signal = AbortSignal.any([given.signal, abortOnSignals('SIGTERM', 'SIGHUP')]);
  const context = { ...given, signal };
  const { terminal } = context;
  const plan = await readPlan(context);
  const started = await startLocalCluster(plan, context, newCluster === true);
  if (terminal.isOnScreen) terminal.heading('Connect');
  terminal.snippet(await exampleCommandLines(plan, context));
  if (detach === true) {
    await suggestUpkeep(context, plan, started);
    return exitCodes.done;
  }
  if (started.length === 0) {
    terminal.say(`they were started by another command: ${command('down')} stops them`);
    return exitCodes.done;
  }
  terminal.say(`Ctrl-C stops ${started.map(({ name }) => name).join(', ')}.`);
  return attend(started, context);
}

/** `quorate down`: also works with an invalid plan, and without one if members run. */
export async function downCommand(context: Context, { json }: Options<'down'>): Promise<void> {
  const { terminal, dir } = context;
  if ((await membersWithPidFiles(dir)).length === 0) await requirePlanFile(context);
  if (await stopBackgroundPortal(dir)) terminal.done('stopped the portal');
  const stopped = await takeDown(dir);
  if (json === true) terminal.json({ stopped });
  terminal.done(
    stopped.length === 0 ? 'no member is running on this machine' : `stopped ${stopped.join(', ')}; their data is kept`,
  );
}
