import type { Clock } from '../clock.ts';
import type { MemberConfig } from '../config/index.ts';
import type { Disk } from '../disk.ts';
import { ClusterError } from '../errors.ts';
import { Log } from '../log/log.ts';
import { initialClusterId, initialMembers } from '../members/members.ts';
import { formatHexId } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import type { TlsMaterial } from '../tls/material.ts';
import { checkDataDirMember, type DataDir, decodeIdentity, type MemberIdentity } from './data/folder.ts';
import { recoverClusterToken } from './migrations/cluster-token.ts';
import { fetchMembers, type KnownCluster } from './peer-pages.ts';
import { effectiveClusterToken, readRestoreId } from './restore/mark.ts';

interface Origin {
  readonly identity: MemberIdentity;
  /** The initial member list, used until this member has replicated state. */
  readonly members: readonly Member[];
  /** Whether the member joins an existing cluster, and needs that cluster's state. */
  readonly isJoining: boolean;
}

/**
 * The initial cluster according to the flags, and this member's identity in it.
 * @param restored - the restored mark in the member's data, if it was restored from a snapshot
 */
export function deriveInitialIdentity(
  config: MemberConfig,
  restored?: string,
): { readonly identity: MemberIdentity; readonly members: readonly Member[] } {
  const servers = config.initialCluster.map(({ name, urls }) => ({ name, peerUrls: urls.map(({ text }) => text) }));
  const members = initialMembers(servers, effectiveClusterToken(config.initialClusterToken, restored));
  const self = members.find(({ name }) => name === config.name);
  if (self === undefined)
    throw new ClusterError('flag-refused', `--initial-cluster has no member named ${config.name}`);
  const clusterId = initialClusterId(members.map(({ id }) => id));
  const token = config.initialClusterToken;
  return { identity: { clusterId, memberId: self.id, name: self.name, token }, members };
}

/**
 * Determines the member's identity. Existing data takes precedence over the flags, because the cluster may have changed
 * since it was created.
 * @throws {@link ClusterError} `data-dir-refused`, `flag-refused`, `connection-failed`
 */
export async function resolveMemberIdentity(
  config: MemberConfig,
  dir: DataDir,
  disk: Disk,
  material: TlsMaterial | undefined,
  clock: Clock,
  signal: AbortSignal,
): Promise<Origin> {
  const founding = deriveInitialIdentity(config, await readRestoreId(dir.root));
  if (await Log.exists(disk, dir.log)) {
    const configured = { token: config.initialClusterToken, memberIds: founding.members.map(({ id }) => id) };
    const found = await recoverClusterToken(decodeIdentity(await Log.identityIn(disk, dir.log)), configured, dir, disk);
    checkDataDirMember(found, founding.identity, dir.root);
    return { identity: found, members: founding.members, isJoining: false };
  }
  if (config.initialClusterState === 'new') return { ...founding, isJoining: false };
  const { identity, members } = await joinCluster(config, material, clock, signal);
  return { identity: { ...identity, token: config.initialClusterToken }, members, isJoining: true };
}

/** How long a joining member retries, because the members that it asks may not know of it yet. */
const patienceMs = 5000;
const againMs = 250;

/**
 * Finds this member's entry in a running cluster (--initial-cluster-state=existing), by the peer URLs that it was added
 * with.
 * @throws {@link ClusterError} `flag-refused` when the flags do not match the cluster; `connection-failed` when no
 *   member answers
 */
export async function joinCluster(
  config: MemberConfig,
  material: TlsMaterial | undefined,
  clock: Clock,
  signal: AbortSignal,
): Promise<{ readonly identity: MemberIdentity; readonly members: readonly Member[] }> {
  const urls = config.initialCluster
    .filter(({ name }) => name !== config.name)
    .flatMap((member) => member.urls.map(({ text }) => text))
    .sort();
  const deadline = clock.now() + patienceMs;
  for (;;) {
    const { found, failure } = await findMembers(config, urls, material);
    if (found !== undefined) return found;
    if (clock.now() >= deadline) throw failure;
    if (signal.aborted) throw new ClusterError('stopped', 'stopped before the cluster was found');
    await new Promise<void>((resolve) => void clock.after(againMs, resolve));
  }
}

async function findMembers(config: MemberConfig, urls: readonly string[], material: TlsMaterial | undefined) {
  let failure = noAnswer(urls, undefined);
  for (const url of urls) {
    try {
      return { found: identityIn(config, await fetchMembers(url, material)), failure };
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      // Wrong flags are a better explanation than unreachable members.
      if (failure.code !== 'flag-refused') failure = error.code === 'flag-refused' ? error : noAnswer(urls, error);
    }
  }
  return { found: undefined, failure };
}

const noAnswer = (urls: readonly string[], cause: ClusterError | undefined): ClusterError =>
  new ClusterError(
    'connection-failed',
    `cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs${cause ? `: ${cause.message}` : ''}`,
    {
      urls,
      hint: 'at least one other member of --initial-cluster must be running, and reachable at its peer URL with this certificate',
      ...(cause === undefined ? {} : { cause }),
    },
  );

const urlsOf = (urls: readonly string[]): string => [...urls].sort().join();

/**
 * Finds this member in the cluster's list, which provides the ids. As in etcd, the flags must list all members,
 * including this one, with their peer URLs.
 */
function identityIn(config: MemberConfig, { clusterId, members }: KnownCluster) {
  const named = config.initialCluster.map(({ name, urls }) => ({ name, urls: urlsOf(urls.map(({ text }) => text)) }));
  if (named.length !== members.length) throw mismatch(members, 'member count is unequal');
  for (const { id, peerUrls } of members) {
    if (named.some(({ urls }) => urls === urlsOf(peerUrls))) continue;
    throw mismatch(
      members,
      `PeerURLs: no match found for existing member (${formatHexId(id)}, [${peerUrls.join(' ')}])`,
    );
  }
  const own = named.find(({ name }) => name === config.name);
  const self = members.find(({ peerUrls }) => urlsOf(peerUrls) === own?.urls);
  if (self === undefined) throw mismatch(members, `no member has the peer URLs of ${config.name}`);
  if (self.name !== '') throw alreadyStarted(self);
  return { identity: { clusterId, memberId: self.id, name: config.name }, members };
}

const mismatch = (members: readonly Member[], why: string): ClusterError => {
  const known = members.map(({ name, peerUrls }) => `${name || '(not started)'}=${peerUrls.join()}`).join(' ');
  return new ClusterError('flag-refused', `error validating peerURLs {${known}}: ${why}`, {
    hint: '--initial-cluster must list exactly the members shown by `etcdctl member list`, including this one',
  });
};

/** The error for a member that has started before. It may have acknowledged entries that this empty folder lacks. */
const alreadyStarted = ({ id, name }: Member): ClusterError =>
  new ClusterError('flag-refused', `member ${formatHexId(id)} has already been bootstrapped, as ${name}`, {
    id: formatHexId(id),
    name,
    hint: 'start it with its previous --data-dir; if that is lost, remove the member and add it again',
  });
