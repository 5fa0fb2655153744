export { AutoCompactor, type Retention } from './auto-compaction.ts';
export { memberJson, storageVersion } from './buckets.ts';
export { CorruptionChecker, HashKvResponder } from './corruption.ts';
export { type EtcdContents, type EtcdRaftState, writeEtcdDatabase } from './etcd-database.ts';
export type { KvHash } from './hash-kv.ts';
export { Maintenance } from './maintenance.ts';
export { authBuckets, authRowsOf } from './snapshot-access.ts';
export type { Predecessor } from './snapshot-members.ts';
export { readSnapshotRange } from './snapshot-range.ts';
export {
  type SnapshotAmendment,
  SnapshotReader,
  type SnapshotReadOptions,
  type SnapshotStatus,
  snapshotStatus,
} from './snapshot-reader.ts';
export { type SnapshotSummary, summarizeSnapshot } from './snapshot-summary.ts';
export { yieldToEventLoop } from './view.ts';
