import { join } from 'node:path';
import { type EtcdClient, formatHexId, type MemberStatus, type RaisedAlarm } from '#cluster';
import { daysLeft, inspectKeyPair, readCertificate } from '#pki';
import {
  dueTime,
  type InventoryEntry,
  needsRenewal,
  type Observation,
  parseValidity,
  toEntry,
} from '../certificates/inventory/entry.js';
import { endpointOfUrl, fetchServed } from '../certificates/inventory/served.js';
import { unobserved } from '../certificates/inventory/unobserved.js';
import { engineFor } from '../engine/engines.js';
import { mapConcurrent, successfulResults } from '../execution/concurrent.js';
import type { EngineName, Plan } from '../plan/plan.js';
import { clientUrl, hasHostUpkeep } from '../plan/plan.js';
import { upCommandLine } from '../runtime/hints.js';
import type { StopReason } from '../runtime/runtime.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { withRootClient } from '../store/client.js';
import { responseTimeoutMs } from '../store/health.js';
import { alarmKinds } from '../store/maintenance.js';
import { lastBackupTime, readUpkeepReports } from '../store/upkeep-reports.js';
import { quorateVersions } from '../store/versions.js';
import { isAdopted } from '../workspace/adoption.js';
import { issuedFolder, kitsFolder } from '../workspace/layout.js';
import { readMemberPid } from '../workspace/pid-files.js';
import { trustBundlePath } from '../workspace/rotation-stage.js';
import type { Workspace } from '../workspace/workspace.js';
import { compareMemberViews } from './health/agreement.js';
import { compareMemberLists } from './members/unplanned.js';
import { certificatePaths, type HostInstallation } from './on-host/installation.js';

export interface MemberReport {
  readonly name: string;
  readonly endpoint: string;
  /** The process id, for a member that `up` started on this machine. */
  readonly pid: number | undefined;
  readonly state: 'leader' | 'follower' | 'learner' | 'no leader' | 'unreachable';
  /** What is wrong with it. */
  readonly reason?: string;
  /** How its process exited, for a local member. */
  readonly ended?: StopReason;
  /** The command that fixes it, if known. */
  readonly next?: string;
  readonly id?: string;
  readonly clusterId?: string;
  /** Absent if unknown. */
  readonly authEnabled?: boolean;
  /** Absent if it has no leader. */
  readonly leaderId?: string;
  readonly version?: string;
  /** Set for members of the included store, whose `version` is the etcd API version. */
  readonly quorateVersion?: string;
  /** The version that `quorate deploy` last saw on its host. */
  readonly release?: string;
  readonly term?: number;
  readonly index?: number;
  readonly appliedIndex?: number;
  /** The size of the database file, in bytes. */
  readonly dbSize?: number;
  readonly revision?: number;
  readonly isDiverged?: true;
  /** Absent if there are none. */
  readonly alarms?: readonly RaisedAlarm['kind'][];
}

export interface CertificateReport extends Partial<Pick<InventoryEntry, 'kind' | 'standing' | 'renewedBy'>> {
  readonly name: string;
  /** A file in DIR, or the endpoint or host that uses it. */
  readonly path: string;
  /** Whole days, negative when it has expired; undefined when it can't be read. */
  readonly daysLeft: number | undefined;
  /** ISO 8601; absent when it can't be read. */
  readonly notBefore?: string;
  readonly notAfter?: string;
  /** What else is wrong with it. */
  readonly reason?: string;
  /** How to renew one that is due. */
  readonly next?: string;
}

/** Whether it is due for renewal or has expired. */
export const isRenewalDue = ({ kind = 'file', standing, notBefore, notAfter }: CertificateReport, now: Date): boolean =>
  notBefore !== undefined &&
  notAfter !== undefined &&
  (standing === 'due' || now >= dueTime(kind, parseValidity({ notBefore, notAfter })));

