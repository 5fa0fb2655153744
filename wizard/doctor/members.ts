import { ClusterError, type EtcdClient, formatHexId, hasServerResponded, type MemberInfo } from '#cluster';
import { quoteShellPrintable } from '#templates';
import { alarmKinds } from '../members/client/maintenance.ts';
import {
  type EndpointStatus,
  type FailedRequest,
  hasResponded,
  requestList,
  requestStatus,
  respondingMembers,
  surveyTimeoutMs,
} from '../members/client/survey.ts';
import { hostOfUrl, isLoopback, isUnspecified } from '../plan/address.ts';
import type { Plan } from '../plan/plan.ts';
import { quorumSize } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { command } from '../util/errors/hints.ts';
import { isAuthError, storeErrorHint } from '../util/errors/store-hints.ts';
import { quoteValue } from '../util/format.ts';
import { availabilityFindings } from './availability.ts';
import {
  type DoctorFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  doctorWarningFinding,
} from './finding.ts';

// Checks the status of members and the member list.

const hashTimeoutMs = 3_000;
/** etcd's default election timeout. */
const slowMs = 1_000;
const maxLag = 5_000;
const maxOthers = 16;

export type MemberStatusResponse = EndpointStatus & { readonly tookMs: number };

/**
 * Requests the status at each endpoint, and measures how long it takes. A slow request is repeated, because the first
 * also waits for its connection, and for the other checks in this process.
 */
export async function measureStatuses(
  client: EtcdClient,
  signal: AbortSignal,
): Promise<{ readonly responses: readonly MemberStatusResponse[]; readonly failures: readonly FailedRequest[] }> {
  const measure = async (endpoint: string, timeoutMs: number): Promise<MemberStatusResponse | FailedRequest> => {
    const began = performance.now();
    const response = await requestStatus(client, endpoint, { signal, timeoutMs });
    return hasResponded(response) ? { ...response, tookMs: performance.now() - began } : response;
  };
  const results = await mapConcurrent(client.endpoints, async (endpoint) => {
    const first = await measure(endpoint, surveyTimeoutMs);
    if (!hasResponded(first) || first.tookMs <= slowMs) return first;
    const second = await measure(endpoint, slowMs);
    return hasResponded(second) ? { ...first, tookMs: second.tookMs } : first;
  });
  return { responses: results.filter(hasResponded), failures: results.filter((each) => 'error' in each) };
}

/** A rejected request proves that the member is reachable: since etcd 3.5 the status needs a user, or the role root. */
export function statusFailureFinding({ endpoint, error: cause }: FailedRequest): DoctorFinding {
  if (isAuthError(cause)) return doctorWarningFinding('not-let-in', endpoint, reasonOf(cause), storeErrorHint(cause));
  if (!hasServerResponded(cause)) return doctorErrorFinding('unreachable', endpoint, reasonOf(cause));
  if (cause.code === 'connection-failed') {
    const hint = cause.hint ?? "check --cacert, --cert and --key; the reason is in the member's log";
    return doctorErrorFinding('handshake-failed', endpoint, String(cause.details.reason), hint);
  }
  return doctorErrorFinding('request-failed', endpoint, reasonOf(cause), storeErrorHint(cause));
}

/** Names the members of the cluster that `otherEndpoints` left out. */
export function uncontactedMemberFindings(
  members: readonly MemberInfo[],
  seen: readonly MemberStatusResponse[],
  endpoints: readonly string[],
): DoctorFinding[] {
  const responding = new Set(seen.map(({ status }) => status.header.memberId));
  const hint = 'add its address to --endpoints';
  return members
    .filter(
      ({ id, name, clientUrls }) =>
        name !== '' && !responding.has(id) && !clientUrls.some((url) => endpoints.includes(url)),
    )
    .map(({ name }) =>
      doctorSkippedFinding(name, 'certificate, status and data', 'not reached at an advertised URL', hint),
    );
}

/**
 * The advertised URLs of members that the client's endpoints don't include; none if the member list is not available.
 */
