// The public interface of cluster/ for snapshot files, restored members, and the data of stopped members
// (`#cluster/snapshots`).
export { type MemberDataConfig, readMemberDataConfig } from './config/index.js';
export {
  type SnapshotReadOptions,
  type SnapshotStatus,
  type SnapshotSummary,
  snapshotStatus,
  summarizeSnapshot,
  writeBumpedSnapshot,
} from './maintenance/index.js';
export {
  type LastEntry,
  readDataDirClusterId,
  readDataDirLastEntry,
  snapshotDataDir,
} from './member/data/inspection.js';
export { checkTargetsEmpty, populateDataDirs } from './member/restore/folders.js';
export {
  missingDigestError,
  restoreSnapshot,
  type SnapshotRestoreOptions,
  type SnapshotRestoreResult,
} from './member/restore/restore.js';