export interface StatusReport {
  readonly cluster: string;
  readonly engine: EngineName;
  readonly healthy: boolean;
  readonly members: readonly MemberReport[];
  readonly certificates: readonly CertificateReport[];
  /** The names of members that the plan lacks; absent if there are none. */
  readonly unplannedMembers?: readonly string[];
  /** The members of the plan that the cluster lacks; absent if there are none. */
  readonly absentMembers?: readonly string[];
  /** With `upkeep.onHosts`. */
  readonly hostUpkeep?: {
    readonly lastBackup?: string;
    readonly failures: readonly { readonly member: string; readonly error: string }[];
    /** The failures as text. */
    readonly errors: readonly string[];
  };
}

function stateOf(status: MemberStatus): MemberReport['state'] {
  if (status.learner) return 'learner';
  if (status.leader === 0n) return 'no leader';
  return status.leader === status.header.memberId ? 'leader' : 'follower';
}

async function reportMember(
  client: EtcdClient,
  member: Pick<MemberReport, 'name' | 'endpoint' | 'pid'>,
): Promise<MemberReport> {
  const { pid, endpoint } = member;
  try {
    const status = await client.status(endpoint, { timeoutMs: 3000 });
    const { version, term, index, appliedIndex, dbSize, header } = status;
    const { memberId, revision } = header;
    const figures = { id: formatHexId(memberId), version, term, index, appliedIndex, dbSize, revision };
    const alarms = alarmKinds([{ status }]);
    return {
      name: member.name,
      endpoint,
      pid,
      state: stateOf(status),
      ...figures,
      clusterId: formatHexId(header.clusterId),
      ...(status.leader !== 0n && { leaderId: formatHexId(status.leader) }),
      ...(alarms.length > 0 && { alarms }),
    };
  } catch (error) {
    const what = error instanceof Error ? error.message : String(error);
    const waits = pid !== undefined && what.endsWith('connection refused');
    const reason = waits ? 'running, but not serving: a majority of the members must be up' : what;
    return { name: member.name, endpoint, pid, state: 'unreachable', reason };
  }
}

/** The names in the JSON output. */
function reportName({ kind, name, where }: InventoryEntry): string {
  if (kind === 'ca' || kind === 'portal-ca') return name.replace(/(cluster )?CA$/, 'authority');
  if (kind === 'file' && where.startsWith(kitsFolder)) return `user ${name}`;
  return name.replace(/^members\/.*\/(?=portal\/)/, '').replaceAll('/', ' ');
}

function reportEntry(entry: InventoryEntry, now: Date, reason = entry.reason): CertificateReport {
  const { kind, standing, renewedBy, certificate, next } = entry;
  return {
    name: reportName(entry),
    path: entry.where,
    daysLeft: certificate && daysLeft(certificate, now),
    ...(certificate && {
      notBefore: certificate.notBefore.toISOString(),
      notAfter: certificate.notAfter.toISOString(),
    }),
    ...(reason !== undefined && { reason }),
    ...(needsRenewal(entry) && { next }),
    kind,
    standing,
    renewedBy,
  };
}

/** Finds faults besides expiry in a file of the plan. The CA may be kept elsewhere: its absence is no fault of the certificate. */
async function faultOf(
  { where, keyPath, reason }: InventoryEntry,
  dir: string,
  ca: string,
  now: Date,
): Promise<string | undefined> {
  if (reason !== undefined || keyPath === undefined || where.startsWith(issuedFolder(''))) return reason;
  const findings = await inspectKeyPair({ certificate: join(dir, where), key: join(dir, keyPath), ca, now }).catch(
    unobserved,
  );
  if ('reason' in findings) return findings.reason;
  return findings.find(
    ({ code, severity }) => severity === 'error' && code !== 'expired' && !code.startsWith('authority'),
  )?.message;
}

/** Omits the devices that renew on time, of which there may be thousands. */
async function reportInventory(
  inventory: readonly InventoryEntry[],
  dir: string,
  now: Date,
): Promise<readonly CertificateReport[]> {
  const ca = await trustBundlePath(dir);
  return mapConcurrent(
    inventory.filter((each) => each.kind !== 'device' || each.standing === 'unknown' || needsRenewal(each)),
    async (each) => reportEntry(each, now, await faultOf(each, dir, ca, now)),
  );
}