export async function otherEndpoints(
  client: Pick<EtcdClient, 'endpoints' | 'status' | 'memberList'>,
  signal: AbortSignal,
): Promise<string[]> {
  const [members = [], responses] = await Promise.all([
    requestList(client, 'linearizable', { signal }),
    respondingMembers(client, signal),
  ]);
  const named = new Set(responses.map(({ status }) => status.header.memberId));
  const isHere = client.endpoints.every((endpoint) => isLoopback(hostOf(endpoint)));
  // A client that uses TLS must not send its credentials to http:// URLs.
  const isPlain = client.endpoints.some((endpoint) => endpoint.startsWith('http:'));
  const isUsable = (url: string): boolean =>
    isValid(url) && (isPlain || url.startsWith('https:')) && (isHere || !isLoopback(hostOf(url)));
  const found = members.flatMap(({ id, clientUrls }) => {
    const url = clientUrls.find(isUsable);
    return url === undefined || named.has(id) || client.endpoints.includes(url) ? [] : [url];
  });
  return [...new Set(found)].slice(0, maxOthers);
}

/** Checks the form of an advertised URL, which may be any text. */
const isValid = (url: string): boolean =>
  /^https?:\/\/[\w.[\]:-]+:\d+$/.test(url) && URL.canParse(url) && !isUnspecified(hostOf(url));

const reasonOf = (cause: unknown): string => quoteValue(cause instanceof Error ? cause.message : String(cause), 300);

export const statusFindings = (seen: readonly MemberStatusResponse[]): DoctorFinding[] => [
  ...seen.flatMap(({ endpoint, status: { index, appliedIndex }, tookMs }) => [
    ...(index - appliedIndex > maxLag
      ? [doctorWarningFinding('apply-lags', endpoint, `${index - appliedIndex} log entries are not applied yet`)]
      : []),
    ...(tookMs > slowMs
      ? [doctorWarningFinding('slow-answers', endpoint, `the status request took ${Math.round(tookMs)} ms`)]
      : []),
  ]),
  ...seen.flatMap(unknownAlarmFindings),
  ...versionFindings(seen),
];

/** Alarms of a kind that Quorate does not know. */
const unknownAlarmFindings = ({ endpoint, status: { errors, alarms } }: MemberStatusResponse): DoctorFinding[] =>
  errors
    .filter((text) => /alarm/i.test(text) && !alarms.some(({ kind }) => text.includes(kind)))
    .map((text) => doctorErrorFinding('alarm-raised', endpoint, text.slice(0, 200), 'etcdctl alarm list'));

/** With a plan, `findProblems` reports these, as it does for `status`. */
export const endpointFindings = (seen: readonly MemberStatusResponse[]): DoctorFinding[] => [
  ...availabilityFindings(
    seen.map((each) => ({ where: each.endpoint, lacksLeader: each.status.leader === 0n, alarms: alarmKinds([each]) })),
  ),
  ...separateClusterFindings(seen),
];

/** Members that respond with different cluster IDs. */
export function separateClusterFindings(seen: readonly MemberStatusResponse[]): DoctorFinding[] {
  const ids = [...new Set(seen.map(({ status }) => status.header.clusterId))];
  if (ids.length < 2) return [];
  const parts = ids.map((id) => {
    const endpoints = seen.filter(({ status }) => status.header.clusterId === id).map(({ endpoint }) => endpoint);
    return `${formatHexId(id)} at ${endpoints.join(', ')}`;
  });
  const hint =
    'a cluster keeps connecting to a member that was wiped or reused: remove it there, with etcdctl member list and etcdctl member remove ID';
  return [doctorErrorFinding('members-diverged', 'the cluster', `different cluster IDs: ${parts.join('; ')}`, hint)];
}

/** The form of etcd's version numbers. */
const versionPattern = /^\d{1,3}\.\d{1,3}\.\d{1,3}(-[\w.]{1,32})?$/;

