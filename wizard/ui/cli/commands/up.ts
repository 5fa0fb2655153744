import { pathExists } from '#pki';
import { reportDifference } from '../../../access/difference.ts';
import { membersWithPidFiles } from '../../../dir/pid-files.ts';
import { upCommandLine } from '../../../members/runtime/hints.ts';
import { stopEndDateProcess } from '../../../members/runtime/local/end-date-process.ts';
import { untilStoppedForGood } from '../../../members/runtime/local/follow-restarts.ts';
import { type StartedMember, stopMembers } from '../../../members/runtime/local/member-process.ts';
import { describeOrphans, stopOrphans } from '../../../members/runtime/local/orphans.ts';
import { openWorkspace } from '../../../members/workspace.ts';
import { stopNamedMembers } from '../../../operations/apply/down.ts';
import { startLocalCluster, stopCluster } from '../../../operations/apply/up.ts';
import { watchAccess } from '../../../operations/credentials/observe.ts';
import { selectMembersByName } from '../../../operations/deploy/deploy.ts';
import { isBackgroundPortalAlive, stopBackgroundPortal } from '../../../operations/portal/background.ts';
import { ensureRootKit } from '../../../operations/root-kit.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { type ExitCode, exitCodes } from '../../../util/errors/errors.ts';
import { command, renderHint } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { formatNames } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { reportError } from '../report.ts';
import { type CommandResult, printSummary } from '../result.ts';
import { adviseInstead } from '../suggestions/explain.ts';
import { readCluster } from '../suggestions/situation.ts';
import { abortOnSignals, untilAborted } from './end-signal.ts';
import { exampleCommandLines, suggestUpkeep } from './next-lines.ts';
import { readPlan, requirePlanFile } from './plan-file.ts';
import { offerPendingEdits } from './up-edits.ts';

function describeStopped(names: readonly string[]): string {
  if (names.length === 0) return 'no member is running on this machine';
  return `stopped ${formatNames(names)}; ${names.length === 1 ? 'its' : 'their'} data is kept`;
}

/** Returns the named members. Fails with advice if they don't run on this machine. */
async function selectLocalMembers(
  { dir }: Context,
  plan: Plan,
  wish: 'start' | 'stop',
  names: readonly string[],
): Promise<readonly Member[]> {
  const members = selectMembersByName(plan, names);
  if (plan.cluster.run === 'local') return members;
  throw usageError(
    `the members of ${plan.cluster.name} don't run on this machine`,
    await adviseInstead(wish, names, dir),
  );
}

/** Waits for Ctrl-C or a signal and then stops the members. Also returns once all members have stayed stopped. */
async function attend(started: readonly StartedMember[], { terminal, dir, signal }: Context): Promise<ExitCode> {
  const names = started.map(({ name }) => name);
  // This timer keeps the process alive while it waits.
  const alive = setInterval(() => {}, 60_000);
  const ends = started.map(async ({ ended }) => {
    const error = await ended;
    if (!signal.aborted) reportError(terminal, error);
    return error;
  });
  const errors = await Promise.race([untilAborted(signal), Promise.all(ends)]);
  clearInterval(alive);
  const wereStopped = errors?.every(({ details }) => details.code === 0 || details.signal === 'SIGTERM');
  if (wereStopped) await untilStoppedForGood(dir, names, signal);
  if (errors !== undefined && !(wereStopped && signal.aborted))
    return errors.every(({ details }) => details.code === 0) ? exitCodes.done : exitCodes.failed;
  if (await stopBackgroundPortal(dir)) terminal.say('stopped the portal');
  const stopped = await stopMembers(dir, names);
  if ((await membersWithPidFiles(dir)).length === 0) await stopEndDateProcess(dir);
  terminal.say(describeStopped(stopped));
  return exitCodes.done;
}

