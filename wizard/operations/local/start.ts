import { applyAccessAtStart } from '../../access/at-start.ts';
import { updatePathsAfterDirMove } from '../../artifacts/own-paths.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { withLock } from '../../dir/lock.ts';
import { readMemberPid, requireLocalPids } from '../../dir/pid-files.ts';
import { recordRevisionSettled, refuseUnsettledSurvivor } from '../../dir/restore-record.ts';
import type { Session } from '../../dir/session.ts';
import { isReplacingData } from '../../dir/staged-data.ts';
import { alarmKinds } from '../../members/client/maintenance.ts';
import { deferredLines } from '../../members/rollout/describe.ts';
import type { RolloutRequest } from '../../members/runtime/driver.ts';
import { movesFromLostAddress, planWithCurrentAddresses } from '../../members/runtime/local/addresses.ts';
import { findStartupFaults, isSelected, type UpOptions } from '../../members/runtime/local/checks.ts';
import { LocalDriver } from '../../members/runtime/local/driver.ts';
import { rememberMembers, wasMember } from '../../members/runtime/local/known-members.ts';
import { lostAddressFault } from '../../members/runtime/local/lost-address.ts';
import { finishInterruptedStops, type StartedMember, stopMembers } from '../../members/runtime/local/member-process.ts';
import { waitUntilReady } from '../../members/runtime/local/ready.ts';
import { checkNewLocalCluster } from '../../members/runtime/new-cluster.ts';
import type { MemberFault } from '../../members/runtime/runtime.ts';
import { requireLocal } from '../../members/runtime/runtimes.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { type Member, type Plan, quorumSize } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { resumeHint, WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { beginWork } from '../../util/errors/work.ts';
import { findAddedMembers, withoutMembers } from '../member-state/added.ts';
import { observeLiveMembers, rejectSplitCluster } from '../member-state/live.ts';
import type { Alarms } from '../start/alarms.ts';
import { checkTlsFilesBeforeStart } from '../start/check-files.ts';
import { joinAddedMembers, prepareAddedMembers } from '../start/join.ts';
import { withdrawBeforeStart } from './withdrawals.ts';

export interface StartupResult {
  /** The members that this call started and that are still running. */
  readonly started: readonly StartedMember[];
  /** The unavailable members. The remaining members form a majority. */
  readonly faults: readonly MemberFault[];
  /** The members that were restarted for changed settings, addresses or CA certificates. */
  readonly restarted: readonly string[];
  /** A line for each member whose restart has to wait. */
  readonly pending: readonly string[];
  /** The cluster's alarms. They are read only if all members run. */
  readonly alarms?: Alarms;
}

const nameOf = ({ name }: StartedMember): string => name;

/**
 * Starts the plan's members that are not running yet, waits until a majority responds, and applies users and roles.
 * Broken members are reported and do not stop the others. Without a majority, or if cancelled, it stops the members
 * that it started, and keeps their data.
 */
