export { AutoCompactor, type Retention } from './auto-compaction.js';
export { memberJson, storageVersion } from './buckets.js';
export { CorruptionChecker, HashKvResponder } from './corruption.js';
export { type EtcdContents, type EtcdRaftState, writeEtcdDatabase } from './etcd-database.js';
export type { KvHash } from './hash-kv.js';
export { Maintenance } from './maintenance.js';
export { authBuckets, authRowsOf } from './snapshot-access.js';
export type { Predecessor } from './snapshot-members.js';
export { readSnapshotRange } from './snapshot-range.js';
export {
  type SnapshotAmendment,
  SnapshotReader,
  type SnapshotReadOptions,
  type SnapshotStatus,
  snapshotStatus,
} from './snapshot-reader.js';
export { type SnapshotSummary, summarizeSnapshot } from './snapshot-summary.js';
export { yieldToEventLoop } from './view.js';