function versionFindings(seen: readonly MemberStatusResponse[]): DoctorFinding[] {
  const strange = seen
    .filter(({ status }) => !versionPattern.test(status.version))
    .map(({ endpoint, status }) =>
      doctorWarningFinding('version-strange', endpoint, `reports the version ${quoteValue(status.version, 40)}`),
    );
  const versions = [...new Set(seen.map(({ status }) => status.version))].sort();
  if (versions.length < 2 || strange.length > 0) return strange;
  return [
    doctorWarningFinding('versions-differ', 'the cluster', `members run different versions: ${versions.join(', ')}`),
  ];
}

/**
 * @param plan - undefined for a cluster without one
 * @param asked - number of endpoints; a plan names those of all members
 * @param rejecting - number of endpoints that responded with an error, whose members may vote all the same
 */
export function membershipFindings(
  members: readonly MemberInfo[],
  seen: readonly MemberStatusResponse[],
  plan: Plan | undefined,
  usesTls: boolean,
  asked = seen.length,
  rejecting = 0,
): DoctorFinding[] {
  const voters = members.filter(({ learner }) => !learner);
  const answering = new Set(seen.map(({ status }) => status.header.memberId));
  const responding = voters.filter(({ id }) => answering.has(id)).length + rejecting;
  const needed = quorumSize(voters.length);
  const found: DoctorFinding[] = [];
  const lacksVoters = responding < needed && seen.length > 0 && (plan !== undefined || seen.length < asked);
  const lacksLeader = seen.length > 0 && seen.every(({ status }) => status.leader === 0n);
  const hasQuorum = !lacksVoters && !lacksLeader;
  if (lacksVoters)
    found.push(
      doctorErrorFinding(
        'no-quorum',
        'the cluster',
        `only ${responding} of ${voters.length} voters respond, ${needed} are needed`,
      ),
    );
  if (voters.length % 2 === 0)
    found.push(doctorWarningFinding('even-voters', 'the cluster', `has ${voters.length} voters`));
  for (const member of members) {
    const name = member.name || member.peerUrls.join(', ');
    if (member.name === '')
      found.push(
        doctorWarningFinding(
          member.learner ? 'learner-unstarted' : 'member-unstarted',
          name,
          'added, but never started',
          unstartedHint(member, members, plan, hasQuorum),
        ),
      );
    else if (member.learner)
      found.push(
        doctorInfoFinding(
          'is-learner',
          name,
          'is a learner',
          `etcdctl member promote ${formatHexId(member.id)}, once it is up to date`,
        ),
      );
    found.push(...urlFindings(name, member, members, usesTls));
  }

  if (hasQuorum) return found;
  const hint = noQuorumHint(plan);
  return found.map((each) => (fixedByMembershipChange.includes(each.code) ? { ...each, hint } : each));
}

function noQuorumHint(plan: Plan | undefined): string {
  const otherwise = plan === undefined ? '' : `, or run ${command('recover')}`;
  return `membership changes need a quorum: start the missing members${otherwise}`;
}

function unstartedHint(
  member: MemberInfo,
  members: readonly MemberInfo[],
  plan: Plan | undefined,
  hasQuorum: boolean,
): string {
  const remove = `remove it with etcdctl member remove ${formatHexId(member.id)}`;
  if (plan !== undefined) return hasQuorum ? `start it, or ${remove}` : noQuorumHint(plan);
  // etcd compares only the URLs, so any name does for another member that has not started.
  const entries = members.flatMap((each) => {
    const name = each === member ? 'NAME' : each.name || formatHexId(each.id);
    return each.peerUrls.map((url) => `${name}=${url}`);
  });
  const steps = [
    `start it with --initial-cluster-state=existing and exactly --initial-cluster=${quoteShellPrintable(entries.join(','))}`,
  ];
  if (member.peerUrls.some((url) => url.startsWith('https:')))
    steps.push(
      'if the others log "rejected connection", its peer certificate needs the source address in that line, which NAT changes',
    );
  const [survivor, ...others] = members.filter(({ name }) => name !== '');
  if (hasQuorum) steps.push(`or ${remove}`);
  // With more members, this would drop some that have data.
  else if (survivor !== undefined && others.length === 0)
    steps.push(`or undo the addition: start ${survivor.name} once with --force-new-cluster`);
  return steps.join('; ');
}

