import { readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { backupSettings, type Plan } from '../../plan/plan.ts';
import { isInFuture } from '../../util/clock-skew.ts';
import { snapshotTime } from './snapshot-save.ts';

export interface Backup {
  readonly path: string;
  /** In ms since 1970, from its name. */
  readonly savedAt: number;
}

export const defaultBackupFolder = (dir: string): string => resolve(dir, 'backups');

/** Where `snapshot save` writes by default. Upkeep neither deletes these files, nor counts them as its backups. */
export const savedSnapshotsFolder = (dir: string): string => join(defaultBackupFolder(dir), 'saved');

export const backupFolder = (plan: Plan, dir: string): string =>
  resolve(dir, backupSettings(plan).folder ?? defaultBackupFolder(dir));

/** The backups of this cluster, the latest first, without those that a wrong clock has dated in the future. */
export const savedBackups = async (plan: Plan, dir: string, now: Date): Promise<readonly Backup[]> =>
  (await listBackupsIn(backupFolder(plan, dir), plan.cluster.name)).filter(({ savedAt }) => !isInFuture(savedAt, now));

/** These are never removed: it may be the present clock that is wrong. */
export const futureDatedBackups = async (plan: Plan, dir: string, now: Date): Promise<readonly Backup[]> =>
  (await listBackupsIn(backupFolder(plan, dir), plan.cluster.name)).filter(({ savedAt }) => isInFuture(savedAt, now));

export const futureBackupHint = (path: string): string =>
  `if the clock of this machine is correct, rename or delete it: rm ${quoteShellIfNeeded(path)}`;

/** The latest first. Other files in the folder are left alone. */
export async function listBackupsIn(folder: string, cluster: string): Promise<readonly Backup[]> {
  const names = await readdir(folder).catch(() => []);
  return names
    .flatMap((name) => {
      const savedAt = snapshotTime(cluster, name);
      return savedAt === undefined ? [] : [{ path: join(folder, name), savedAt }];
    })
    .sort((a, b) => b.savedAt - a.savedAt);
}
