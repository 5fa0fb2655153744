// The public interface of cluster/ for snapshot files, restored members, and the data of stopped members
// (`#cluster/snapshots`).
export { type MemberDataConfig, readMemberDataConfig } from './config/index.js';
export {
  type Reading,
  type SnapshotStatus,
  type SnapshotSummary,
  snapshotStatus,
  summarizeSnapshot,
  writeBumpedSnapshot,
} from './maintenance/index.js';
export { clusterOfData, type LastEntry, lastEntryOfData, snapshotOfData } from './member/data/inspection.js';
export { checkFree, fillFolders } from './member/restore/folders.js';
export { type Restored, type RestoreOrder, restoreSnapshot, withoutDigest } from './member/restore/restore.js';
