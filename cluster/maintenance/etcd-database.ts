// Writes the database of a new etcd cluster, member/snap/db.

import { open } from 'node:fs/promises';
import type { Row } from '../bolt/index.ts';
import { encodeUint64 } from '../bytes.ts';
import { type ClusterId, type MemberId, revision } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import { byKey, memberRows, metaKeys, removedRows } from './buckets.ts';
import { encodeRevision } from './key-value.ts';
import { writeBuckets } from './maintenance.ts';
import { batchRows, type SnapshotReadOptions } from './snapshot-reader.ts';
import { yieldToEventLoop } from './view.ts';

/** The contents of a database: those of a snapshot, or only users and roles. */
export interface EtcdContents {
  readonly buckets: Iterable<string>;
  /** The total for progress reports. */
  readonly bytes: number;
  /** Sorted by key. */
  rows(bucket: string): Iterable<Row>;
}

/** The Raft state that a cluster starts with. */
export interface EtcdRaftState {
  readonly clusterId: ClusterId;
  /** Sorted by ID. */
  readonly members: readonly Member[];
  /** The members that are told to exit if they connect. */
  readonly removed?: readonly MemberId[];
  readonly index: number;
  readonly term: number;
}

interface DatabaseOptions extends SnapshotReadOptions {
  /** Raises the revision to this one and compacts there, like etcdutl's `--bump-revision --mark-compacted`. */
  readonly raiseTo: number | undefined;
}

function metaRows(contents: EtcdContents, state: EtcdRaftState, compactAt: Uint8Array | undefined): readonly Row[] {
  const rows = new Map([...contents.rows('meta')].map(([key, value]) => [Buffer.from(key).toString(), value]));
  const voters = state.members.map(({ id }) => id).join(',');
  rows.set(metaKeys.index, encodeUint64(state.index));
  rows.set(metaKeys.term, encodeUint64(state.term));
  rows.set(metaKeys.confState, Buffer.from(`{"voters":[${voters}],"auto_leave":false}`));
  if (compactAt !== undefined) rows.set(metaKeys.scheduled, compactAt);
  return [...rows].map(([key, value]): Row => [Buffer.from(key), value]).sort(byKey);
}

/**
 * Keeps keys, leases, users and roles. Drops the old cluster's members, alarms, cluster version and pending downgrade.
 * @throws {@link ClusterError} `snapshot-damaged`, `cancelled`
 */
export async function writeEtcdDatabase(
  contents: EtcdContents,
  target: string,
  state: EtcdRaftState,
  { raiseTo, signal, progress }: DatabaseOptions,
): Promise<void> {
  const raised = raiseTo === undefined ? undefined : encodeRevision({ main: revision(raiseTo), sub: 0 }, false);
  const replaced = new Map<string, readonly Row[]>([
    ['alarm', []],
    ['cluster', []],
    ['members', memberRows(state.members)],
    ['members_removed', removedRows(state.removed ?? [])],
    ['meta', metaRows(contents, state, raised)],
  ]);
  let copiedBytes = 0;
  async function* rowsOf(bucket: string): AsyncGenerator<readonly Row[]> {
    for (const batch of batchRows(replaced.get(bucket) ?? contents.rows(bucket))) {
      yield batch;
      for (const [key, value] of batch) copiedBytes += key.length + value.length;
      progress?.(copiedBytes, contents.bytes);
      await yieldToEventLoop(signal);
    }
    if (bucket === 'key' && raised !== undefined) yield [[raised, new Uint8Array()]];
  }
  const names = new Set([...contents.buckets, ...replaced.keys(), 'key']);
  const buckets = [...names].map((name) => ({ name, lots: rowsOf(name) }));
  const file = await open(target, 'wx', 0o600);
  await writeBuckets(file, buckets).finally(() => file.close());
}
