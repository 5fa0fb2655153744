import { type ClusterId, clusterId, type MemberId, memberId, parseHexId } from '../numbers.ts';
import { SnapshotReader } from './snapshot-reader.ts';

export interface SnapshotMember {
  /** In hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly learner: boolean;
}

/**
 * The members of the cluster that a snapshot was saved from.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`
 */
export function readSnapshotMembers(path: string): readonly SnapshotMember[] {
  using snapshot = SnapshotReader.open(path);
  return [...snapshot.file.rows('members')].map(([key, value]) => {
    const { name = '', peerURLs = [], clientURLs = [], isLearner = false } = JSON.parse(Buffer.from(value).toString());
    return { id: Buffer.from(key).toString(), name, peerUrls: peerURLs, clientUrls: clientURLs, learner: isLearner };
  });
}

/** The cluster that a restored one continues. */
export interface Predecessor {
  readonly clusterId: ClusterId;
  /** All members that it has had, including removed ones. */
  readonly memberIds: readonly MemberId[];
}

/**
 * @param hexClusterId - from the member's log, because a snapshot lacks it. Without it, the result is undefined.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`
 */
export function readPredecessor(path: string, hexClusterId: string | undefined): Predecessor | undefined {
  const id = parseHexId(hexClusterId);
  if (id === undefined) return undefined;
  using snapshot = SnapshotReader.open(path);
  const rows = [...snapshot.rows('members'), ...snapshot.rows('members_removed')];
  const ids = new Set(rows.flatMap(([key]) => parseHexId(Buffer.from(key).toString()) ?? []));
  return { clusterId: clusterId(id), memberIds: [...ids].map(memberId) };
}
