import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { syncPath } from '../../disk.ts';
import { ClusterError } from '../../errors.ts';
import { Log } from '../../log/log.ts';
import { nodeDisk } from '../../log/node-disk.ts';
import {
  type Predecessor,
  type SnapshotAmendment,
  SnapshotReader,
  type SnapshotReadOptions,
} from '../../maintenance/index.ts';
import { initialClusterId, initialMembers } from '../../members/members.ts';
import { type ClusterId, type Term, term } from '../../numbers.ts';
import type { Member } from '../../operations/action.ts';
import { createDataDir, type DataDir, dataDir, encodeIdentity } from '../data/folder.ts';
import { checkTargetsEmpty, populateDataDirs, type RestoreTarget } from './folders.ts';
import { computeRestoreId, effectiveClusterToken, writeRestoreId } from './mark.ts';
import { positionAt } from './position.ts';
import { type RestoredState, restoredIndex, restoreState } from './state.ts';

export interface SnapshotRestoreOptions {
  readonly file: string;
  /** All initial members of the new cluster. */
  readonly members: readonly { readonly name: string; readonly peerUrls: readonly string[] }[];
  readonly token: string;
  /** The members whose data is created on this machine, with their folders. */
  readonly targets: readonly RestoreTarget[];
  /** Accepts a database copied from a data directory, which has no digest. */
  readonly skipHashCheck: boolean;
  /** Increases the revision by this amount and compacts everything before; 0 leaves it. */
  readonly bump: number;
  /**
   * Starts the log beyond any position that the cluster had reached at this time. Use it only for a restore that
   * replaces the data of all members, because one member with this log would overwrite the others.
   */
  readonly supersedesAt?: Date;
  readonly amendment?: SnapshotAmendment;
  /**
   * The cluster that this one continues. Its ID is kept, and its members count as removed. Those that return then exit,
   * instead of going on as a second cluster.
   */
  readonly predecessor?: Predecessor | undefined;
}

export interface SnapshotRestoreResult extends RestoredState {
  readonly clusterId: ClusterId;
  readonly members: readonly Member[];
}

/**
 * Creates the data of a new cluster's members from a snapshot of either engine: keys with their history, leases, users
 * and roles. The folders are created under temporary names and moved at the end; after a failure nothing remains.
 * @throws {@link ClusterError} `data-dir-refused` (a folder is not empty), `snapshot-refused`, `snapshot-damaged`,
 *   `disk-full`, `cancelled`
 */
export async function restoreSnapshot(
  order: SnapshotRestoreOptions,
  reading: SnapshotReadOptions = {},
): Promise<SnapshotRestoreResult> {
  await checkTargetsEmpty(order.targets);
  using snapshot = SnapshotReader.open(order.file, order.amendment);
  const { sha256, missing } = await snapshot.digest(reading);
  if (missing && !order.skipHashCheck) throw missingDigestError(snapshot.path);
  const mark = computeRestoreId(sha256, order.bump);
  const members = initialMembers(order.members, effectiveClusterToken(order.token, mark));
  const { predecessor, supersedesAt, token, bump } = order;
  const clusterId = predecessor?.clusterId ?? initialClusterId(members.map(({ id }) => id));
  const removed = predecessor?.memberIds ?? [];
  // Clients compare terms only within one cluster ID.
  const firstTerm = term(predecessor && supersedesAt ? positionAt(supersedesAt).term : 1);
  const state = await populateDataDirs(order.targets, async (folders) => {
    const dirs = folders.map(({ dataDir: root, walDir }) => dataDir(root, walDir));
    for (const dir of dirs) await createDataDir(dir);
    const filled = await fill(dirs, (path) => restoreState(snapshot, { path, members, removed, bump }, reading));
    for (const { name, dataDir: root, walDir } of folders)
      await finish(dataDir(root, walDir), { name, token, mark, members, clusterId, firstTerm });
    return filled;
  });
  return { ...state, clusterId, members };
}

/** Creates the state once and copies it to all members, because it is the same. */
async function fill<Result>(dirs: readonly DataDir[], make: (path: string) => Promise<Result>): Promise<Result> {
  const paths = dirs.map((dir) => join(dir.store, 'data.mdb'));
  const [first = '', ...others] = paths;
  const result = await make(first);
  for (const path of others) {
    await copyFile(first, path);
    await syncPath(path);
  }
  return result;
}

interface Whose {
  readonly name: string;
  readonly token: string;
  readonly mark: string;
  readonly members: readonly Member[];
  readonly clusterId: ClusterId;
  readonly firstTerm: Term;
}

/**
 * Writes a member's restored mark and its log. The log continues after `restoredIndex`, the index of the restored
 * state.
 */
async function finish(dir: DataDir, { name, token, mark, members, clusterId, firstTerm }: Whose): Promise<void> {
  const self = members.find((member) => member.name === name);
  if (self === undefined) throw new ClusterError('flag-refused', `--initial-cluster has no member named ${name}`);
  await writeRestoreId(dir.root, mark);
  await blockEtcd(dir.root);
  const membership = { voters: members.map(({ id }) => id), outgoing: [], learners: [] };
  const begin = { index: restoredIndex, term: firstTerm, membership };
  const identity = encodeIdentity({ clusterId, memberId: self.id, name, token });
  const log = await Log.create(nodeDisk, dir.log, identity, begin);
  await log.close();
  for (const folder of [dir.log, dir.store, dir.root]) await nodeDisk.syncFolder(folder);
}

/**
 * Keeps etcd from starting in this folder. etcd ignores files that it does not know, so it would start as an empty
 * store. But it exits if member/snap is not a folder.
 */
async function blockEtcd(root: string): Promise<void> {
  await mkdir(join(root, 'member'), { mode: 0o700 });
  const text = 'This data is for quorate serve. For etcd, use quorate snapshot restore --engine etcd.\n';
  await writeFile(join(root, 'member', 'snap'), text, { mode: 0o600 });
}

export const missingDigestError = (path: string): ClusterError =>
  new ClusterError(
    'snapshot-refused',
    `${path} has no SHA-256 at its end: it is an incomplete snapshot, or a db file from a data directory`,
    { path, hint: 'copy the snapshot again; for a db file of a stopped member, use --skip-hash-check' },
  );
