// Asks each member of the plan which cluster it is in.

import type { MemberInfo, MemberStatus } from '#cluster';
import { WizardError } from '../../errors/errors.js';
import { mapConcurrent } from '../../execution/concurrent.js';
import type { Member, Plan } from '../../plan/plan.js';
import { clientUrl } from '../../plan/plan.js';
import { servingStatus, unanswered } from '../../rollout/observe.js';
import { currentSshPool } from '../../runtime/ssh/ssh-pool.js';
import { connectAsRoot } from '../../store/client.js';
import { responseTimeoutMs } from '../../store/health.js';
import { findMemberInfo } from '../../store/membership.js';
import type { Workspace } from '../../workspace/workspace.js';
import { withWrittenAddress } from './written.js';

export interface ServingMember {
  /** With the address at which it responded. */
  readonly member: Member;
  readonly status: MemberStatus;
  /** Undefined for a learner, which does not list the members. */
  readonly list: readonly MemberInfo[] | undefined;
}

export interface LiveMembers {
  readonly serving: readonly ServingMember[];
  /** The cluster's member list; undefined if no voter serves. */
  readonly list: readonly MemberInfo[] | undefined;
}

async function askAt({ plan, dir, signal }: Workspace, member: Member): Promise<ServingMember | undefined> {
  const alone = { ...plan, members: [member] };
  currentSshPool()?.allowTunnels(alone, dir);
  // Without root's kit nothing can be asked. An apply creates it.
  const client = await connectAsRoot(alone, dir).catch(() => undefined);
  if (client === undefined) return undefined;
  try {
    const status = await servingStatus(client, member, signal);
    if (status === undefined) return undefined;
    const list = status.learner
      ? undefined
      : await client.memberList({ signal, timeoutMs: responseTimeoutMs }).catch(unanswered);
    return { member, status, list };
  } finally {
    client.close();
  }
}

/** A member whose address was changed in the plan runs at the previous one until it is restarted. */
async function ask(workspace: Workspace, member: Member): Promise<ServingMember | undefined> {
  const written = await withWrittenAddress(workspace.dir, member);
  const before = clientUrl(written) === clientUrl(member) ? undefined : await askAt(workspace, written);
  return before ?? askAt(workspace, member);
}

export async function observeLiveMembers(workspace: Workspace): Promise<LiveMembers> {
  const responses = await mapConcurrent(workspace.plan.members, (member) => ask(workspace, member));
  const serving = responses.filter((response) => response !== undefined);
  const voters = serving.filter(({ list }) => list !== undefined);
  const leader = voters.find(({ status }) => status.leader === status.header.memberId);
  return { serving, list: (leader ?? voters[0])?.list };
}

/** The cluster's entry for a member of the plan, even if its address has changed. */
export const listEntryOf = (list: readonly MemberInfo[], member: Member): MemberInfo | undefined =>
  list.find(({ name }) => name === member.name) ?? findMemberInfo(list, member);

/** The plan with only the voters that respond, to send requests to. */
export const reachablePlan = (plan: Plan, { serving }: LiveMembers): Plan => ({
  ...plan,
  members: serving.filter(({ status }) => !status.learner).map(({ member }) => member),
});

/** @throws WizardError `unhealthy` if the members report different cluster IDs, or list each other differently */
export function rejectSplitCluster({ serving }: LiveMembers): void {
  const isWith = (one: ServingMember, { status: { header } }: ServingMember): boolean =>
    one.status.header.clusterId === header.clusterId && (one.list?.some(({ id }) => id === header.memberId) ?? true);
  for (const one of serving) {
    const strangers = serving.filter((other) => !isWith(one, other)).map(({ member }) => member.name);
    if (strangers.length === 0) continue;
    const what = `the members form separate clusters: that of ${one.member.name} lacks ${strangers.join(', ')}`;
    throw new WizardError('unhealthy', what, { hint: [{ command: ['recover'] }] });
  }
}