export async function startCluster(given: UpOptions & Session): Promise<StartupResult> {
  const options = given.newCluster === true ? { ...given, plan: asFounded(given.plan) } : given;
  const { plan, dir, dirState, now } = options;
  requireLocal(plan);
  await checkNewLocalCluster(options, options.newCluster);
  await checkTlsFilesBeforeStart(plan, dir, now());
  // Without the lock, two runs could both find the members stopped and start them twice.
  return withLock(dir, {}, async () => {
    if (await isReplacingData(dir))
      throw new WizardError('member-failed', 'a restore was interrupted, so members may have different data', {
        hint: [{ command: ['recover'] }],
      });
    // A new cluster starts only if no member has data.
    if (options.newCluster !== true) await refuseUnsettledSurvivor(dirState);
    await finishInterruptedStops(
      dir,
      plan.members.map(({ name }) => name),
    );
    await updatePathsAfterDirMove(plan, dir);
    await refuseLostAddress(plan, dirState);
    await stopAtLostAddresses(options);
    const whole = openWorkspace(options, plan);
    const absent = options.newCluster === true ? [] : await findAddedMembers(whole);
    const added = absent.filter((member) => isSelected(options, member));
    const unselected = absent.filter((member) => !added.includes(member));
    const workspace = withoutMembers(whole, unselected);
    const existing = withoutMembers(workspace, added).plan;
    const result = await startAndWait(
      { ...options, plan: existing },
      await planWithCurrentAddresses(existing, dirState),
    );
    if (options.newCluster === true) await recordRevisionSettled(dirState);
    if (options.leaving !== undefined) return result;
    // The cluster accepts no new member while one is down.
    if (result.faults.length > 0) return { ...result, faults: [...result.faults, ...added.map(notJoined)] };
    const live = await observeLiveMembers(workspace);
    rejectSplitCluster(live);
    await prepareAddedMembers(workspace, added);
    const drivers = (await joinAddedMembers(workspace, added)).map(({ driver }) => driver);
    const joined = drivers.flatMap((driver) => (driver instanceof LocalDriver ? [...driver.started.values()] : []));
    return { ...result, started: [...result.started, ...joined], alarms: alarmKinds(live.serving) };
  });
}

async function refuseLostAddress(plan: Plan, dirState: DirState): Promise<void> {
  const { members } = plan;
  const faults = (
    await mapConcurrent(members, async (each) => (await lostAddressFault(plan, dirState, each)) ?? [])
  ).flat();
  const [first] = faults;
  if (first !== undefined && members.length - faults.length < quorumSize(members.length))
    throw new WizardError('port-in-use', first.why, { hint: first.next });
}

/**
 * Stops the members that are moving from an address that this machine no longer has. Nothing can reach them, so a
 * rolling restart can't move them.
 */
async function stopAtLostAddresses(options: UpOptions): Promise<void> {
  const { plan, dir, dirState } = options;
  for (const member of plan.members.filter((each) => isSelected(options, each))) {
    if (!(await movesFromLostAddress(plan, dirState, member))) continue;
    beginWork();
    await stopMembers(dir, [member.name]);
  }
}

const notJoined = ({ name }: Member): MemberFault => ({
  name,
  why: 'it joins once all other members run',
  next: command('apply --live'),
});

/**
 * Clears `joins`, so that all members bootstrap the new cluster, including those that joined the previous cluster
 * later.
 */
const asFounded = (plan: Plan): Plan => ({ ...plan, members: plan.members.map(({ joins, ...member }) => member) });

/**
 * Starts the stopped members, waits until they are ready, and restarts those whose settings have changed.
 * @param plan - The plan with the current addresses of members that will be moved.
 */
async function startAndWait(target: UpOptions & Session, plan: Plan): Promise<StartupResult> {
  const options = { ...target, plan, begins: target.newCluster === true || !(await hasBegun(target)) };
  const { dir, dirState, signal, report } = options;
  const idle = await idleMembers(plan, dir);
  const faults = await findStartupFaults(options, idle);
  const sound = idle.filter(({ name }) => !faults.some((fault) => fault.name === name));
  if (signal.aborted) throw cancelled();
  const names = sound.map(({ name }) => name);
  await withdrawBeforeStart(openWorkspace(target, plan), names, { faults, begins: options.begins }).catch(
    (error: unknown) => Promise.reject(signal.aborted ? cancelled() : error),
  );
  report.progress(sound.length === 0 ? 'all members run' : `starting ${names.join(', ')}`);
  const driver = new LocalDriver(options, plan, { members: sound, scopes: new Set(['settings']) });
  if (sound.length > 0) beginWork();
  try {
    await driver.perform(sound.map(({ name }) => ({ kind: 'start', member: name, scope: 'settings' })));
    const started = sound.flatMap(({ name }) => driver.started.get(name) ?? []);
    const found = await waitUntilReady(options, started, faults, (client) =>
      applyAccessAtStart(client, openWorkspace(target, plan), options),
    );
    // Leave out unavailable members, because the cluster has not accepted their new addresses.
    await rememberMembers(
      dirState,
      plan.members.filter(({ name }) => !found.some((fault) => fault.name === name)),
    );
    const { restarted, pending } = await restartChanged(target, found);
    return {
      started: await thoseThatRun(dir, latest(started, restarted)),
      faults: target.leaving === undefined ? await withStoppedMembers(plan, dir, found) : found,
      restarted: restarted.map(nameOf),
      pending,
    };
  } catch (error) {
    await stopMembers(dir, [...driver.started.keys()]);
    if (!signal.aborted) throw error;
    throw driver.started.size > 0
      ? cancelled()
      : new WizardError('cancelled', 'interrupted: a member that was being restarted may be stopped', {
          hint: resumeHint,
        });
  }
}

