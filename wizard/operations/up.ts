import { shellArgument } from '#templates';
import { updateOwnPaths } from '../artifacts/own-paths.js';
import { WizardError } from '../errors.js';
import type { Member, Plan } from '../plan/plan.js';
import { moveMembers, presentPlan } from '../runtime/local/addresses.js';
import { checkFiles, checkLocal, startFaults, type UpOptions } from '../runtime/local/checks.js';
import { rememberMembers, wasMember } from '../runtime/local/known-members.js';
import { launchOf } from '../runtime/local/launch.js';
import type { MemberFault } from '../runtime/local/member-faults.js';
import { type StartedMember, startMember, stopMembers } from '../runtime/local/member-process.js';
import { pidOf, pidsToActOn } from '../runtime/local/pid-files.js';
import { withLock } from '../workspace/lock.js';

export interface Up {
  /** The members that this call started, and that run. */
  readonly started: readonly StartedMember[];
  /** Unavailable members; the others are a majority. */
  readonly faults: readonly MemberFault[];
  /** The members that were restarted at another address. */
  readonly moved: readonly string[];
}

const nameOf = ({ name }: StartedMember): string => name;

/**
 * Starts the plan's members that are not running yet, waits until a majority responds, and applies users and roles. Broken members
 * are reported and do not stop the others. Without a majority, or if cancelled, the members that this call started are stopped again; their data is kept.
 * @throws WizardError not-local, files-refused, port-in-use, engine-missing, busy, member-failed, unhealthy, cancelled · ClusterError
 */
export async function up(given: UpOptions): Promise<Up> {
  const options = given.newCluster === true ? { ...given, plan: asFounded(given.plan) } : given;
  const { plan, dir, now } = options;
  checkLocal(plan, dir);
  await checkFiles(plan, dir, now);
  // Two runs would both find the members idle and start them twice.
  return withLock(dir, {}, async () => {
    await updateOwnPaths(plan, dir);
    return await startIdle(options, await presentPlan(plan, dir));
  });
}

/** All members start the new cluster, also those that joined the previous one later. */
const asFounded = (plan: Plan): Plan => ({ ...plan, members: plan.members.map(({ joins, ...member }) => member) });

/** @param plan with the present addresses of members that will be moved */
async function startIdle(target: UpOptions, plan: Plan): Promise<Up> {
  const options = { ...target, plan, begins: target.newCluster === true || !(await hasBegun(target)) };
  const { dir, signal, progress } = options;
  const idle = await idleMembers(plan, dir);
  const faults = await startFaults(options, idle);
  const sound = idle.filter(({ name }) => !faults.some((fault) => fault.name === name));
  const commands = await Promise.all(
    sound.map(async (member) => [member.name, await launchOf(plan, member, dir)] as const),
  );
  if (signal.aborted) throw cancelled(dir);
  progress(sound.length === 0 ? 'all members run' : `starting ${sound.map(({ name }) => name).join(', ')}`);
  const outcomes = await Promise.allSettled(commands.map(([name, command]) => startMember(dir, name, command)));
  const started = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
  try {
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
    // Loads the client while the members start.
    const { becomeReady } = await import('../runtime/local/ready.js');
    const found = await becomeReady(options, started, faults);
    // The cluster has not accepted the new address of an unavailable member.
    await rememberMembers(
      dir,
      plan.members.filter(({ name }) => !found.some((fault) => fault.name === name)),
    );
    const moved = await moveMembers(target, plan);
    return { started: await thoseThatRun(dir, latest(started, moved)), faults: found, moved: moved.map(nameOf) };
  } catch (error) {
    await stopMembers(
      dir,
      started.map(({ name }) => name),
    );
    throw signal.aborted ? cancelled(dir) : error;
  }
}

/** With the new processes of members that were restarted at another address. */
const latest = (started: readonly StartedMember[], moved: readonly StartedMember[]): readonly StartedMember[] =>
  started.map((each) => moved.find(({ name }) => name === each.name) ?? each);

async function hasBegun({ plan, dir }: UpOptions): Promise<boolean> {
  for (const { name } of plan.members) if (await wasMember(dir, name)) return true;
  return false;
}

async function thoseThatRun(dir: string, started: readonly StartedMember[]): Promise<readonly StartedMember[]> {
  const pids = await Promise.all(started.map(({ name }) => pidOf(dir, name)));
  return started.filter((_, position) => pids[position] !== undefined);
}

async function idleMembers({ members }: Plan, dir: string): Promise<readonly Member[]> {
  const names = members.map(({ name }) => name);
  const running = await pidsToActOn(dir, names);
  return members.filter(({ name }) => !running.has(name));
}

function cancelled(dir: string): WizardError {
  const what = 'stopped before the cluster was healthy, with the members that this command started; their data is kept';
  return new WizardError('cancelled', what, { hint: `quorate up --dir ${shellArgument(dir)} starts them again` });
}
