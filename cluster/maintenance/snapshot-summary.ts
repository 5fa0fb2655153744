import { type Revision, revision } from '../numbers.ts';
import { SnapshotReader, type SnapshotReadOptions } from './snapshot-reader.ts';

export interface SnapshotSummary {
  readonly revision: Revision;
  /** Whether the snapshot's history has a key with the given prefix. */
  readonly hasPrefix: boolean;
  /** Whether the file ends with a SHA-256, which was then verified. */
  readonly hasDigest: boolean;
}

/**
 * Reads the whole file, and summarizes it.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`, `cancelled`
 */
export async function summarizeSnapshot(
  path: string,
  prefix: string,
  { signal }: SnapshotReadOptions = {},
): Promise<SnapshotSummary> {
  using snapshot = SnapshotReader.open(path);
  const { missing } = await snapshot.digest(signal === undefined ? {} : { signal });
  const wanted = Buffer.from(prefix);
  let latest = Math.max(1, snapshot.compaction.compacted ?? 0);
  let hasPrefix = false;
  await snapshot.scanChanges(({ changeId, key }) => {
    latest = Math.max(latest, changeId.main);
    hasPrefix ||= wanted.equals(key.subarray(0, wanted.length));
  }, signal);
  return { revision: revision(latest), hasPrefix, hasDigest: !missing };
}
