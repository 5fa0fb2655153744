// If a majority has lost its data, the others can't elect a leader. A new cluster is then created from the data of one member.

import type { LastEntry } from '../../engine/etcd-wal.js';
import { WizardError } from '../../errors.js';
import type { Member, Plan } from '../../plan/plan.js';
import { nothingLeft } from '../../runtime/local/checks.js';
import { launchOf } from '../../runtime/local/launch.js';
import { lastEntryOf } from '../../runtime/local/member-data.js';
import { faultsOf, type MemberFault, majorityOf, replaceLine } from '../../runtime/local/member-faults.js';
import { startMember, stopMember, stopMembers } from '../../runtime/local/member-process.js';
import { pidOf } from '../../runtime/local/pid-files.js';
import { asRoot } from '../../store/client.js';
import { healthyWithinMs, waitUntilHealthy } from '../../store/health.js';
import { up } from '../up.js';

/** The member with the most recent data. */
export interface Survivor {
  readonly member: Member;
  readonly last: LastEntry;
  /** The members that lost their data. */
  readonly lost: readonly MemberFault[];
}

/**
 * Stops all members and compares their data. Returns undefined if a majority still has its data.
 * @param replaced the member that will start without data
 * @throws WizardError `member-failed` if no other member has readable data
 */
export async function survivorOf(plan: Plan, dir: string, replaced: string): Promise<Survivor | undefined> {
  const { members } = plan;
  if (plan.cluster.run !== 'local') return undefined;
  const faults = await faultsOf(plan, dir, members);
  const lost = faults.filter(({ name, next }) => next === replaceLine(name, dir));
  if (members.length - lost.length >= majorityOf(members.length)) return undefined;
  await stopMembers(
    dir,
    members.map(({ name }) => name),
  );
  const rest = members.filter(({ name }) => !lost.some((fault) => fault.name === name));
  const read = await Promise.all(rest.map(async (member) => ({ member, last: await lastEntryOf(plan, dir, member) })));
  const found = read.flatMap(({ member, last }) => (last === undefined ? [] : [{ member, last, lost }]));
  const [best] = found.sort((a, b) => b.last.term - a.last.term || b.last.index - a.last.index);
  if (best === undefined) throw nothingLeft({ plan, dir });
  if (best.member.name !== replaced) return best;
  const what = `${replaced} has the most recent data of all members: replace another one`;
  const next = lost[0]?.name ?? '';
  throw new WizardError('member-failed', what, { hint: replaceLine(next, dir) });
}

/**
 * Starts the survivor as a cluster of one. All others have to be stopped, and join again as new members.
 * @throws WizardError `member-failed`, `unhealthy` · ClusterError
 */
export async function startNewCluster(plan: Plan, { member }: Survivor, options: QuorumOptions): Promise<void> {
  const { dir, signal, progress } = options;
  const command = await launchOf(plan, member, dir);
  progress(`creating a new cluster from the data of ${member.name}`);
  const environment = { ...command.environment, ETCD_FORCE_NEW_CLUSTER: 'true' };
  const { ended } = await startMember(dir, member.name, { ...command, environment });
  try {
    await asRoot({ ...plan, members: [member] }, dir, (client) => {
      const healthy = waitUntilHealthy(client, [member], { dir, timeoutMs: healthyWithinMs, signal });
      return Promise.race([healthy, ended.then((error) => Promise.reject(error))]);
    });
  } catch (error) {
    await stopMember(dir, member.name);
    throw error;
  }
}

export interface QuorumOptions {
  /** Absolute. */
  readonly dir: string;
  readonly now: Date;
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

/**
 * Starts stopped members on this machine if a membership change needs them, and leaves them running.
 * @param leaving a member that is started only if there is no majority without it
 * @returns the names of the started members
 * @throws WizardError like `up`
 */
export async function ensureQuorum(plan: Plan, leaving: string, options: QuorumOptions): Promise<readonly string[]> {
  if (plan.cluster.run !== 'local') return [];
  const others = plan.members.filter(({ name }) => name !== leaving);
  const pids = await Promise.all(others.map(({ name }) => pidOf(options.dir, name)));
  if (others.length > 0 && !pids.includes(undefined)) return [];
  return (await up({ ...options, plan, leaving })).started.map(({ name }) => name);
}
