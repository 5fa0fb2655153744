import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import { WizardError } from '../../errors.js';
import type { Member, Plan } from '../../plan/plan.js';
import { launchOf } from '../../runtime/local/launch.js';
import { startMember, stopMember } from '../../runtime/local/member-process.js';
import { pidOf } from '../../runtime/local/pid-files.js';
import { asRoot } from '../../store/client.js';
import { healthyWithinMs, waitUntilHealthy } from '../../store/health.js';
import { runFolder } from '../../workspace/layout.js';

/** Members reload changed files within a second, or later if the machine is busy. */
const reloadWithinMs = 20_000;
const pollMs = 250;

export interface Following {
  readonly plan: Plan;
  readonly dir: string;
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
  /** Brings changed files to members on other hosts, and restarts those that need it. Absent if somebody else does that. */
  readonly deliver?: (() => Promise<void>) | undefined;
}

/**
 * Waits until `hasFollowed` is true for every member. With `restarts`, etcd members on this machine are restarted first, one after the
 * other, each once all are healthy: etcd reads its CA file only at startup.
 * @throws WizardError `rotation` with the members that don't follow
 */
export async function untilFollowed(
  following: Following,
  restarts: boolean,
  hasFollowed: (member: Member) => Promise<boolean>,
): Promise<void> {
  const { plan, dir, progress, signal } = following;
  if (await isDown(plan, dir)) return;
  await refuseStopped(plan, dir);
  await following.deliver?.();
  if (restarts && isRestartedHere(plan)) {
    for (const member of plan.members) {
      if (await hasFollowed(member)) continue;
      progress(`restarting ${member.name}`);
      await restart(following, member);
    }
  }
  const deadline =
    Date.now() + (plan.cluster.run === 'local' || following.deliver !== undefined ? reloadWithinMs : pollMs);
  let waiting = plan.members;
  for (;;) {
    const followed = await Promise.all(waiting.map(hasFollowed));
    waiting = waiting.filter((_, position) => followed[position] !== true);
    if (waiting.length === 0) return;
    if (Date.now() > deadline) throw lagging(plan, waiting);
    progress(`waiting for ${waiting.map(({ name }) => name).join(', ')}`);
    await delay(pollMs, undefined, { signal });
  }
}

/** Whether all members are stopped. They will read the new files when they start. */
export async function isDown(plan: Plan, dir: string): Promise<boolean> {
  return plan.cluster.run === 'local' && (await stoppedOf(plan, dir)).length === plan.members.length;
}

/** The members without a process on this machine. */
async function stoppedOf({ members }: Plan, dir: string): Promise<readonly string[]> {
  const pids = await Promise.all(members.map(({ name }) => pidOf(dir, name)));
  return members.filter((_, position) => pids[position] === undefined).map(({ name }) => name);
}

/** Whether members have to be restarted here: those of the included store reload files by themselves. */
const isRestartedHere = ({ cluster }: Plan): boolean => cluster.engine === 'etcd' && cluster.run === 'local';

/** Refuses to continue if only some members are running, because the others can't be checked. @throws WizardError `rotation` */
async function refuseStopped(plan: Plan, dir: string): Promise<void> {
  if (plan.cluster.run !== 'local') return;
  const stopped = await stoppedOf(plan, dir);
  if (stopped.length === 0) return;
  const what = `${stopped.join(', ')} is stopped: either all members must be running, or none`;
  throw new WizardError('rotation', what, { stopped, hint: 'quorate up --detach, then run the same command again' });
}

/**
 * Restarts the etcd members on this machine, one after the other, each once all are healthy. This closes all open connections.
 * @returns false if they run elsewhere, or if one of them is stopped
 */
export async function restartAll(following: Following): Promise<boolean> {
  const { plan, dir, progress } = following;
  await resumeRestart(following);
  if (!isRestartedHere(plan) || (await stoppedOf(plan, dir)).length > 0) return false;
  for (const member of plan.members) {
    progress(`restarting ${member.name}`);
    await restart(following, member);
  }
  return true;
}

/** Names the member that is being restarted, so that a command that is killed meanwhile does not leave it stopped. */
const restartRecord = (dir: string): string => join(dir, runFolder, 'restarting');

/** @param interrupted whether an earlier restart may have stopped it, so that the cluster cannot be healthy first */
const restart = ({ plan, dir, signal }: Following, member: Member, interrupted = false): Promise<void> =>
  asRoot(plan, dir, async (client) => {
    const healthy = () => waitUntilHealthy(client, plan.members, { dir, timeoutMs: healthyWithinMs, signal });
    if (!interrupted) await healthy();
    await replaceFile(restartRecord(dir), member.name, privateMode);
    await stopMember(dir, member.name);
    await startMember(dir, member.name, await launchOf(plan, member, dir));
    await rm(restartRecord(dir), { force: true });
    await healthy();
  });

/** Completes the restart of a member that a killed command began, provided that all other members are running. */
export async function resumeRestart(following: Following): Promise<void> {
  const { plan, dir, progress } = following;
  const name = await readTextIfPresent(restartRecord(dir));
  if (name === undefined) return;
  const member = plan.members.find((each) => each.name === name);
  if (member !== undefined && isRestartedHere(plan) && (await stoppedOf(plan, dir)).every((each) => each === name)) {
    progress(`restarting ${name}`);
    await restart(following, member, true);
  }
  await rm(restartRecord(dir), { force: true });
}

function lagging({ cluster }: Plan, members: readonly Member[]): WizardError {
  const names = members.map(({ name }) => name).join(', ');
  const etcd = cluster.engine === 'etcd' ? ', restart etcd there, one member after the other' : '';
  const hint =
    cluster.run === 'local'
      ? 'check their logs in DIR/run, then run the same command again'
      : `quorate deploy, or copy members/NAME to their hosts${etcd}; then run the same command again`;
  return new WizardError(
    'rotation',
    `${names} did not load the new certificates yet: the replacement of the CA continues once they have`,
    { names, hint },
  );
}
