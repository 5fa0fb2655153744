import { pathExists } from '#pki';
import { reportDifference } from '../../access/difference.js';
import { membersWithPidFiles } from '../../dir/pid-files.js';
import { type ExitCode, exitCodes } from '../../errors/errors.js';
import { command, renderHint } from '../../errors/hints.js';
import { startLocalCluster, stopCluster } from '../../operations/apply/scoped/up.js';
import { watchAccess } from '../../operations/credentials/observe.js';
import { stopBackgroundPortal } from '../../operations/portal/background.js';
import { type StartedMember, stopMembers } from '../../runtime/local/member-process.js';
import { describeOrphans, stopOrphans } from '../../runtime/local/orphans.js';
import { combineSignals } from '../../util/combine-signals.js';
import { openWorkspace } from '../../workspace.js';
import type { Options } from '../catalogue/options.js';
import type { Context } from '../command.js';
import { reportError } from '../report.js';
import { printResult } from '../result.js';
import { adviseInstead } from '../suggestions/explain.js';
import { readCluster } from '../suggestions/situation.js';
import { abortOnSignals, untilAborted } from './end-signal.js';
import { exampleCommandLines, suggestUpkeep } from './next-lines.js';
import { readPlan, requirePlanFile } from './plan-file.js';

/** Waits for Ctrl-C or a signal and then stops the members. Also returns once all members have exited. */
async function attend(started: readonly StartedMember[], { terminal, dir, signal }: Context): Promise<ExitCode> {
  // This timer keeps the process alive while it waits.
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

async function bringUp(context: Context, { detach, newCluster }: Options<'up'>): Promise<ExitCode> {
  const { terminal, signal } = context;
  const plan = await readPlan(context);
  const workspace = openWorkspace(context, plan);
  // Compare access only if members were started before, because a stopped cluster's ports may belong to another
  // program.
  const wasStarted = (await membersWithPidFiles(context.dir)).length > 0;
  const compare = wasStarted ? await watchAccess(workspace) : undefined;
  terminal.holdMessages();
  const { started, summary, isHealthy } = await startLocalCluster(workspace, newCluster === true);
  if (compare !== undefined && !signal.aborted) reportDifference(terminal, await compare());
  printResult(terminal, { headline: summary, isDone: isHealthy });
  terminal.snippet(await exampleCommandLines(plan, context), 'Connect');
  if (detach === true) {
    await suggestUpkeep(context, plan, started);
    return exitCodes.done;
  }
  if (started.length === 0) {
    terminal.say(`${command('down')} stops the members`);
    return exitCodes.done;
  }
  terminal.say(`Ctrl-C stops ${started.map(({ name }) => name).join(', ')}.`);
  return attend(started, context);
}

export function upCommand(context: Context, options: Options<'up'>): Promise<ExitCode> {
  const ending = abortOnSignals('SIGTERM', 'SIGHUP');
  const signal = combineSignals([context.signal, ending.signal]);
  // Remove the signal handlers afterwards, because the menu may continue in this process.
  return bringUp({ ...context, signal }, options).finally(ending.release);
}

/** Runs `quorate down`. It also works with an invalid plan, and without a plan if members are running. */
export async function downCommand(context: Context, { json }: Options<'down'>): Promise<void> {
  const { terminal, dir } = context;
  terminal.holdMessages();
  const orphans = await stopOrphans(dir);
  if (orphans.length > 0) terminal.done(`stopped ${describeOrphans(orphans)}, whose folder was deleted`);
  else if ((await membersWithPidFiles(dir)).length === 0) await requirePlanFile(context);
  const stopped = (await pathExists(dir)) ? await stopCluster(context) : [];
  if (json === true) terminal.json({ stopped: [...orphans.flatMap(({ member }) => member ?? []), ...stopped] });
  const headline =
    stopped.length === 0 ? 'no member is running on this machine' : `stopped ${stopped.join(', ')}; their data is kept`;
  printResult(terminal, { headline });
  if (stopped.length > 0 || ['none', 'local'].includes((await readCluster(dir)).mode)) return;
  terminal.warn('the members of this cluster were not stopped: down only stops those with run: local');
  terminal.hint(renderHint(await adviseInstead('stop', [], dir)));
}
