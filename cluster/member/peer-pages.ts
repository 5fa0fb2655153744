import { once } from 'node:events';
import { get, type IncomingMessage, type RequestListener } from 'node:http';
import { connect as connectPlain, type Socket } from 'node:net';
import { parseAddress } from '../address.ts';
import { etcdVersions } from '../api/version.ts';
import { ClusterError, messageOf } from '../errors.ts';
import { type ClusterId, clusterId, formatHexId, type MemberId, memberId, parseHexId } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import type { RaftStatus } from '../raft/types.ts';
import type { TlsMaterial } from '../tls/material.ts';

// HTTP/1.1 endpoints for other members, on the peer port, which requires a member certificate.

const membersPath = '/members';
/** This path returns etcd's versions. Quorate's own version is reported only on the client port. */
const versionPath = '/version';
const learnerPath = (id: MemberId): string => `/members/${formatHexId(id)}/ready`;
const learnerPattern = /^\/members\/([0-9a-f]{1,16})\/ready$/;

export interface PeerHttpState {
  readonly clusterId: ClusterId;
  members(): readonly Member[];
  learner(id: MemberId): LearnerReadiness;
}

/** The member list, which joining members read. Ids are strings, because JSON numbers would lose their last digits. */
const membersJson = (clusterId: ClusterId, members: readonly Member[]) => ({
  clusterId: formatHexId(clusterId),
  members: members.map((member) => ({ ...member, id: formatHexId(member.id) })),
});

/** Until `pages` returns a value, the member is starting, and all endpoints except /version return 503. */
export const peerHandler =
  (pages: () => PeerHttpState | undefined): RequestListener =>
  ({ method, url }, response) => {
    const answer = (status: number, body: unknown, headers: Readonly<Record<string, string>> = {}) =>
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(`${JSON.stringify(body)}\n`);
    if (method !== 'GET') return answer(405, { error: 'use GET' }, { allow: 'GET' });
    if (url === versionPath) return answer(200, etcdVersions);
    const now = pages();
    if (now === undefined) return answer(503, { error: 'this member is still starting' });
    const learner = learnerPattern.exec(url ?? '')?.[1];
    if (url === membersPath) return answer(200, membersJson(now.clusterId, now.members()));
    if (learner !== undefined) return answer(200, { learner: now.learner(memberId(BigInt(`0x${learner}`))) });
    return answer(404, { error: `${url} does not exist` });
  };

export type LearnerReadiness = 'ready' | 'behind' | 'unknown' | 'not-leader';

/** The fraction of the leader's log that a learner needs for promotion, as in etcd. */
const readyShare = 0.9;

/** Whether the learner `id` may be promoted, according to member `self`; only the leader can tell. */
export function learnerReadiness(
  { role, progress, lastIndex }: Pick<RaftStatus, 'role' | 'progress' | 'lastIndex'>,
  id: MemberId,
  self: MemberId,
): LearnerReadiness {
  if (role !== 'leader') return 'not-leader';
  const match = progress.get(id)?.match;
  if (match === undefined) return id === self ? 'ready' : 'unknown';
  return match >= readyShare * lastIndex ? 'ready' : 'behind';
}

const timeoutMs = 5000;
const maxBytes = 4 << 20;

/**
 * Sends a GET request to a member's peer URL.
 * @throws {@link ClusterError} `connection-failed` with the reason
 */
async function ask(url: string, path: string, material: TlsMaterial | undefined): Promise<unknown> {
  try {
    return JSON.parse(await text(new URL(path, url), material));
  } catch (cause) {
    const reason = messageOf(cause);
    throw new ClusterError('connection-failed', `no usable answer from ${url}: ${reason}`, { url, cause });
  }
}

