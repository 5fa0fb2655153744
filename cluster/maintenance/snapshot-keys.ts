// Reads the keys with a prefix from a snapshot, in two passes, so that their values need not all be in memory at once.

import { ClusterError } from '../errors.ts';
import { SnapshotReader } from './snapshot-reader.ts';
import { yieldToEventLoop } from './view.ts';

export interface SnapshotKey {
  /** The position of the key's last change in the snapshot's history. */
  readonly position: number;
  readonly hasLease: boolean;
}

export interface SnapshotEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

const maxKeys = 1_000_000;

/**
 * Lists the keys with a prefix, without verifying the file's checksum.
 * @returns the keys that exist at the snapshot's revision, as Latin-1 strings
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`, `cancelled`
 */
export async function listSnapshotKeys(
  path: string,
  prefix: Uint8Array,
  signal: AbortSignal,
): Promise<Map<string, SnapshotKey>> {
  using snapshot = SnapshotReader.open(path);
  const keys = new Map<string, SnapshotKey>();
  let position = 0;
  await snapshot.scanChanges(({ key, tombstone, lease }) => {
    position += 1;
    if (key.length === 0 || Buffer.compare(prefix, key.subarray(0, prefix.length)) !== 0) return;
    const name = Buffer.from(key).toString('latin1');
    if (tombstone) keys.delete(name);
    else keys.set(name, { position, hasLease: lease !== 0n });
    if (keys.size <= maxKeys) return;
    throw new ClusterError('snapshot-refused', `${path} has more than ${maxKeys} keys with this prefix`, {
      hint: 'restore them in parts, with longer prefixes',
    });
  }, signal);
  return keys;
}

/**
 * Reads the given keys with their values, in batches of up to about a megabyte.
 * @param keys - from `listSnapshotKeys`
 */
export async function* readSnapshotEntries(
  path: string,
  keys: readonly SnapshotKey[],
  signal: AbortSignal,
): AsyncGenerator<readonly SnapshotEntry[]> {
  const wanted = new Set(keys.map(({ position }) => position));
  using snapshot = SnapshotReader.open(path);
  let first = 1;
  for (const changes of snapshot.changes()) {
    yield changes.filter((_, offset) => wanted.has(first + offset));
    first += changes.length;
    await yieldToEventLoop(signal);
  }
}

/**
 * Whether the store has or had a key outside these prefixes. After a compaction it may have had any.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`, `cancelled`
 */
export async function hasHadKeys(path: string, ignored: readonly string[], signal: AbortSignal): Promise<boolean> {
  using snapshot = SnapshotReader.open(path);
  if ((snapshot.compaction.compacted ?? 0) > 0) return true;
  const prefixes = ignored.map((prefix) => Buffer.from(prefix));
  let found = false;
  await snapshot.scanChanges(({ key }) => {
    found ||= !prefixes.some((prefix) => prefix.equals(key.subarray(0, prefix.length)));
  }, signal);
  return found;
}
