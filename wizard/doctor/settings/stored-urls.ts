// After its first start, a member is reached at the peer URLs in the cluster's data, whatever its settings advertise.

import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { readSnapshotMembers, type SnapshotMember } from '#cluster/snapshots';
import { PkiError, readBytes } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { canonicalHost, isIpAddress, isUnspecified } from '../../plan/address.ts';
import { type FlagUrl, parseUrl } from '../../plan/flag-values.ts';
import { quoteValue } from '../../util/format.ts';
import { type DoctorFinding, doctorErrorFinding, doctorSkippedFinding } from '../finding.ts';
import { type ConfiguredMember, listenUrls, urlsOf } from './member.ts';

/** A segment of the log has 64 MB, and one more entry. */
const maxFileBytes = 128 * 1024 * 1024;
const maxSegments = 16;
const maxEntryBytes = 4096;

/** Host names may resolve to any address. */
const serves = (listener: FlagUrl, url: FlagUrl): boolean =>
  listener.scheme === url.scheme &&
  listener.port === url.port &&
  (isUnspecified(listener.host) ||
    ![listener.host, url.host].every(isIpAddress) ||
    canonicalHost(listener.host) === canonicalHost(url.host));

/** The newest first. */
async function filesIn(folder: string, ending: string): Promise<string[]> {
  const names = (await readdir(folder).catch(() => [])).filter((name) => name.endsWith(ending));
  return names
    .sort()
    .reverse()
    .map((name) => join(folder, name));
}

/** The URLs in the first JSON array after the last `marker` in these files. */
async function findUrls(paths: readonly string[], marker: string): Promise<string[]> {
  for (const path of paths) {
    const bytes = await readBytes(path, maxFileBytes);
    const at = bytes.lastIndexOf(marker);
    if (at < 0) continue;
    const [array = ''] = /\[\\?".*?"\]/.exec(bytes.toString('utf8', at, at + maxEntryBytes)) ?? [];
    return array.match(/\w+:\/\/[^"\\]+/g) ?? [];
  }
  return [];
}

/** etcd 3.5 records `member update` in its log and its Raft snapshots, but not always in its database. */
async function updatedUrls(id: string, data: string, wal: string): Promise<string[][]> {
  const segments = (await filesIn(wal, '.wal')).slice(0, maxSegments);
  const snapshots = (await filesIn(join(data, 'member/snap'), '.snap')).slice(0, 1);
  return [
    await findUrls(segments, `{"id":${BigInt(`0x${id}`)},"peerURLs":`),
    await findUrls(snapshots, `"Path":"/0/members/${id}/raftAttributes"`),
  ].filter((urls) => urls.length > 0);
}

/** The database may lack the name of a member that has joined later. */
function findOwnEntry(members: readonly SnapshotMember[], member: ConfiguredMember): SnapshotMember | undefined {
  const addressOf = ({ host, port }: FlagUrl): string => `${host} ${port}`;
  const addresses = urlsOf(member, 'initial-advertise-peer-urls').map(addressOf);
  return (
    members.find(({ peerUrls }) => peerUrls.some((url) => addresses.includes(addressOf(parseUrl('', url))))) ??
    members.find(({ name }) => name === (member.settings.get('name') ?? 'default'))
  );
}

const skip = (data: string, why: string): DoctorFinding[] => [doctorSkippedFinding(data, 'the stored peer URLs', why)];

async function compareUrls(member: ConfiguredMember, data: string, wal: string): Promise<DoctorFinding[]> {
  const members = readSnapshotMembers(join(data, 'member/snap/db'));
  if (members.length < 2) return [];
  const own = findOwnEntry(members, member);
  if (own === undefined) return skip(data, 'no member there has its name or address');
  const advertised = urlsOf(member, 'initial-advertise-peer-urls').map(({ text }) => text);
  const listeners = listenUrls(member, 'peer-');
  // An advertised URL may be that of a proxy.
  const isServed = (url: string): boolean =>
    advertised.includes(url) || listeners.some((listener) => serves(listener, parseUrl('', url)));
  if (own.peerUrls.some(isServed)) return [];
  const updates = await updatedUrls(own.id, data, wal);
  if (updates.flat().some(isServed)) return [];
  const [stored = own.peerUrls] = updates;
  const listened = listeners.map(({ text }) => text).join(',');
  const what = `the other members connect to ${quoteValue(stored.join(','), 200)}, but it listens on ${listened}`;
  const update = `etcdctl member update ${own.id} --peer-urls=${quoteShellIfNeeded(advertised.join(','))}`;
  const hint = `without a quorum, first restore the old --listen-peer-urls of all members; then change one at a time, each after its update: ${update}`;
  return [doctorErrorFinding('peer-url-differs', member.where, what, hint)];
}

export async function storedUrlFindings(member: ConfiguredMember, data: string, wal: string): Promise<DoctorFinding[]> {
  try {
    return await compareUrls(member, data, wal);
  } catch (cause) {
    // A file is damaged, or a running member has changed it meanwhile.
    const isUnreadable = cause instanceof ClusterError || cause instanceof PkiError || cause instanceof SyntaxError;
    if (!isUnreadable) throw cause;
    return skip(data, 'its files could not be read');
  }
}
