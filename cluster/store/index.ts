export { verifyStoreFile } from './inspection/inspection.ts';
export type { FoundKey } from './keys/history.ts';
export { Kv, type KvOptions } from './keys/kv.ts';
export { isUnfilteredKeyOrder, mergeRuns, needsFullScan } from './keys/ordering.ts';
export {
  type Change,
  type CompactionState,
  HistoryImporter,
  type ImportedChange,
  Revisions,
} from './keys/revisions.ts';
export { checkOverlaps } from './keys/txn-check.ts';
export { checkRevision } from './keys/view.ts';
export { Backend, type BackendOptions } from './tables/backend.ts';
export type { StateView } from './tables/state-view.ts';