const fixedByMembershipChange: readonly DoctorFinding['code'][] = ['even-voters', 'is-learner'];

function urlFindings(name: string, member: MemberInfo, all: readonly MemberInfo[], usesTls: boolean): DoctorFinding[] {
  // Members on one machine reach each other at loopback addresses, whatever their clients use.
  const clientHosts = all.map(({ clientUrls }) => clientUrls.map(hostOf).sort().join());
  const isOneMachine =
    new Set(clientHosts).size === 1 && all.every((each) => each.peerUrls.map(hostOf).every(isLoopback));
  // Nothing connects to the default peer URL of a single member.
  const peerUrls = member.peerUrls.filter((url) => all.length > 1 || !isLoopback(hostOf(url)));
  const urls = [...member.clientUrls, ...peerUrls];
  const plain = usesTls ? urls.filter((url) => url.startsWith('http:')) : [];
  const isHere = (url: string): boolean => isLoopback(hostOf(url));
  // Members may advertise loopback addresses if all of them do: then they run on one machine.
  const allHere = all.every(({ clientUrls, peerUrls }) => [...clientUrls, ...peerUrls].every(isHere));
  const dead = (isOneMachine ? member.clientUrls : urls).filter(
    (url) => isUnspecified(hostOf(url)) || (!allHere && isHere(url)),
  );
  return [
    ...plain.map((url) => doctorErrorFinding('plain-url', name, `advertises ${url}`)),
    ...dead.map((url) => doctorErrorFinding('dead-address', name, `advertises ${url}`)),
  ];
}

/** Compares hashes at the highest revision that all members have, among those with the same compact revision. */
export async function hashFindings(
  client: EtcdClient,
  seen: readonly MemberStatusResponse[],
  signal: AbortSignal,
): Promise<DoctorFinding[]> {
  const [at, ...more] = seen.map(({ status }) => status.header.revision).sort((a, b) => a - b);
  if (at === undefined || more.length === 0) return [];
  const asked = seen.map(async ({ endpoint }) => ({
    endpoint,
    ...(await client.hashKeys(endpoint, at, { signal, timeoutMs: hashTimeoutMs })),
  }));
  const settled = await Promise.allSettled(asked);
  signal.throwIfAborted();
  const hashes = settled.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
  for (const each of settled)
    if (each.status === 'rejected' && !(each.reason instanceof ClusterError)) throw each.reason;
  const alike = [...new Set(hashes.map(({ compactRevision }) => compactRevision))].map((compacted) =>
    hashes.filter(({ compactRevision }) => compactRevision === compacted),
  );
  const unequal = alike.find((group) => new Set(group.map(({ hash }) => hash)).size > 1);
  const why = (endpoint: string): string =>
    hashes.some((each) => each.endpoint === endpoint)
      ? 'no other member has a hash for the same compaction'
      : 'its hash is not available';
  const compared = new Set(
    alike.filter((group) => group.length > 1).flatMap((group) => group.map(({ endpoint }) => endpoint)),
  );
  const skipped = seen
    .filter(({ endpoint }) => !compared.has(endpoint))
    .map(({ endpoint }) =>
      doctorSkippedFinding(endpoint, 'comparison of its data with the other members', why(endpoint)),
    );
  if (unequal === undefined) return skipped;
  const words = unequal.map(({ endpoint, hash }) => `${endpoint} ${hash.toString(16)}`).join(', ');
  return [
    doctorErrorFinding('hashes-differ', 'the cluster', `different hashes at revision ${at}: ${words}`),
    ...skipped,
  ];
}

const hostOf = (url: string): string => (URL.canParse(url) ? hostOfUrl(new URL(url)) : '');
