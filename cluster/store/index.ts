export { verifyStoreFile } from './inspection/inspection.js';
export type { FoundKey } from './keys/history.js';
export { Kv, type KvOptions } from './keys/kv.js';
export { isUnfilteredKeyOrder, mergeRuns, needsFullScan } from './keys/ordering.js';
export {
  type Change,
  type CompactionState,
  HistoryImporter,
  type ImportedChange,
  Revisions,
} from './keys/revisions.js';
export { checkOverlaps } from './keys/txn-check.js';
export { checkRevision } from './keys/view.js';
export { Backend, type BackendOptions } from './tables/backend.js';
export type { StateView } from './tables/state-view.js';