const observeHostFiles = (installation: HostInstallation): Promise<Observation[]> =>
  mapConcurrent(Object.entries(certificatePaths(installation)), async ([name, where]) => ({
    ...(await readCertificate(where).then((certificate) => ({ certificate }), unobserved)),
    kind: 'file',
    name,
    where,
    renewedBy: 'upkeep',
    next: 'on the machine with DIR: quorate upkeep',
  }));

const observeEndpoints = (members: readonly MemberReport[], signal: AbortSignal): Promise<Observation[]> =>
  mapConcurrent(
    members.filter(({ endpoint }) => endpoint.startsWith('https:')),
    async ({ name, endpoint }) => ({
      ...(await fetchServed({ endpoint: endpointOfUrl(endpoint), signal, timeoutMs: responseTimeoutMs })),
      kind: 'served',
      name: `${name}/server`,
      renewedBy: 'other-tool',
      next: 'renew it with the tool that issued it',
    }),
  );

/** Explains members that are not healthy by their data, logs and pid files. */
async function withFaults(plan: Plan, dir: string, members: readonly MemberReport[]): Promise<MemberReport[]> {
  const runtime = runtimeFor(plan);
  const stopped = await runtime.driver.stoppedMembers(dir);
  const ill = plan.members.filter(({ name }) => members.some((each) => each.name === name && !isWell(each)));
  const faults = new Map((await runtime.driver.diagnose(dir, ill)).map((fault) => [fault.name, fault]));
  const explained = members.map(async (member): Promise<MemberReport> => {
    const fault = faults.get(member.name);
    if (fault !== undefined) return { ...member, reason: fault.why, next: fault.next };
    if (member.state !== 'unreachable' || !stopped.includes(member.name)) return member;
    return { ...member, ...(await runtime.driver.stopReason?.(dir, member.name)), next: upCommandLine() };
  });
  return Promise.all(explained);
}

const isWell = ({ state }: MemberReport): boolean => state !== 'unreachable' && state !== 'no leader';

export const isServing = ({ state }: MemberReport): boolean => state === 'leader' || state === 'follower';

/** Whether all members respond, have a leader and agree with each other, without an alarm. */
export const areOperational = (members: readonly MemberReport[]): boolean =>
  members.every((member) => isWell(member) && member.alarms === undefined && member.isDiverged !== true);

/** Whether members have different leaders. Asks them again, since the responses may straddle an election. */
async function isSplit(client: EtcdClient, members: readonly MemberReport[]): Promise<boolean> {
  const led = members.filter(({ leaderId }) => leaderId !== undefined);
  if (new Set(led.map(({ leaderId }) => leaderId)).size < 2) return false;
  const again = await Promise.all(led.map((member) => reportMember(client, member)));
  return again.every(({ leaderId }, index) => leaderId === led[index]?.leaderId);
}

