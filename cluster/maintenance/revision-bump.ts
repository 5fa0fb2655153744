import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, open } from 'node:fs/promises';
import type { Row } from '../bolt/index.js';
import { type Revision, revision } from '../numbers.js';
import { metaKeys } from './buckets.js';
import { encodeRevision } from './key-value.js';
import { writeBuckets } from './maintenance.js';
import { batchRows, SnapshotReader, type SnapshotReadOptions } from './snapshot-reader.js';
import { yieldToEventLoop } from './view.js';

// What `etcdutl snapshot restore --bump-revision --mark-compacted` does, for versions of etcd's tools that lack it.

export interface SnapshotSummary {
  readonly revision: Revision;
  /** Whether the snapshot's history has a key with the given prefix. */
  readonly hasPrefix: boolean;
  /** Whether the file ends with a SHA-256, which was then verified. */
  readonly hasDigest: boolean;
}

/** Reads the whole file. @throws ClusterError snapshot-refused, snapshot-damaged, cancelled */
export async function summarizeSnapshot(
  path: string,
  prefix: string,
  { signal }: SnapshotReadOptions = {},
): Promise<SnapshotSummary> {
  const snapshot = SnapshotReader.open(path);
  try {
    const { missing } = await snapshot.digest(signal === undefined ? {} : { signal });
    const wanted = Buffer.from(prefix);
    let latest = Math.max(1, snapshot.compaction.compacted ?? 0);
    let hasPrefix = false;
    await snapshot.scanChanges(({ changeId, key }) => {
      latest = Math.max(latest, changeId.main);
      hasPrefix ||= wanted.equals(key.subarray(0, wanted.length));
    }, signal);
    return { revision: revision(latest), hasPrefix, hasDigest: !missing };
  } finally {
    snapshot.close();
  }
}

/**
 * Copies a snapshot to the new file `target`, adding an empty-key change at revision `to` and scheduling a compaction
 * there.
 * @param to above the snapshot's revision
 * @throws ClusterError snapshot-refused, snapshot-damaged, cancelled
 */
export async function writeBumpedSnapshot(
  path: string,
  target: string,
  to: number,
  { signal }: SnapshotReadOptions = {},
): Promise<void> {
  const snapshot = SnapshotReader.open(path);
  const mark = encodeRevision({ main: revision(to), sub: 0 }, false);
  async function* rowsOf(bucket: string): AsyncGenerator<readonly Row[]> {
    if (bucket === 'meta') {
      const scheduled = Buffer.from(metaKeys.scheduled);
      const others = [...snapshot.file.rows(bucket)].filter(([key]) => !scheduled.equals(key));
      yield [...others, [scheduled, mark] as const].sort(([a], [b]) => Buffer.compare(a, b));
      return;
    }
    for (const portion of batchRows(snapshot.file.rows(bucket))) {
      yield portion;
      await yieldToEventLoop(signal);
    }
    if (bucket === 'key') yield [[mark, new Uint8Array()]];
  }
  try {
    const buckets = [...new Set([...snapshot.file.buckets, 'key', 'meta'])];
    const file = await open(target, 'wx', 0o600);
    await writeBuckets(
      file,
      buckets.map((name) => ({ name, lots: rowsOf(name) })),
    ).finally(() => file.close());
  } finally {
    snapshot.close();
  }
  const digest = createHash('sha256');
  for await (const chunk of createReadStream(target)) digest.update(chunk);
  await appendFile(target, digest.digest());
}
