export { AutoCompaction, type Retention } from './auto-compaction.js';
export { storageVersion } from './buckets.js';
export { CorruptionCheck, HashResponses } from './corruption.js';
export type { KeyHash } from './hash-kv.js';
export { Maintenance } from './maintenance.js';
export { type SnapshotSummary, summarizeSnapshot, writeBumpedSnapshot } from './revision-bump.js';
export { type Reading, SnapshotReader, type SnapshotStatus, snapshotStatus } from './snapshot-reader.js';
export { pause } from './view.js';
