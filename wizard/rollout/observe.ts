// Queries the running cluster for its members, their health, and the leader.

import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError, type EtcdClient, type MemberInfo, type MemberStatus } from '#cluster';
import { withRootClient } from '../client/client.js';
import { acceptsConnections, responseTimeoutMs } from '../client/health.js';
import { findMemberInfo, isJoining } from '../client/membership.js';
import { advertisedAddresses } from '../client/unplanned-members.js';
import { clientUrl, type Member, peerUrl, quorumSize } from '../plan/plan.js';
import type { MemberFacts } from '../runtime/driver.js';
import type { Workspace } from '../workspace.js';
import type { ObservedMember, ObservedState } from './planner.js';

export interface Observation {
  readonly members: ObservedState;
  /** The versions that the serving members report. */
  readonly versions: readonly string[];
}

const settleTimeoutMs = 30_000;
const pollMs = 250;

/** A `catch` handler that maps an unresponsive member to undefined. */
export function unanswered(error: unknown): undefined {
  if (error instanceof ClusterError && error.code !== 'cancelled') return undefined;
  throw error;
}

/** Undefined unless it serves. */
export async function servingStatus(
  client: EtcdClient,
  member: Member,
  signal: AbortSignal,
): Promise<MemberStatus | undefined> {
  if (!(await acceptsConnections(member))) return undefined;
  const status = await client.status(clientUrl(member), { signal, timeoutMs: responseTimeoutMs }).catch(unanswered);
  return status?.leader === 0n ? undefined : status;
}

const isLeader = (status: MemberStatus | undefined): boolean =>
  status !== undefined && status.leader === status.header.memberId;

/** The plan's members as if none served, for a rollout that starts none. */
export const offlineObservation = ({ plan }: Workspace, facts: readonly MemberFacts[]): Observation => ({
  members: plan.members.map(({ name }) => ({
    name,
    role: 'voter',
    isServing: false,
    isLeader: false,
    hasOtherPeerUrl: false,
    host: facts.find(({ member }) => member.name === name)?.host,
  })),
  versions: [],
});

/** @param addresses - the plan's members, with the addresses at which they run */
export async function observeCluster(
  workspace: Workspace,
  addresses: readonly Member[],
  facts: readonly MemberFacts[],
): Promise<Observation> {
  const { plan, dir, signal } = workspace;
  const ask = (members: readonly Member[]) =>
    withRootClient({ ...plan, members }, dir, (client) =>
      Promise.all(members.map((member) => servingStatus(client, member, signal))),
    );
  const statuses = await ask(addresses);
  // A learner does not list the members, and a member that was just removed has an old list.
  const leaders = addresses.filter((_, at) => isLeader(statuses[at]));
  const voters = leaders.length > 0 ? leaders : addresses.filter((_, at) => statuses[at]?.learner === false);
  const live =
    voters.length === 0
      ? []
      : ((await withRootClient({ ...plan, members: voters }, dir, (client) => client.memberList({ signal })).catch(
          unanswered,
        )) ?? []);
  const entryOf = (member: Member) => findMemberInfo(live, member) ?? live.find(({ name }) => name === member.name);
  const describe = (name: string, entry: MemberInfo | undefined, status: MemberStatus | undefined) => ({
    name,
    role: entry?.learner === true ? ('learner' as const) : ('voter' as const),
    isServing: status !== undefined,
    isLeader: isLeader(status),
  });
  const isRestore = facts.some(({ hasRestoredData }) => hasRestoredData);
  const planned = plan.members.map((member, at): ObservedMember => {
    const entry = entryOf(member);
    // A replaced member may briefly keep responding at the same address.
    const status = entry === undefined || statuses[at]?.header.memberId === entry.id ? statuses[at] : undefined;
    return {
      ...describe(member.name, entry, status),
      ...(isJoining(live, member) && status === undefined && { role: 'joining' }),
      ...(live.length > 0 && entry === undefined && !isRestore && { role: 'absent' }),
      hasOtherPeerUrl: entry !== undefined && !entry.peerUrls.includes(peerUrl(member)),
      host: facts.find((each) => each.member === member)?.host,
    };
  });
  // Members that the plan lacks count for the quorum too. A restored cluster will not have them.
  const unplanned = isRestore ? [] : live.filter((entry) => !plan.members.some((member) => entryOf(member) === entry));
  const others = unplanned.map(async (entry): Promise<ObservedMember> => {
    const members = advertisedAddresses(entry);
    const status = members.length === 0 ? undefined : (await ask(members)).find((each) => each !== undefined);
    return { ...describe(`#${entry.id}`, entry, status), hasOtherPeerUrl: false, host: undefined };
  });
  return {
    members: [...planned, ...(await Promise.all(others))],
    versions: statuses.flatMap((status) => status?.version ?? []),
  };
}

/**
 * Retries while a majority is running but not serving, as during an election or under load, so that they are not
 * mistaken for stopped members.
 */
export async function observeUntilStable(
  workspace: Workspace,
  addresses: readonly Member[],
  facts: readonly MemberFacts[],
): Promise<Observation> {
  const { plan, signal, report } = workspace;
  const silent = facts.filter(
    ({ host, hasRestoredData, rejectsClient }) => host?.isRunning === false || hasRestoredData || rejectsClient,
  );
  const mayHaveQuorum = plan.members.length - silent.length >= quorumSize(plan.members.length);
  const deadline = performance.now() + settleTimeoutMs;
  for (;;) {
    const observation = await observeCluster(workspace, addresses, facts);
    const voters = observation.members.filter(({ role }) => role === 'voter');
    const hasQuorum = voters.filter(({ isServing }) => isServing).length >= quorumSize(voters.length);
    if (hasQuorum || !mayHaveQuorum || performance.now() > deadline) return observation;
    report.progress('waiting for a majority of the members');
    await delay(pollMs, undefined, { signal });
  }
}
