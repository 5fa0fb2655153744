// Asks members for their status, and compares their responses.

import type { MemberStatus } from '#cluster';
import { connectionFailureOf, type EtcdClient, formatHexId } from '#cluster';
import { reasonOfFailure } from '../../access/probes/members.ts';
import { alarmKinds } from '../../members/client/maintenance.ts';
import { isLeader, isReachable, requestStatus } from '../../members/client/survey.ts';
import { upCommandLine } from '../../members/runtime/hints.ts';
import { type MemberFault, stoppedMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';
import { compareMemberViews } from './agreement.ts';
import type { MemberReport } from './report.ts';
import { hasStatus, isServing, isWell } from './report.ts';

function stateOf(status: MemberStatus): MemberReport['state'] {
  if (status.learner) return 'learner';
  if (status.leader === 0n) return 'no leader';
  return isLeader({ status }) ? 'leader' : 'follower';
}

/**
 * Whether the member's port refused the connection. Through an SSH tunnel, that shows as a closed or reset connection.
 */
const isRefused = ({ state, connectionFailure }: MemberReport): boolean =>
  state === 'unreachable' && (connectionFailure === 'refused' || connectionFailure === 'closed');

type MemberIdentity = Pick<MemberReport, 'name' | 'endpoint' | 'pid'>;

export function toMemberReport(
  { name, endpoint, pid }: MemberIdentity,
  response: { readonly status: MemberStatus } | { readonly error: Error },
): MemberReport {
  if ('error' in response) {
    const connectionFailure = connectionFailureOf(response.error);
    const waits = pid !== undefined && connectionFailure === 'refused';
    const reason = waits ? 'running, but not serving: a majority of the members must be up' : response.error.message;
    const state = isReachable(response) ? 'error' : 'unreachable';
    return { name, endpoint, pid, state, reason, ...(connectionFailure && { connectionFailure }) };
  }
  const { status } = response;
  const { version, term, index, appliedIndex, dbSize, header } = status;
  const { memberId, revision } = header;
  const figures = { id: formatHexId(memberId), version, term, index, appliedIndex, dbSize, revision };
  const alarms = alarmKinds([{ status }]);
  return {
    name,
    endpoint,
    pid,
    state: stateOf(status),
    ...figures,
    clusterId: formatHexId(header.clusterId),
    ...(status.leader !== 0n && { leaderId: formatHexId(status.leader) }),
    ...(alarms.length > 0 && { alarms }),
  };
}

/** Asks a member that is known only by its endpoint. Reports name that endpoint, so the reason of a failure omits it. */
export async function reportMember(client: EtcdClient, member: MemberIdentity): Promise<MemberReport> {
  const response = await requestStatus(client, member.endpoint, {});
  const report = toMemberReport(member, response);
  return 'error' in response ? { ...report, reason: reasonOfFailure(response.error) } : report;
}

async function findFaults(workspace: Workspace, reports: readonly MemberReport[]): Promise<readonly MemberFault[]> {
  const { driver } = workspace.runtime;
  const ill = reports.filter((report) => !isWell(report));
  const planned = (some: readonly MemberReport[]): readonly Member[] =>
    workspace.plan.members.filter(({ name }) => some.some((each) => each.name === name));
  switch (driver.kind) {
    case 'local':
      return driver.diagnose(workspace.dirState, planned(ill));
    case 'ssh':
      // Only check hosts that are up, because logging in to a host that is down would cost another timeout.
      return driver.findLostData(workspace, planned(ill.filter(isRefused)));
    case 'statefulset':
      return driver.findPodFaults(planned(ill));
    case 'files-only':
    case 'external':
      return [];
  }
}

/** Adds a reason and a fix to each unhealthy member, based on its data, logs and pid file. */
export async function withFaults(workspace: Workspace, members: readonly MemberReport[]): Promise<MemberReport[]> {
  const { driver } = workspace.runtime;
  const stopped = await stoppedMembers(workspace);
  const faults = new Map((await findFaults(workspace, members)).map((fault) => [fault.name, fault]));
  const explained = members.map(async (member): Promise<MemberReport> => {
    // The member's own error is more specific than a guess from its process and its log.
    if (member.state === 'error' && member.pid !== undefined) return member;
    const fault = faults.get(member.name);
    if (fault !== undefined)
      return { ...member, reason: fault.why, next: fault.next, ...(fault.command && { command: fault.command }) };
    if (driver.kind !== 'local' || hasStatus(member) || !stopped.includes(member.name)) return member;
    return { ...member, ...(await driver.stopReason(workspace.dirState, member.name)), next: upCommandLine() };
  });
  return Promise.all(explained);
}

/** Whether members have different leaders. Asks them again, since the responses may straddle an election. */
async function isSplit(client: EtcdClient, members: readonly MemberReport[]): Promise<boolean> {
  const led = members.filter(({ leaderId }) => leaderId !== undefined);
  if (new Set(led.map(({ leaderId }) => leaderId)).size < 2) return false;
  const again = await Promise.all(led.map((member) => reportMember(client, member)));
  return again.every(({ leaderId }, index) => leaderId === led[index]?.leaderId);
}

/** Marks members that have different cluster IDs or leaders, or different revisions after applying the same entries. */
export async function withDivergence(
  client: EtcdClient,
  members: readonly MemberReport[],
): Promise<readonly MemberReport[]> {
  if (new Set(members.flatMap(({ clusterId }) => clusterId ?? [])).size > 1)
    return members.map((member) => {
      if (member.clusterId === undefined) return member;
      const reason = `its cluster ID is ${member.clusterId}, but other members have another: they form separate clusters`;
      return { ...member, isDiverged: true, reason };
    });
  if (await isSplit(client, members))
    return members.map((member) => {
      if (member.leaderId === undefined) return member;
      const reason = `its leader is ${member.leaderId}, but other members have another: they may form separate clusters`;
      return { ...member, isDiverged: true, reason };
    });
  const disagreeing = (some: readonly MemberReport[]): readonly MemberReport[] =>
    some.filter((one) =>
      some.some((other) => other.appliedIndex === one.appliedIndex && other.revision !== one.revision),
    );
  // etcd does not read the applied index and the revision atomically, so require the same values twice.
  const stable = await Promise.all(
    disagreeing(members).map(async (member) => {
      const again = await reportMember(client, member);
      return again.appliedIndex === member.appliedIndex && again.revision === member.revision ? [member] : [];
    }),
  );
  const diverged = disagreeing(stable.flat());
  const reason = 'members with the same APPLIED have different revisions';
  return members.map((member) => (diverged.includes(member) ? { ...member, isDiverged: true, reason } : member));
}

/** Adds each member's auth state, and marks members that disagree about it or about the member list. */
export async function withViews(
  workspace: Workspace,
  members: readonly MemberReport[],
): Promise<readonly MemberReport[]> {
  const views = await compareMemberViews(
    workspace,
    members.filter(isServing).map(({ name }) => name),
  );
  return members.map((member) => {
    const view = views.get(member.name);
    if (view === undefined) return member;
    const { authEnabled, memberIds, disagreement } = view;
    return {
      ...member,
      ...(authEnabled !== undefined && { authEnabled }),
      ...((authEnabled === undefined || memberIds === undefined) && { isUncompared: true }),
      ...(disagreement !== undefined && { isDiverged: true, reason: member.reason ?? disagreement }),
    };
  });
}
