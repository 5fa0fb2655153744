import { ClusterError, type EtcdClient, formatHexId } from '#cluster';
import { type InventoryEntry, toEntry } from '../../certificates/due.ts';
import { isAdopted } from '../../dir/adoption.ts';
import { hasHadAuth } from '../../dir/auth-state.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { readMemberPid } from '../../dir/pid-files.ts';
import { withRootClient } from '../../members/client/client.ts';
import { responseTimeoutMs } from '../../members/client/health.ts';
import { hasResponded, requestList } from '../../members/client/survey.ts';
import { readUpkeepReports } from '../../members/client/upkeep-reports.ts';
import { type MemberVersions, quorateVersions } from '../../members/client/versions.ts';
import { engineFor } from '../../members/engine/engines.ts';
import { type HostUpkeepSettings, hostUpkeepSettings } from '../../members/runtime/host-upkeep.ts';
import type { Workspace } from '../../members/workspace.ts';
import { clientUrl, hasHostUpkeep, type Plan } from '../../plan/plan.ts';
import { mapConcurrent, successfulResults } from '../../util/concurrent.ts';
import type { ObservedMembers } from '../member-state/live.ts';
import { compareMemberLists, findMemberDifferences, type MemberDifferences } from '../member-state/unplanned.ts';
import type { HostInstallation } from '../upkeep/on-host/installation.ts';
import { observeEndpoints, observeHostFiles, reportEntry, reportInventory } from './certificate-reports.ts';
import { describeHostUpkeep } from './host-backups.ts';
import { reportMember, toMemberReport, withDivergence, withFaults, withViews } from './member-reports.ts';
import type { MemberReport, StatusReport } from './report.ts';
import { areOperational, isServing } from './report.ts';

const lacksAuth = (members: readonly MemberReport[]): boolean =>
  members.some(({ authEnabled }) => authEnabled === false);

/** Whether auth is disabled on a cluster that has had it. Every kit then has all permissions. */
export const hasLostAuth = async (plan: Plan, dirState: DirState, members: readonly MemberReport[]): Promise<boolean> =>
  lacksAuth(members) && hasHadAuth(plan, dirState);

/**
 * Whether the auth state is acceptable for a healthy cluster. An etcd from plain files has no auth until it has users,
 * and playbooks wait for a healthy cluster before they run `bootstrap`. In an adopted cluster, the administrator
 * decides when to enable it.
 */
async function hasPlannedAuth(
  client: EtcdClient,
  members: readonly MemberReport[],
  { plan, dirState, signal }: Workspace,
): Promise<boolean> {
  if (await hasLostAuth(plan, dirState, members)) return false;
  if (!lacksAuth(members) || (await isAdopted(dirState))) return true;
  const [users] = await successfulResults([client.auth.userList({ signal, timeoutMs: responseTimeoutMs })], signal);
  return users?.length === 0;
}

/**
 * Reads the members' Quorate versions. It retries once, or a member that was briefly slow would be shown with its etcd
 * API version.
 */