/** Marks members that have different cluster IDs or leaders, or different revisions after applying the same entries. */
async function withDivergence(client: EtcdClient, members: readonly MemberReport[]): Promise<readonly MemberReport[]> {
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
async function withViews(workspace: Workspace, members: readonly MemberReport[]): Promise<readonly MemberReport[]> {
  const views = await compareMemberViews(
    workspace,
    members.filter(isServing).map(({ name }) => name),
  );
  return members.map((member) => {
    const { authEnabled, disagreement } = views.get(member.name) ?? {};
    return {
      ...member,
      ...(authEnabled !== undefined && { authEnabled }),
      ...(disagreement !== undefined && { isDiverged: true, reason: member.reason ?? disagreement }),
    };
  });
}

/**
 * Auth is planned once the store has its users: until then, playbooks wait for a healthy cluster to run `bootstrap`.
 * In an adopted cluster, the administrator decides when to enable it.
 */
async function hasPlannedAuth(
  client: EtcdClient,
  members: readonly MemberReport[],
  { dir, signal }: Workspace,
): Promise<boolean> {
  if (members.every(({ authEnabled }) => authEnabled !== false) || (await isAdopted(dir))) return true;
  const [users] = await successfulResults([client.auth.userList({ signal, timeoutMs: responseTimeoutMs })], signal);
  return users?.length === 0;
}

/**
 * Queries every member. Healthy: all have a leader, one cluster ID, one member list and the planned auth state, and
 * there is no alarm.
 * @param inventory collected meanwhile, so that an unreachable host costs only one timeout
 */
export async function collectClusterStatus(
  workspace: Workspace,
  inventory: Promise<readonly InventoryEntry[]>,
): Promise<StatusReport> {
  const { plan, dir, now, signal } = workspace;
  return withRootClient(plan, dir, async (client) => {
    const [answered, versions, { unplanned, absent }] = await Promise.all([
      Promise.all(
        plan.members.map(async (member) =>
          reportMember(client, {
            name: member.name,
            endpoint: clientUrl(member),
            pid: await readMemberPid(dir, member.name),
          }),
        ),
      ),
      quorateVersions(plan, dir, signal),
      compareMemberLists(client, plan, signal),
    ]);
    const late = plan.members.filter(
      ({ name }) =>
        engineFor(plan).reportsQuorateVersion &&
        !versions.has(name) &&
        answered.some((each) => each.name === name && each.version !== undefined),
    );
    // Otherwise a member that was slow once would be shown with the version of its API.
    const lateVersions = await quorateVersions({ ...plan, members: late }, dir, signal);
    const releases = await runtimeFor(plan).driver.releases?.(dir);
    const entries = await inventory;
    const compared = await withViews(workspace, await withDivergence(client, answered));
    const members = (await withFaults(plan, dir, compared)).map((member) => {
      const release = releases?.get(member.name);
      const quorateVersion = versions.get(member.name) ?? lateVersions.get(member.name);
      return {
        ...member,
        ...(quorateVersion !== undefined && { quorateVersion }),
        ...(release !== undefined && { release }),
      };
    });
    const healthy = areOperational(members) && (await hasPlannedAuth(client, members, workspace));
    const hostUpkeep = hasHostUpkeep(plan) ? await hostUpkeepIn(client, plan.cluster.name, members, signal) : undefined;
    const certificates = await reportInventory(entries, dir, now());
    return {
      cluster: plan.cluster.name,
      engine: plan.cluster.engine,
      healthy,
      members,
      certificates,
      ...(unplanned.length > 0 && { unplannedMembers: unplanned.map(({ name }) => name) }),
      ...(absent.length > 0 && { absentMembers: absent }),
      ...(hostUpkeep && { hostUpkeep }),
    };
  });
}

/** Without a plan. @param installation the member on this machine, if it is of that cluster */
export async function collectEndpointStatus(
  client: EtcdClient,
  installation: HostInstallation | undefined,
  now: Date,
  signal: AbortSignal,
): Promise<StatusReport> {
  const [listed, answered] = await Promise.all([
    client.memberList({ signal, timeoutMs: responseTimeoutMs }).catch(() => []),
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
  const hostUpkeep = installation?.upkeep && (await hostUpkeepIn(client, installation.cluster, members, signal));
  return {
    cluster: installation?.cluster ?? 'the cluster',
    engine: installation?.engine ?? 'etcd',
    healthy: areOperational(members),
    members,
    certificates,
    ...(hostUpkeep && { hostUpkeep }),
  };
}

/** Undefined if no member answers. */
async function hostUpkeepIn(
  client: EtcdClient,
  cluster: string,
  members: readonly MemberReport[],
  signal: AbortSignal,
): Promise<StatusReport['hostUpkeep']> {
  const reports = await readUpkeepReports(client, cluster, signal).catch(() => undefined);
  if (reports === undefined) return undefined;
  const time = lastBackupTime(reports);
  const current = reports.filter(({ member }) => members.some(({ name }) => name === member));
  const failures = current.flatMap(({ member, errors }) => errors.map((error) => ({ member, error })));
  return {
    ...(time !== undefined && { lastBackup: new Date(time).toISOString() }),
    failures,
    errors: failures.map(({ member, error }) => `${member}: ${error}`),
  };
}

export function formatDaysLeft({ daysLeft, kind = 'file' }: CertificateReport): string {
  if (daysLeft === undefined) return kind === 'file' || kind === 'ca' ? 'unreadable' : 'unknown';
  if (daysLeft === -1) return 'expired today';
  return daysLeft < 0 ? `expired ${-daysLeft} days ago` : `${daysLeft} days left`;
}
