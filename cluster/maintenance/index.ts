export { AutoCompactor, type Retention } from './auto-compaction.js';
export { storageVersion } from './buckets.js';
export { CorruptionChecker, HashKvResponder } from './corruption.js';
export type { KvHash } from './hash-kv.js';
export { Maintenance } from './maintenance.js';
export { type SnapshotSummary, summarizeSnapshot, writeBumpedSnapshot } from './revision-bump.js';
export { SnapshotReader, type SnapshotReadOptions, type SnapshotStatus, snapshotStatus } from './snapshot-reader.js';
export { yieldToEventLoop } from './view.js';