/** Runs a rolling restart of the members whose settings differ from the plan. */
async function restartChanged(options: UpOptions & Session, faults: readonly MemberFault[]) {
  const { plan, leaving, versionChanges } = options;
  // No member is restarted while one is leaving, because a membership change needs only a quorum.
  const selected = leaving === undefined ? plan.members.filter((member) => isSelected(options, member)) : [];
  const members = selected.filter(({ name }) => !faults.some((fault) => fault.name === name));
  // Skip members that have stopped since they were started: they crashed, or `quorate down` stopped them.
  const request: RolloutRequest = {
    members,
    scopes: new Set([
      'certificates',
      'settings',
      ...(versionChanges && plan.cluster.engine === 'etcd' ? (['version'] as const) : []),
    ]),
    skipsStopped: true,
    allowsDowngrade: versionChanges === 'all',
    followsOlderEtcd: versionChanges === 'all',
  };
  const driver = new LocalDriver(options, plan, request);
  const { deferred } = await (await import('../../members/rollout/rollout.ts')).rollOut(
    openWorkspace(options, plan),
    request,
    {
      driver,
    },
  );
  return { restarted: [...driver.started.values()], pending: deferredLines(deferred) };
}

/**
 * Adds the members that have stopped since they were ready to `faults`. It throws `member-failed` if no majority is
 * left.
 */
async function withStoppedMembers(
  plan: Plan,
  dir: string,
  faults: readonly MemberFault[],
): Promise<readonly MemberFault[]> {
  const stopped = (await idleMembers(plan, dir)).filter(({ name }) => !faults.some((fault) => fault.name === name));
  const why = 'stopped while the cluster was starting';
  const next = command('up');
  const all = [...faults, ...stopped.map(({ name }) => ({ name, why: `it ${why}`, next }))];
  if (stopped.length === 0 || plan.members.length - all.length >= quorumSize(plan.members.length)) return all;
  throw new WizardError('member-failed', `${stopped.map(({ name }) => name).join(', ')} ${why}`, { hint: next });
}

/** Replaces the entries of restarted members with their new processes. */
const latest = (started: readonly StartedMember[], moved: readonly StartedMember[]): readonly StartedMember[] =>
  started.map((each) => moved.find(({ name }) => name === each.name) ?? each);

async function hasBegun({ plan, dirState }: UpOptions): Promise<boolean> {
  for (const { name } of plan.members) if (await wasMember(dirState, name)) return true;
  return false;
}

async function thoseThatRun(dir: string, started: readonly StartedMember[]): Promise<readonly StartedMember[]> {
  const pids = await Promise.all(started.map(({ name }) => readMemberPid(dir, name)));
  return started.filter((_, position) => pids[position] !== undefined);
}

async function idleMembers({ members }: Plan, dir: string): Promise<readonly Member[]> {
  const names = members.map(({ name }) => name);
  const running = await requireLocalPids(dir, names);
  return members.filter(({ name }) => !running.has(name));
}

function cancelled(): WizardError {
  const what =
    'stopped before the cluster was healthy, and shut down the members that this command started; their data is kept';
  return new WizardError('cancelled', what, { hint: `${command('up')} starts them again` });
}
