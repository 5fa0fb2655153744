// Finds backups on this machine and on the members' hosts. A backup on a host has the path MEMBER:FILE.

import { realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError } from '#cluster';
import { readSnapshotRange } from '#cluster/snapshots';
import { ensureFolder, listSubfolders, pathExists } from '#pki';
import { isForeignAuthority, readClusterAuthorities } from '../../dir/cluster-authorities.ts';
import { runFolder } from '../../dir/layout.ts';
import { listNamedSnapshots } from '../../dir/named-snapshots.ts';
import { type Backup, backupFolder, listBackupsIn, savedSnapshotsFolder } from '../../members/client/backup-files.ts';
import { backupStampKey, parseBackupStamp } from '../../members/client/backup-stamp.ts';
import { snapshotTime } from '../../members/client/snapshot-save.ts';
import type { HostDisks } from '../../members/runtime/host-disks.ts';
import { hostUpkeepSettings } from '../../members/runtime/host-upkeep.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import { hasHostUpkeep } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { identifyOrigin } from './backup-contents.ts';

export interface ListedBackup {
  readonly path: string;
  /** The member whose host has the backup. Absent for a backup on this machine. */
  readonly member?: string;
  /** What `locateBackup` finds it by: the name of its file if that is enough, and otherwise its path. */
  readonly name: string;
  /** When the backup was saved, in Unix milliseconds. */
  readonly savedAt: number;
  readonly bytes: number;
  readonly revision?: number | undefined;
  /** Whether the backup is from another cluster with the same name. */
  readonly isForeign: boolean;
  /** Why the backup can't be read. */
  readonly error?: string;
}

interface HostBackups {
  readonly backups: readonly ListedBackup[];
  readonly unreachable: readonly { readonly member: string; readonly reason: string }[];
}

export const latestFirst = <Backup extends { readonly savedAt: number }>(backups: readonly Backup[]): Backup[] =>
  backups.toSorted((a, b) => b.savedAt - a.savedAt);

/** Opens access to the hosts' backups. Returns undefined unless the hosts save backups and Quorate logs in to them. */
async function openDisks(workspace: Workspace): Promise<HostDisks | undefined> {
  const { driver } = workspace.runtime;
  return driver.kind === 'ssh' && hasHostUpkeep(workspace.plan) ? driver.openHostDisks(workspace) : undefined;
}

export async function listHostBackups(workspace: Workspace): Promise<HostBackups> {
  const { plan } = workspace;
  if (!hasHostUpkeep(plan)) return { backups: [], unreachable: [] };
  const disks = await openDisks(workspace);
  const reason = `Quorate has not installed it over SSH; see ${hostUpkeepSettings(plan).backups.folder} on its host`;
  if (disks === undefined)
    return { backups: [], unreachable: plan.members.map(({ name }) => ({ member: name, reason })) };
  const results = [...(await disks.listBackups())];
  const own = await readClusterAuthorities(workspace.dirState);
  const backups = results.flatMap(([member, files]) =>
    (files instanceof Error ? [] : files).map(({ name, authority, ...file }) => ({
      ...file,
      member,
      path: `${member}:${name}`,
      name: `${member}:${name}`,
      isForeign: isForeignAuthority(own, authority),
    })),
  );
  return {
    backups: latestFirst(backups),
    unreachable: results.flatMap(([member, files]) =>
      files instanceof Error ? { member, reason: files.message } : [],
    ),
  };
}

type LocalBackup = Backup & Pick<ListedBackup, 'name'>;

const byPath = (backup: Backup): LocalBackup => ({ ...backup, name: backup.path });

/** Lists the plan's backup folder, that of `snapshot save`, the working folder, and the files that the user named. */
export async function listLocalBackups({ plan, dir }: Workspace): Promise<readonly LocalBackup[]> {
  const own = [backupFolder(plan, dir), savedSnapshotsFolder(dir)];
  const toReal = (path: string): Promise<string> => realpath(path).catch(() => path);
  const folders = (await Promise.all(own.map(toReal))).includes(process.cwd()) ? own : [...own, process.cwd()];
  const found = (await Promise.all(folders.map((each) => listBackupsIn(each, plan.cluster.name)))).flat();
  const listed = found.map((backup): LocalBackup => ({ ...backup, name: basename(backup.path) }));
  const known = await Promise.all(found.map(({ path }) => toReal(path)));
  for (const named of await listNamedSnapshots(dir))
    if (!known.includes(await toReal(named.path))) listed.push(byPath(named));
  return listed;
}

