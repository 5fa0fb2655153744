// Creates data folders for etcd 3.4 to 3.7 from a snapshot.

import { copyFile, mkdir, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { syncPath } from '../../disk.ts';
import { ClusterError } from '../../errors.ts';
import {
  type EtcdContents,
  type EtcdRaftState,
  SnapshotReader,
  type SnapshotReadOptions,
  type SnapshotSummary,
  writeEtcdDatabase,
} from '../../maintenance/index.ts';
import { initialClusterId, initialMembers } from '../../members/members.ts';
import { encodeEtcdRaftSnapshot, encodeEtcdWal } from './etcd-raft-files.ts';
import { checkTargetsEmpty, populateDataDirs, type RestoreTarget } from './folders.ts';
import { effectiveClusterToken } from './mark.ts';
import { positionAt } from './position.ts';
import { missingDigestError, type SnapshotRestoreOptions } from './restore.ts';

/** The WAL file is padded to this size, because etcd recognizes a torn write by the zeros that follow it. */
const walSegmentBytes = 64_000_000;

const databasePath = (dataDir: string): string => join(dataDir, 'member', 'snap', 'db');
const hex = (value: number): string => value.toString(16).padStart(16, '0');

/**
 * Creates the data folders of etcd members. Without a predecessor, they get the same IDs as from
 * `etcdutl snapshot restore`, so the two tools can restore different members of one cluster.
 * @param summary - the summary of `order.file`, as amended
 * @throws The errors of `restoreSnapshot`
 */
export async function restoreEtcdSnapshot(
  order: SnapshotRestoreOptions,
  summary: SnapshotSummary,
  reading: SnapshotReadOptions = {},
): Promise<void> {
  await checkTargetsEmpty(order.targets);
  if (!summary.hasDigest && !order.skipHashCheck) throw missingDigestError(order.file);
  const { predecessor, amendment, supersedesAt } = order;
  // The predecessor's members count as removed, so the new ones need other IDs.
  const token = effectiveClusterToken(order.token, predecessor?.memberIds.join());
  const members = sortedMembers({ ...order, token });
  const state: EtcdRaftState = {
    members,
    clusterId: predecessor?.clusterId ?? initialClusterId(members.map(({ id }) => id)),
    ...(predecessor && { removed: predecessor.memberIds }),
    ...(supersedesAt === undefined ? { index: members.length, term: 1 } : positionAt(supersedesAt)),
  };
  const raiseTo = order.bump > 0 ? summary.revision + order.bump : undefined;
  const snapshot = SnapshotReader.open(order.file, amendment);
  await writeDataDirs(order.targets, snapshot, state, { ...reading, raiseTo }).finally(() => snapshot.close());
}

export const sortedMembers = ({ members, token }: Pick<SnapshotRestoreOptions, 'members' | 'token'>) =>
  initialMembers(members, token).toSorted((a, b) => Number(a.id - b.id));

/** Gives each target the same database, and a log that ends at `state`. */
export function writeDataDirs(
  targets: readonly RestoreTarget[],
  contents: EtcdContents,
  state: EtcdRaftState,
  options: Parameters<typeof writeEtcdDatabase>[3],
): Promise<void> {
  return populateDataDirs(targets, async (temporary) => {
    let first: string | undefined;
    for (const target of temporary) {
      const database = databasePath(target.dataDir);
      await mkdir(dirname(database), { recursive: true, mode: 0o700 });
      if (first === undefined) await writeEtcdDatabase(contents, database, state, options);
      else await copyFile(first, database);
      first ??= database;
      await syncPath(database);
      await writeRaftFiles(target, state);
    }
  });
}

async function writeRaftFiles({ name, dataDir, walDir }: RestoreTarget, state: EtcdRaftState): Promise<void> {
  const self = state.members.find((member) => member.name === name);
  if (self === undefined) throw new ClusterError('flag-refused', `--initial-cluster has no member named ${name}`);
  const folder = join(dataDir, 'member');
  const wal = join(walDir ?? join(folder, 'wal'), `${hex(0)}-${hex(0)}.wal`);
  const snap = join(folder, 'snap', `${hex(state.term)}-${hex(state.index)}.snap`);
  await mkdir(dirname(wal), { recursive: true, mode: 0o700 });
  await writeFile(wal, encodeEtcdWal(state, self.id), { mode: 0o600 });
  await truncate(wal, walSegmentBytes);
  await writeFile(snap, encodeEtcdRaftSnapshot(state), { mode: 0o600 });
  for (const path of [wal, snap, dirname(wal), dirname(snap), folder, dataDir]) await syncPath(path);
}

/**
 * The storage version of an etcd data folder; '' for etcd 3.5 and earlier.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`
 */
export function readEtcdStorageVersion(dataDir: string): string {
  using database = SnapshotReader.open(databasePath(dataDir));
  return database.version;
}
