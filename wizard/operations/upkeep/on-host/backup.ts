// Saves and uploads a backup on a member's host.

import assert from 'node:assert';
import { statfs } from 'node:fs/promises';
import { basename } from 'node:path';
import * as z from 'zod';
import { type EtcdClient, formatHexId, type MemberStatus } from '#cluster';
import { ensureFolder, listFolder, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { StateSection } from '../../../dir/state.ts';
import { nextBackupStamp, readBackupStamp, writeBackupStamp } from '../../../members/client/backup-stamp.ts';
import { backupIndexPath, backupIndexSchema, backupRevisionsSchema } from '../../../members/runtime/host-upkeep.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { formatMegabytes } from '../../../util/format.ts';
import { parseJson } from '../../../util/input.ts';
import { type BackupContext, saveAndPruneBackups, uploadBackup, usableBackups } from '../backups.ts';
import { type BackupState, nextBackupStep } from './backup-schedule.ts';

/** The disk space that a backup must leave free, because the member's data may be on the same disk. */
const reserveBytes = 256 * 1024 * 1024;

export interface HostBackupContext extends BackupContext {
  /** The key ID of the CA that issued the member's certificate; empty if the host lacks that CA. */
  readonly authority: string;
}

/** The time of the last backup that this host saved as the leader and copied to off-site storage. */
export const goodBackup = new StateSection('goodBackup', z.number());

const backupForUpload = new StateSection('backupForUpload', z.number());

const leaderlessBackup = new StateSection(
  'leaderlessBackup',
  z.object({ savedAt: z.number(), revision: z.number(), isUploaded: z.boolean() }),
);

async function requireSpace({ backups }: BackupContext, { dbSize }: MemberStatus): Promise<void> {
  const disk = await statfs(backups.folder).catch(() => undefined);
  const needed = dbSize * (backups.recipients.length > 0 ? 2 : 1) + reserveBytes;
  if (disk === undefined || disk.bavail * disk.bsize >= needed) return;
  const what = `${backups.folder} has ${formatMegabytes(disk.bavail * disk.bsize)} free, and a backup needs ${formatMegabytes(needed)}, including a safety margin`;
  throw new WizardError('files-refused', what, {
    hint: 'free some space, or set upkeep.backups.hostFolder or keep in the plan',
  });
}

const backupRevisions = new StateSection('backupRevisions', backupRevisionsSchema);

async function readIndex({ backups, cluster }: BackupContext): Promise<Readonly<Record<string, string>>> {
  return parseJson(backupIndexSchema, await readTextIfPresent(backupIndexPath(backups.folder, cluster))) ?? {};
}

/**
 * Lists this cluster's backups, latest first. The folder may also have backups of a removed cluster with the same name.
 */
async function ownBackups(site: HostBackupContext): ReturnType<typeof usableBackups> {
  const index = await readIndex(site);
  return (await usableBackups(site)).filter(({ path }) => index[basename(path)] === site.authority);
}

/** Returns the time of this host's newest backup, ignoring the last backup that was saved without a leader. */
export async function newestBackupTime(site: HostBackupContext): Promise<number | undefined> {
  const leaderless = await leaderlessBackup.read(site.dirState);
  return (await ownBackups(site)).find(({ savedAt }) => savedAt !== leaderless?.savedAt)?.savedAt;
}

/** Saves a backup, and records its revision and CA, so that listing the backups does not have to read them. */
async function saveAndRecord(site: HostBackupContext, client: EtcdClient): Promise<void> {
  const { dirState, backups, cluster, authority } = site;
  const { path, revision } = await saveAndPruneBackups(site, client);
  const names = await listFolder(backups.folder);
  const withEntry = <Value>(before: Readonly<Record<string, Value>>, value: Value): Record<string, Value> => ({
    ...Object.fromEntries(Object.entries(before).filter(([name]) => names.includes(name))),
    [basename(path)]: value,
  });
  const index = withEntry(await readIndex(site), authority);
  await replaceFile(backupIndexPath(backups.folder, cluster), `${JSON.stringify(index)}\n`, privateMode);
  await backupRevisions.update(dirState, (before = {}) => withEntry(before, revision));
}

function roleOf(status: MemberStatus): BackupState['role'] {
  if (status.leader === 0n) return 'leaderless';
  return status.leader === status.header.memberId ? 'leader' : 'follower';
}

/**
 * Saves or uploads a backup on this host, if one is due.
 * @param elsewhere - When the host of another leader saved its last backup.
 */
export async function backUpOnHost(
  site: HostBackupContext,
  client: EtcdClient,
  status: MemberStatus,
  elsewhere: number,
): Promise<void> {
  const { dirState, cluster, backups, authority, signal, now, did } = site;
  const { revision, clusterId } = status.header;
  const role = roleOf(status);
  // A store with an alarm rejects writes, but still needs backups.
  const stamp =
    role !== 'leaderless' && status.alarms.length === 0
      ? nextBackupStamp(await readBackupStamp(client, cluster, signal), formatHexId(clusterId), now())
      : undefined;
  const state: BackupState = {
    everyHours: backups.everyHours,
    role,
    revision,
    clusterSince: stamp?.since ?? 0,
    goodTimes: [elsewhere, (await goodBackup.read(dirState)) ?? 0],
    ownTimes: (await ownBackups(site)).map(({ savedAt }) => savedAt),
    forUpload: await backupForUpload.read(dirState),
    leaderless: await leaderlessBackup.read(dirState),
  };
  const step = nextBackupStep(state, now());
  if (step === 'none') return;
  if (step !== 'upload') {
    if (backups.createsFolder) await ensureFolder(backups.folder);
    await requireSpace(site, status);
    if (stamp !== undefined)
      await writeBackupStamp(client, cluster, { ...stamp, ...(authority && { authority }) }, signal).catch(
        ({ message }: Error) => did(`warning: the cluster ID and time were not recorded for this backup: ${message}`),
      );
    await saveAndRecord(site, client);
  }
  if (step === 'save') return;
  const [latest] = await ownBackups(site);
  assert(latest, 'a backup was saved');
  const { path, savedAt } = latest;
  if (step !== 'upload' && role === 'leaderless')
    await leaderlessBackup.write(dirState, { savedAt, revision, isUploaded: false });
  await backupForUpload.write(dirState, savedAt);
  await uploadBackup(site, path);
  const leaderless = await leaderlessBackup.read(dirState);
  if (leaderless?.savedAt === savedAt) await leaderlessBackup.write(dirState, { ...leaderless, isUploaded: true });
  else await goodBackup.write(dirState, savedAt);
}