async function text(url: URL, material: TlsMaterial | undefined): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs);
  const { pathname: path, host } = url;
  const request = get({ path, headers: { host }, signal, createConnection: () => connection(url, material) });
  // An error after the response has begun also ends the response, where it is handled.
  request.on('error', () => {});
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  let body = '';
  for await (const part of response.setEncoding('utf8')) {
    body += part;
    if (body.length > maxBytes) throw new Error(`the answer exceeds ${maxBytes} bytes`);
  }
  if (response.statusCode !== 200) throw new Error(`HTTP status ${response.statusCode}`);
  return body;
}

/** As in etcd, any server with a certificate of the members' CA for this host is trusted to report the members. */
function connection({ href }: URL, material: TlsMaterial | undefined): Socket {
  const address = parseAddress(new URL(href).origin);
  if (address.secure && material !== undefined) return material.connect(address);
  return connectPlain({ host: address.host, port: address.port });
}

export interface KnownCluster {
  readonly clusterId: ClusterId;
  readonly members: readonly Member[];
}

/** @throws {@link ClusterError} `connection-failed` */
export async function fetchMembers(url: string, material: TlsMaterial | undefined): Promise<KnownCluster> {
  const answer = await ask(url, membersPath, material);
  const cluster = parsed(answer);
  if (cluster !== undefined && cluster.members.length > 0) return cluster;
  throw new ClusterError('connection-failed', `${url} did not return a member list`, { url });
}

/** The member list from the first known member that answers and belongs to the cluster; [] when none does. */
export async function fetchMembersFromAnyPeer(
  known: readonly Member[],
  clusterId: ClusterId | 'any',
  material: TlsMaterial | undefined,
): Promise<readonly Member[]> {
  for (const url of known.flatMap(({ peerUrls }) => peerUrls)) {
    const cluster = await fetchMembers(url, material).catch(() => undefined);
    if (cluster !== undefined && (clusterId === 'any' || cluster.clusterId === clusterId)) return cluster.members;
  }
  return [];
}

/** Finds the member that reports itself as leader of this cluster. */
export async function fetchLeader(
  members: readonly Member[],
  clusterId: ClusterId,
  material: TlsMaterial | undefined,
): Promise<Member | undefined> {
  const asked = members.flatMap((member) =>
    member.peerUrls.map(async (url) => {
      // Only a leader knows the members' progress, so any answer but `not-leader` identifies it.
      const [cluster, said] = await Promise.all([
        fetchMembers(url, material),
        fetchLearnerReadiness(url, member.id, material),
      ]);
      return cluster.clusterId === clusterId && said !== 'not-leader' ? member : Promise.reject(new Error('no leader'));
    }),
  );
  return Promise.any(asked).catch(() => undefined);
}

/** @throws {@link ClusterError} `connection-failed` */
export async function fetchLearnerReadiness(
  url: string,
  id: MemberId,
  material: TlsMaterial | undefined,
): Promise<LearnerReadiness> {
  const answer = (await ask(url, learnerPath(id), material)) as { learner?: unknown } | null;
  const known: readonly unknown[] = ['ready', 'behind', 'unknown', 'not-leader'] satisfies LearnerReadiness[];
  const said = answer?.learner;
  if (known.includes(said)) return said as LearnerReadiness;
  throw new ClusterError('connection-failed', `${url} did not return the state of the learner`, { url });
}

function parsed(answer: unknown): KnownCluster | undefined {
  if (!isObject(answer) || !Array.isArray(answer.members)) return undefined;
  const id = parseHexId(answer.clusterId);
  const members = answer.members.map(memberOf).filter((member) => member !== undefined);
  if (id === undefined || members.length !== answer.members.length) return undefined;
  return { clusterId: clusterId(id), members };
}

function memberOf(row: unknown): Member | undefined {
  if (!isObject(row)) return undefined;
  const { name, peerUrls, clientUrls, isLearner } = row;
  const id = parseHexId(row.id);
  if (id === undefined || typeof name !== 'string' || typeof isLearner !== 'boolean') return undefined;
  if (!areTexts(peerUrls) || !areTexts(clientUrls)) return undefined;
  return { id: memberId(id), name, peerUrls, clientUrls, isLearner };
}

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;
const areTexts = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((one) => typeof one === 'string');
