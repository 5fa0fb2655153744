// The public interface of cluster/ for snapshot files, restored members, and the data of stopped members
// (`#cluster/snapshots`).
export { type MemberDataConfig, readMemberDataConfig } from './config/index.js';
export { type Reading, type SnapshotStatus, snapshotStatus } from './maintenance/index.js';
export { clusterOfData, type LastEntry, lastEntryOfData } from './member/data/inspection.js';
export { type Restored, type RestoreOrder, restoreSnapshot } from './member/restore/restore.js';
