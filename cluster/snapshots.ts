// The public interface of cluster/ for snapshot files, restored members, and the data of stopped members
// (`#cluster/snapshots`).
export { type MemberDataConfig, readMemberDataConfig } from './config/index.ts';
export {
  readSnapshotRange,
  type SnapshotReadOptions,
  type SnapshotStatus,
  type SnapshotSummary,
  snapshotStatus,
  summarizeSnapshot,
} from './maintenance/index.ts';
export {
  type AccessReplacement,
  amendAccess,
  readSnapshotAccess,
  readSnapshotRoleNames,
  type SnapshotAccess,
} from './maintenance/snapshot-access.ts';
export {
  hasHadKeys,
  listSnapshotKeys,
  readSnapshotEntries,
  type SnapshotEntry,
  type SnapshotKey,
} from './maintenance/snapshot-keys.ts';
export { readPredecessor, readSnapshotMembers, type SnapshotMember } from './maintenance/snapshot-members.ts';
export { readEtcdClusterVersion } from './member/data/etcd-version.ts';
export {
  type LastEntry,
  readDataDirClusterId,
  readDataDirLastEntry,
  snapshotDataDir,
} from './member/data/inspection.ts';
export { readEtcdStorageVersion, restoreEtcdSnapshot } from './member/restore/etcd.ts';
export { commitWholeLog, type LogPatch } from './member/restore/etcd-commit.ts';
export { createEtcdFirstData, type FirstDataIds } from './member/restore/etcd-first-data.ts';
export { hasV2Keys, readReplayedV2Requests, type V2Request } from './member/restore/etcd-v2.ts';
export { readLastWalEntry, readWalClusterId, readWalLearners } from './member/restore/etcd-wal.ts';
export {
  restoreSnapshot,
  type SnapshotRestoreOptions,
  type SnapshotRestoreResult,
} from './member/restore/restore.ts';