async function bringUp(context: Context, given: Options<'up'>): Promise<ExitCode> {
  const { terminal, signal } = context;
  const { members: names = [], detach } = given;
  if (names.length > 0) await selectLocalMembers(context, await readPlan(context), 'start', names);
  const leavesWithdrawal = await offerPendingEdits(context, given);
  const plan = await readPlan(context);
  const workspace = openWorkspace(context, plan);
  // Compare access only if members were started before, because a stopped cluster's ports may belong to another
  // program.
  const wasStarted = (await membersWithPidFiles(context.dir)).length > 0;
  const compare = wasStarted ? await watchAccess(workspace) : undefined;
  terminal.holdMessages();
  const options = { newCluster: given.newCluster === true, only: names.length > 0 ? names : undefined };
  const { started, summary, isHealthy, unavailable } = await startLocalCluster(workspace, options);
  const code = exitCodeOfStart(names, unavailable) || (leavesWithdrawal ? exitCodes.pending : exitCodes.done);
  if (leavesWithdrawal) terminal.warn(`any access that the plan withdraws still works, until ${command('apply')}`);
  if (compare !== undefined && !signal.aborted) reportDifference(terminal, await compare());
  printSummary(terminal, { headline: summary, isDone: isHealthy });
  if (names.length === 0) terminal.snippet(await exampleCommandLines(plan, context), 'Connect');
  if (detach === true) {
    if (names.length === 0) await suggestUpkeep(context, plan, started);
    return code;
  }
  if (started.length === 0) {
    terminal.say(`${command('down')} stops the members`);
    return code;
  }
  const running = formatNames(started.map(({ name }) => name));
  terminal.say(`Ctrl-C stops ${running}. With --detach, up returns and leaves the members running.`);
  return (await attend(started, context)) || code;
}

/** @param names - The members to start. Empty for all, of which a majority is enough to serve clients. */
function exitCodeOfStart(names: readonly string[], unavailable: readonly string[]): ExitCode {
  if (names.length === 0) return unavailable.length > 0 ? exitCodes.pending : exitCodes.done;
  return names.some((name) => unavailable.includes(name)) ? exitCodes.failed : exitCodes.done;
}

export function upCommand(context: Context, options: Options<'up'>): Promise<ExitCode> {
  const ending = abortOnSignals('SIGTERM', 'SIGHUP');
  const signal = AbortSignal.any([context.signal, ending.signal]);
  // Remove the signal handlers afterwards, because the menu may continue in this process.
  return bringUp({ ...context, signal }, options).finally(ending.release);
}

export const downCommand = (context: Context, given: Options<'down'>): Promise<CommandResult> =>
  given.members?.length ? stopSome(context, given.members, given) : stopAll(context);

async function stopSome(
  context: Context,
  names: readonly string[],
  { force }: Options<'down'>,
): Promise<CommandResult> {
  const { terminal } = context;
  const plan = await readPlan(context);
  const members = await selectLocalMembers(context, plan, 'stop', names);
  // Unlike a plain `down`, the check of the quorum signs in as root.
  if (force !== true) await ensureRootKit(context);
  terminal.holdMessages();
  const stopped = await stopNamedMembers(openWorkspace(context, plan), members, force === true);
  const idle = members.flatMap(({ name }) => (stopped.includes(name) ? [] : name));
  const ofIdle = idle.length === 0 ? [] : [`${formatNames(idle)} ${idle.length === 1 ? 'was' : 'were'} not running`];
  const [headline = '', ...notes] = [...(stopped.length === 0 ? [] : [describeStopped(stopped)]), ...ofIdle];
  if (stopped.length > 0) suggestStart(context, stopped, command('up --detach', ...stopped));
  return { json: () => ({ stopped }), summary: { headline, notes } };
}

const suggestStart = ({ terminal }: Context, stopped: readonly string[], line: string): void =>
  terminal.next(`to start ${stopped.length === 1 ? 'it' : 'them'} again`, line);

/** Stops everything. It also works with an invalid plan, and without a plan if members are running. */
async function stopAll(context: Context): Promise<CommandResult> {
  const { terminal, dir } = context;
  terminal.holdMessages();
  const orphans = await stopOrphans(dir);
  if (orphans.length > 0) terminal.done(`stopped ${describeOrphans(orphans)}, whose folder was deleted`);
  else if ((await membersWithPidFiles(dir)).length === 0) await requirePlanFile(context);
  const hasPortal = await isBackgroundPortalAlive(dir);
  const stopped = (await pathExists(dir)) ? await stopCluster(context) : [];
  const runsElsewhere = stopped.length === 0 && !['none', 'local'].includes((await readCluster(dir)).mode);
  if (runsElsewhere && !hasPortal && orphans.length === 0)
    throw usageError(
      "the members don't run on this machine, so nothing was stopped",
      await adviseInstead('stop', [], dir),
    );
  if (stopped.length > 0) suggestStart(context, stopped, upCommandLine());
  return {
    json: () => ({ stopped: [...orphans.flatMap(({ member }) => member ?? []), ...stopped] }),
    summary: { headline: describeStopped(stopped) },
    async afterwards() {
      if (!runsElsewhere) return;
      terminal.warn('the members of this cluster were not stopped: down only stops those with run: local');
      terminal.hint(renderHint(await adviseInstead('stop', [], dir)));
    },
  };
}
