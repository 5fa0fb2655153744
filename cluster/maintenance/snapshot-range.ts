import { SnapshotReader, type SnapshotReadOptions } from './snapshot-reader.ts';

export interface SnapshotRange {
  readonly revision: number;
  /** The values at that revision, by key. */
  readonly values: ReadonlyMap<string, string>;
  /** Whether the file ends with a SHA-256, which was then verified. */
  readonly hasDigest: boolean;
}

const maxKeys = 1000;

/**
 * Reads up to 1,000 keys with a prefix, as text. Scans the whole file.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`, `cancelled`
 */
export async function readSnapshotRange(
  path: string,
  prefix: string,
  options: SnapshotReadOptions = {},
): Promise<SnapshotRange> {
  using snapshot = SnapshotReader.open(path);
  const { missing } = await snapshot.digest(options);
  const wanted = Buffer.from(prefix);
  const values = new Map<string, string>();
  // The revision is at least the compacted revision, because a compaction can remove the last change if it is a
  // deletion.
  let revision = Math.max(1, snapshot.compaction.compacted ?? 0);
  await snapshot.scanChanges(({ changeId, key, value, tombstone }) => {
    revision = Math.max(revision, changeId.main);
    if (!wanted.equals(key.subarray(0, wanted.length))) return;
    const name = Buffer.from(key).toString();
    if (tombstone) values.delete(name);
    else if (values.has(name) || values.size < maxKeys) values.set(name, Buffer.from(value).toString());
  }, options.signal);
  return { revision, values, hasDigest: !missing };
}
