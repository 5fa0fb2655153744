// If a majority has lost its data, the others can't elect a leader. A new cluster is then created from the data of one member.

import type { LastEntry } from '#cluster/snapshots';
import { WizardError } from '../../errors.js';
import type { Member, Plan } from '../../plan/plan.js';
import { quorumSize } from '../../plan/plan.js';
import { allDataLostError } from '../../runtime/local/checks.js';
import { readLastRaftEntry } from '../../runtime/local/member-data.js';
import { diagnoseMembers, lostDataCommand, memberReplaceCommand } from '../../runtime/local/member-faults.js';
import { stopMembers } from '../../runtime/local/member-process.js';
import type { MemberFault } from '../../runtime/runtime.js';
import type { Workspace } from '../../workspace/workspace.js';
import { startCluster } from '../up.js';

/** The member with the most recent data. */
export interface Survivor {
  readonly member: Member;
  readonly last: LastEntry;
  /** The members that lost their data. */
  readonly lost: readonly MemberFault[];
}

/**
 * For members on this machine, after they have failed to start. Stops all and compares their data. Returns undefined if a majority still has its data.
 * @param replaced the member that will start without data
 * @throws WizardError `member-failed` if no other member has readable data
 */
export async function findSurvivor(plan: Plan, dir: string, replaced: string): Promise<Survivor | undefined> {
  const { members } = plan;
  const faults = await diagnoseMembers(plan, dir, members);
  const lost = faults.filter(({ name, next }) => next === lostDataCommand(plan, name, dir));
  if (members.length - lost.length >= quorumSize(members.length)) return undefined;
  await stopMembers(
    dir,
    members.map(({ name }) => name),
  );
  const rest = members.filter(({ name }) => !lost.some((fault) => fault.name === name));
  const read = await Promise.all(
    rest.map(async (member) => ({ member, last: await readLastRaftEntry(plan, dir, member) })),
  );
  const found = read.flatMap(({ member, last }) => (last === undefined ? [] : [{ member, last, lost }]));
  const [best] = found.sort((a, b) => b.last.term - a.last.term || b.last.index - a.last.index);
  if (best === undefined) throw allDataLostError({ plan, dir });
  if (best.member.name !== replaced) return best;
  const what = `${replaced} has the most recent data of all members: replace another one`;
  const next = lost[0]?.name ?? '';
  throw new WizardError('member-failed', what, { hint: memberReplaceCommand(next, dir) });
}

/**
 * Starts members that are known to be stopped if a membership change needs them, and leaves them running.
 * @param leaving a member that is started only if there is no majority without it
 * @throws WizardError like `up`
 */
export async function ensureQuorum(workspace: Workspace, leaving: string): Promise<void> {
  const { plan, dir, runtime, say } = workspace;
  const stopped = await runtime.stoppedMembers(dir);
  if (!stopped.some((name) => name !== leaving || plan.members.length === 1)) return;
  const started = (await startCluster({ ...workspace, leaving })).started.map(({ name }) => name);
  if (started.length > 0) say(`started ${started.join(', ')}, because the cluster needs a quorum for this change`);
}
