// Asks each member of the plan which cluster it is in.

import {
  type ConnectionFailure,
  connectionFailureOf,
  type EtcdClient,
  type MemberInfo,
  type MemberStatus,
} from '#cluster';
import { withRootClient } from '../../client/client.js';
import { responseTimeoutMs } from '../../client/health.js';
import { findMemberInfo } from '../../client/membership.js';
import { WizardError } from '../../errors/errors.js';
import type { Member, Plan } from '../../plan/plan.js';
import { clientUrl } from '../../plan/plan.js';
import { unanswered } from '../../rollout/observe.js';
import { allowTunnels } from '../../runtime/runtimes.js';
import { withWrittenAddress } from '../../runtime/written.js';
import { mapConcurrent } from '../../util/concurrent.js';
import type { Workspace } from '../../workspace.js';

export interface ServingMember {
  /** The member, with the address at which it responded. */
  readonly member: Member;
  readonly status: MemberStatus;
  /** The member list that it reports. Undefined for a learner, which does not list the members. */
  readonly list: readonly MemberInfo[] | undefined;
}

export interface FailedRequest {
  readonly failure: string;
  readonly connection?: ConnectionFailure | undefined;
}

/** A member's status at one address, or why the request failed. */
export type MemberResponse = ServingMember | (FailedRequest & { readonly member: Member });

export interface LiveMembers {
  /** The members that respond and have a leader. */
  readonly serving: readonly ServingMember[];
  /** The cluster's member list; undefined if no voter serves. */
  readonly list: readonly MemberInfo[] | undefined;
}

export interface ObservedMembers extends LiveMembers {
  /**
   * A response for each member of the plan, from the address at which it responds, or else from its planned address.
   */
  readonly responses: readonly MemberResponse[];
}

const statusTimeoutMs = 3_000;

const serves = (response: MemberResponse | undefined): response is ServingMember =>
  response !== undefined && 'status' in response && response.status.leader !== 0n;

async function askWith(client: EtcdClient, member: Member, signal: AbortSignal): Promise<ServingMember> {
  const status = await client.status(clientUrl(member), { signal, timeoutMs: statusTimeoutMs });
  const canList = !status.learner && status.leader !== 0n;
  const list = canList
    ? await client.memberList({ signal, timeoutMs: responseTimeoutMs }).catch(unanswered)
    : undefined;
  return { member, status, list };
}

async function askAt({ plan, dir, signal }: Workspace, member: Member): Promise<MemberResponse> {
  const alone = { ...plan, members: [member] };
  allowTunnels(alone, dir);
  try {
    return await withRootClient(alone, dir, (client) => askWith(client, member, signal));
  } catch (error) {
    // A WizardError means that root's kit is missing, so no request can be sent. An apply creates the kit.
    if (!(error instanceof WizardError)) unanswered(error);
    return { member, failure: (error as Error).message, connection: connectionFailureOf(error) };
  }
}

/**
 * Queries a member at the address in its files in DIR, if the plan has another. A member keeps its previous address
 * until it is restarted.
 */
async function askAtPreviousAddress(workspace: Workspace, member: Member): Promise<MemberResponse | undefined> {
  const written = await withWrittenAddress(workspace.dir, member);
  return clientUrl(written) === clientUrl(member) ? undefined : askAt(workspace, written);
}

/**
 * Queries every member for its status and member list. `status`, `doctor`, `plan` and `apply` all use this observation.
 */
export async function observeLiveMembers(workspace: Workspace): Promise<ObservedMembers> {
  const answers = await mapConcurrent(workspace.plan.members, (member) =>
    Promise.all([askAtPreviousAddress(workspace, member), askAt(workspace, member)]),
  );
  const serving = answers.flatMap((both) => both.find(serves) ?? []);
  const voters = serving.filter(({ list }) => list !== undefined);
  const leader = voters.find(({ status }) => status.leader === status.header.memberId);
  return {
    serving,
    list: (leader ?? voters[0])?.list,
    responses: answers.map(([previous, planned]) => (previous && 'status' in previous ? previous : planned)),
  };
}

/** The cluster's entry for a member of the plan, even if its address has changed. */
export const listEntryOf = (list: readonly MemberInfo[], member: Member): MemberInfo | undefined =>
  list.find(({ name }) => name === member.name) ?? findMemberInfo(list, member);

/** The plan with only the voters that respond, to send requests to. */
export const reachablePlan = (plan: Plan, { serving }: LiveMembers): Plan => ({
  ...plan,
  members: serving.filter(({ status }) => !status.learner).map(({ member }) => member),
});

/** Throws `unhealthy` if the members report different cluster IDs, or do not all list each other. */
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