/** Lists the snapshots of the data that restores have replaced. */
export async function listUndoSnapshots({ plan, dir }: Workspace): Promise<readonly LocalBackup[]> {
  const retired = join(dir, 'retired');
  const folders = (await listSubfolders(retired)).filter((name) => name.startsWith('replaced-'));
  const found = await Promise.all(folders.map((name) => listBackupsIn(join(retired, name), plan.cluster.name)));
  return found.flat().map(byPath);
}

/** Reads and verifies backups on this machine. */
export async function describeBackups(workspace: Workspace, backups: readonly LocalBackup[]): Promise<ListedBackup[]> {
  const { plan, dirState, signal, report } = workspace;
  const described: ListedBackup[] = [];
  const stampKey = backupStampKey(plan.cluster.name);
  for (const backup of backups) {
    if (Number.isNaN(backup.savedAt)) continue;
    report.progress(`reading ${basename(backup.path)}`);
    const bytes = (await stat(backup.path).catch(() => undefined))?.size ?? 0;
    try {
      const { revision, hasDigest, values } = await readSnapshotRange(backup.path, stampKey, { signal });
      const isForeign =
        (await identifyOrigin(dirState, backup.path, parseBackupStamp(values.get(stampKey)))) === 'foreign';
      const result = hasDigest ? { revision } : { error: `${backup.path} has no checksum` };
      described.push({ ...backup, bytes, isForeign, ...result });
    } catch (error) {
      if (signal.aborted || !(error instanceof ClusterError)) throw error;
      described.push({ ...backup, bytes, isForeign: false, error: error.message });
    }
  }
  return described;
}

/** Parses a backup path of the form MEMBER:FILE. Returns undefined for a path on this machine. */
export function parseHostPath({ cluster, members }: Plan, path: string): { member: Member; name: string } | undefined {
  const member = members.find(({ name }) => path.startsWith(`${name}:`));
  const name = path.slice(path.indexOf(':') + 1);
  return member !== undefined && snapshotTime(cluster.name, name) !== undefined ? { member, name } : undefined;
}

/** The name of a backup's file, on this machine or on a host. */
export const backupName = (plan: Plan, path: string): string => parseHostPath(plan, path)?.name ?? basename(path);

/** Resolves the user's argument to a path. It may be a file, a folder, or a name from `quorate snapshot list`. */
export async function locateBackup(workspace: Workspace, typed: string): Promise<string> {
  const { plan, dir } = workspace;
  if (await pathExists(typed)) return resolve(typed);
  if (parseHostPath(plan, typed) !== undefined) return typed;
  if (snapshotTime(plan.cluster.name, typed) === undefined) return resolve(typed);
  for (const folder of [backupFolder(plan, dir), savedSnapshotsFolder(dir)])
    if (await pathExists(join(folder, typed))) return join(folder, typed);
  const { backups } = await listHostBackups(workspace);
  return backups.find(({ path }) => path.endsWith(`:${typed}`))?.path ?? resolve(typed);
}

const fetchedFolder = (dir: string): string => join(dir, runFolder, 'fetched');

export const removeFetchedBackups = (dir: string): Promise<void> =>
  rm(fetchedFolder(dir), { recursive: true, force: true });

/**
 * Downloads a backup from a host, unless it is a local file or was already downloaded.
 * @returns The backup's path on this machine.
 */
export async function fetchBackup(workspace: Workspace, path: string): Promise<string> {
  const { plan, dir, report } = workspace;
  const remote = parseHostPath(plan, path);
  if (remote === undefined) return path;
  const file = join(fetchedFolder(dir), remote.member.name, remote.name);
  if (await pathExists(file)) return file;
  const disks = await openDisks(workspace);
  if (disks === undefined)
    throw new WizardError('files-refused', `${path} can't be downloaded`, {
      hint: `copy ${hostUpkeepSettings(plan).backups.folder}/${remote.name} from ${remote.member.host} to this machine, and name that file`,
    });
  report.progress(`downloading ${path}`);
  await ensureFolder(dirname(file));
  await disks.downloadBackup(remote.member, remote.name, `${file}.part`);
  await rename(`${file}.part`, file);
  return file;
}
