// Decrypts and verifies one backup.

import { createReadStream, createWriteStream } from 'node:fs';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { readSnapshotRange, readSnapshotRoleNames } from '#cluster/snapshots';
import { ensureFolder, privateMode } from '#pki';
import { isIdentityRole, readIdentityRole } from '../../access/identity.ts';
import { isForeignAuthority, readClusterAuthorities } from '../../dir/cluster-authorities.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { runFolder } from '../../dir/layout.ts';
import { isSavedSnapshot } from '../../dir/saved-snapshots.ts';
import { type BackupStamp, backupStampKey, parseBackupStamp } from '../../members/client/backup-stamp.ts';
import { snapshotTime } from '../../members/client/snapshot-save.ts';
import { clusterUpkeepPrefix, upkeepPrefix } from '../../members/client/upkeep-reports.ts';
import { type AgeIdentity, decryptStream } from '../../members/packaging/age.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { usageError } from '../../util/errors/usage.ts';

export interface BackupChoices {
  readonly skipHashCheck?: boolean;
  /** Accepts a backup of another cluster. */
  readonly otherCluster?: boolean;
}

interface BackupContents {
  /** The path of the plain snapshot: the backup itself, or a decrypted copy that the next `readBackup` overwrites. */
  readonly snapshot: string;
  readonly revision: number;
  readonly stamp: BackupStamp | undefined;
  readonly isForeign: boolean;
}

export const plainName = (path: string): string => basename(path).replace(/\.age$/, '');

export const decryptedPath = (dir: string): string => join(dir, runFolder, 'decrypted.db');

/** Returns the path of the plain snapshot: the backup itself, or a decrypted copy that the next call overwrites. */
export async function decryptBackup(
  { dir, signal }: Workspace,
  path: string,
  identity: AgeIdentity | undefined,
): Promise<string> {
  if (!path.endsWith('.age')) return path;
  if (identity === undefined) throw usageError(`${path} is encrypted`, 'add --identity FILE, with your age key');
  await ensureFolder(join(dir, runFolder));
  const copy = createWriteStream(decryptedPath(dir), { mode: privateMode });
  await pipeline(decryptStream(createReadStream(path), identity, path), copy, { signal });
  return decryptedPath(dir);
}

/**
 * Decrypts a backup if necessary, verifies its checksum, and reads its revision and stamp.
 * @throws {@link WizardError} `files-refused` if it has no checksum or is from a cluster with another name, or `usage`
 * if it is encrypted and `identity` is missing.
 * @throws {@link ClusterError} if the snapshot is damaged.
 */
export async function readBackup(
  workspace: Workspace,
  path: string,
  identity: AgeIdentity | undefined,
  { skipHashCheck = false, otherCluster = false }: BackupChoices = {},
): Promise<BackupContents> {
  const { plan, dirState, signal } = workspace;
  const { name } = plan.cluster;
  const snapshot = await decryptBackup(workspace, path, identity);
  const { revision, values, hasDigest } = await readSnapshotRange(snapshot, upkeepPrefix, { signal });
  if (!hasDigest && !skipHashCheck)
    throw new WizardError(
      'files-refused',
      `${path} has no checksum at its end: it is truncated, or a db file from a data folder`,
      {
        hint: [
          { text: 'name another backup; for a db file', command: ['snapshot', 'restore', path, '--skip-hash-check'] },
        ],
      },
    );
  const stamp = parseBackupStamp(values.get(backupStampKey(name)));
  const identified = await identifyOrigin(dirState, snapshot, stamp);
  if (identified !== 'own' && !otherCluster && isOfOtherCluster(name, path, values))
    throw new WizardError('files-refused', `${path} is a backup of a cluster other than ${name}`, {
      hint: 'to use it anyway, name it with --backup, and add --other-cluster',
    });
  return { snapshot, revision, stamp, isForeign: identified === 'foreign' };
}

/**
 * Compares a plain snapshot with the identity and the CAs that DIR has recorded. Undefined if that leaves it open.
 * @param stamp - The snapshot's stamp, if it is a host's backup.
 */
export async function identifyOrigin(
  dirState: DirState,
  file: string,
  stamp: BackupStamp | undefined,
): Promise<'own' | 'foreign' | undefined> {
  if (await isSavedSnapshot(dirState.dir, file)) return 'own';
  if (await isForeignStamp(dirState, stamp)) return 'foreign';
  const own = await readIdentityRole(dirState);
  const stored = readSnapshotRoleNames(file).filter(isIdentityRole);
  if (own === undefined || stored.length === 0) return undefined;
  return stored.includes(own) ? 'own' : 'foreign';
}

/** Whether the backup's stamp names a CA that this cluster never had. */
export const isForeignStamp = async (dirState: DirState, stamp: BackupStamp | undefined): Promise<boolean> =>
  isForeignAuthority(await readClusterAuthorities(dirState), stamp?.authority);

export const describeForeignBackup = (cluster: string, path: string): string =>
  `${path} is a backup of another cluster named ${cluster}: it was saved under a CA that this one never had`;

/**
 * Whether a backup is from a cluster with another name, judging by its file name and the hosts' reports in it.
 * @param records - The backup's keys and values below `upkeepPrefix`.
 */
export function isOfOtherCluster(cluster: string, path: string, records: ReadonlyMap<string, string>): boolean {
  const name = plainName(path);
  const hasOtherName = /-\d{8}T\d{6}Z\.db$/.test(name) && snapshotTime(cluster, name) === undefined;
  const hasOwnKeys = [...records.keys()].some((key) => key.startsWith(clusterUpkeepPrefix(cluster)));
  return hasOtherName || (records.size > 0 && !hasOwnKeys);
}