async function readVersions(
  plan: Plan,
  dir: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, MemberVersions>> {
  if (!engineFor(plan).reportsQuorateVersion) return new Map();
  const first = await quorateVersions(plan, dir, signal);
  const late = plan.members.filter(({ name }) => !first.has(name));
  return late.length === 0
    ? first
    : new Map([...first, ...(await quorateVersions({ ...plan, members: late }, dir, signal))]);
}

/**
 * Compares the cluster's member list with the plan. Without a quorum `list` is undefined, so it uses the local list of
 * a member that responds.
 */
async function compareWithPlan(
  { plan, dirState, signal }: Workspace,
  responding: Plan,
  list: ObservedMembers['list'],
): Promise<MemberDifferences> {
  if (list !== undefined || responding.members.length === 0) return findMemberDifferences(plan, list);
  return withRootClient(responding, dirState, (client) => compareMemberLists(client, plan, signal));
}

/**
 * Builds the status report from the members' responses. The cluster is healthy if all members have a leader, the same
 * cluster ID, the same member list and the planned auth state, and there is no alarm.
 * @param inventory - The certificate inventory. It is collected concurrently, so that an unreachable host costs only
 * one timeout.
 */
export async function collectClusterStatus(
  workspace: Workspace,
  { responses, list }: ObservedMembers,
  inventory: Promise<readonly InventoryEntry[]>,
): Promise<StatusReport> {
  const { plan, dir, dirState, now, signal, runtime } = workspace;
  const responding = { ...plan, members: responses.filter(hasResponded).map(({ member }) => member) };
  // Leave out the silent members, each of which would cost another timeout.
  return withRootClient(responding.members.length > 0 ? responding : plan, dirState, async (client) => {
    const answered = await mapConcurrent(responses, async (response) => {
      const { name } = response.member;
      return toMemberReport(
        { name, endpoint: clientUrl(response.member), pid: await readMemberPid(dir, name) },
        response,
      );
    });
    const [compared, versions, { unplanned, absent }] = await Promise.all([
      withDivergence(client, answered).then((members) => withViews(workspace, members)),
      readVersions(responding, dir, signal),
      compareWithPlan(workspace, responding, list),
    ]);
    const releases = runtime.driver.kind === 'ssh' ? await runtime.driver.releases(dirState) : undefined;
    const entries = await inventory;
    const members = (await withFaults(workspace, compared)).map((member) => {
      const release = releases?.get(member.name);
      const { quorate: quorateVersion, node: nodeVersion } = versions.get(member.name) ?? {};
      return {
        ...member,
        ...(quorateVersion !== undefined && { quorateVersion }),
        ...(nodeVersion !== undefined && { nodeVersion }),
        ...(release !== undefined && { release }),
      };
    });
    const healthy = areOperational(members) && (await hasPlannedAuth(client, members, workspace));
    const hostUpkeep = hasHostUpkeep(plan)
      ? await hostUpkeepIn(client, plan.cluster.name, hostUpkeepSettings(plan), members, signal)
      : undefined;
    const certificates = await reportInventory(entries, dir, now());
    return {
      cluster: plan.cluster.name,
      engine: plan.cluster.engine,
      healthy,
      members,
      certificates,
      ...(unplanned.length > 0 && { unplannedMembers: unplanned.map(({ name }) => name) }),
      ...(absent.length > 0 && { absentMembers: absent }),
      ...hostUpkeep,
    };
  });
}

/**
 * Builds a status report from the client's endpoints, without a plan.
 * @param installation - The member installed on this machine, if it belongs to that cluster.
 */
export async function collectEndpointStatus(
  client: EtcdClient,
  installation: HostInstallation | undefined,
  now: Date,
  signal: AbortSignal,
): Promise<StatusReport> {
  const [listed = [], answered] = await Promise.all([
    requestList(client, 'linearizable', { signal }),
    Promise.all(client.endpoints.map((endpoint) => reportMember(client, { name: '-', endpoint, pid: undefined }))),
  ]);
  const members = (await withDivergence(client, answered)).map((member) => {
    const found = listed.find(
      ({ id, clientUrls }) => formatHexId(id) === member.id || clientUrls.includes(member.endpoint),
    );
    const own = member.endpoint === installation?.endpoint ? installation.member : undefined;
    return { ...member, name: found?.name || own || member.name };
  });
  const observed = await (installation === undefined
    ? observeEndpoints(members, signal)
    : observeHostFiles(installation));
  const certificates = observed.map((each) => reportEntry(toEntry(each, now), now));
  const hostUpkeep =
    installation?.upkeep && (await hostUpkeepIn(client, installation.cluster, installation.upkeep, members, signal));
  return {
    cluster: installation?.cluster ?? 'the cluster',
    engine: installation?.engine ?? 'etcd',
    healthy: areOperational(members),
    members,
    certificates,
    ...hostUpkeep,
  };
}

/**
 * Reads the hosts' upkeep reports from the store. If that fails, it returns the error, or nothing if no member serves.
 */
async function hostUpkeepIn(
  client: EtcdClient,
  cluster: string,
  { backups }: HostUpkeepSettings,
  members: readonly MemberReport[],
  signal: AbortSignal,
): Promise<Pick<StatusReport, 'hostUpkeep' | 'hostUpkeepError'>> {
  try {
    const reports = await readUpkeepReports(client, cluster, signal);
    return { hostUpkeep: describeHostUpkeep(cluster, backups, members, reports) };
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return members.some(isServing) ? { hostUpkeepError: error.message } : {};
  }
}
