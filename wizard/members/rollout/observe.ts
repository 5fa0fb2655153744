// Queries the running cluster for its members, their health, and the leader.

import type { MemberInfo } from '#cluster';
import { type Member, quorumSize } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { again, poll } from '../../util/poll.ts';
import { hasPeerUrlOf, matchMembers } from '../client/member-match.ts';
import {
  clusterListOf,
  type EndpointStatus,
  isLeader,
  type RespondingMember,
  serves,
  surveyMembers,
} from '../client/survey.ts';
import { surveyListedMember } from '../client/unplanned-members.ts';
import type { MemberFacts } from '../runtime/driver.ts';
import type { Workspace } from '../workspace.ts';
import type { ObservedMember, ObservedState } from './model.ts';

export interface Observation {
  readonly members: ObservedState;
  readonly serving: readonly RespondingMember[];
}

const settleTimeoutMs = 30_000;
const pollMs = 250;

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
  serving: [],
});

/**
 * Whether the member was added to the cluster and never ran. Initial members may have voted before the others know
 * their names.
 */
const isJoining = (entry: MemberInfo | undefined): boolean => entry?.name === '' && entry.learner;

const describe = (name: string, entry: MemberInfo | undefined, response: EndpointStatus | undefined) => ({
  name,
  role: entry?.learner === true ? ('learner' as const) : ('voter' as const),
  isServing: response !== undefined && serves(response),
  isLeader: response !== undefined && isLeader(response),
});

/** @param addresses - the plan's members, with the addresses at which they run */
export async function observeCluster(
  workspace: Workspace,
  addresses: readonly Member[],
  facts: readonly MemberFacts[],
): Promise<Observation> {
  const { plan } = workspace;
  const responses = await surveyMembers(workspace, addresses, { list: 'linearizable' });
  const serving = responses.filter(serves);
  const list = clusterListOf(responses);
  const { entries, unplanned } = matchMembers(plan.members, list ?? []);
  const isRestore = facts.some(({ hasRestoredData }) => hasRestoredData);
  const planned = plan.members.map((member): ObservedMember => {
    const entry = entries.get(member.name);
    const atAddress = serving.find((each) => each.member.name === member.name);
    // A replaced member may briefly keep responding at the same address.
    const response = entry === undefined || atAddress?.status.header.memberId === entry.id ? atAddress : undefined;
    return {
      ...describe(member.name, entry, response),
      ...(isJoining(entry) && response === undefined && { role: 'joining' }),
      ...(list !== undefined && entry === undefined && !isRestore && { role: 'absent' }),
      hasOtherPeerUrl: entry !== undefined && !hasPeerUrlOf(entry, member),
      host: facts.find((each) => each.member === member)?.host,
    };
  });
  // Members that the plan lacks count for the quorum too. A restored cluster will not have them.
  const others = await mapConcurrent(isRestore ? [] : unplanned, async (entry): Promise<ObservedMember> => {
    const response = await surveyListedMember(workspace, entry);
    return { ...describe(`#${entry.id}`, entry, response), hasOtherPeerUrl: false, host: undefined };
  });
  return { members: [...planned, ...others], serving };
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
  return poll({ intervalMs: pollMs, timeoutMs: settleTimeoutMs, signal }, async (isLate) => {
    const observation = await observeCluster(workspace, addresses, facts);
    const voters = observation.members.filter(({ role }) => role === 'voter');
    const hasQuorum = voters.filter(({ isServing }) => isServing).length >= quorumSize(voters.length);
    if (hasQuorum || !mayHaveQuorum || isLate()) return observation;
    report.progress('waiting for a majority of the members');
    return again;
  });
}
