// Saves and uploads a backup on a member's host.

import assert from 'node:assert';
import { statfs } from 'node:fs/promises';
import { basename } from 'node:path';
import * as z from 'zod';
import { type EtcdClient, formatHexId, type MemberStatus } from '#cluster';
import { ensureFolder, listFolder } from '#pki';
import { WizardError } from '../../errors/errors.js';
import { backupRevisionsSchema } from '../../runtime/host-upkeep.js';
import { nextBackupStamp, readBackupStamp, writeBackupStamp } from '../../store/backup-stamp.js';
import { formatMegabytes } from '../../text/shown.js';
import { StateSection } from '../../workspace/state.js';
import { type BackupContext, saveAndPruneBackups, uploadBackup, usableBackups } from '../upkeep/backups.js';
import { nextBackupStep } from './backup-schedule.js';

/** The backups may share their disk with the member's data. */
const reserveBytes = 256 * 1024 * 1024;

/** When this host saved its last backup that had a leader, and reached the off-site storage. */
export const goodBackup = new StateSection('goodBackup', z.number());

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

/** Records the revision, so that listing the backups does not have to read them. */
async function saveAndRecord(site: BackupContext, client: EtcdClient): Promise<void> {
  const { path, revision } = await saveAndPruneBackups(site, client);
  const names = await listFolder(site.backups.folder);
  await backupRevisions.update(site.dir, (before = {}) => ({
    ...Object.fromEntries(Object.entries(before).filter(([name]) => names.includes(name))),
    [basename(path)]: revision,
  }));
}

/** Does nothing unless a backup is due. @param elsewhere when another host saved its last backup */
export async function backUpOnHost(
  site: BackupContext,
  client: EtcdClient,
  status: MemberStatus,
  elsewhere: number,
): Promise<void> {
  const { dir, cluster, backups, signal, now, did } = site;
  const { revision, clusterId } = status.header;
  const hasLeader = status.leader !== 0n;
  // A store with an alarm rejects writes, but still needs backups.
  const stamp =
    hasLeader && status.alarms.length === 0
      ? nextBackupStamp(await readBackupStamp(client, cluster, signal), formatHexId(clusterId), now())
      : undefined;
  const state = {
    everyHours: backups.everyHours,
    hasLeader,
    revision,
    clusterSince: stamp?.since ?? 0,
    goodTimes: [elsewhere, (await goodBackup.read(dir)) ?? 0],
    latest: (await usableBackups(site))[0]?.savedAt,
    leaderless: await leaderlessBackup.read(dir),
  };
  const step = nextBackupStep(state, now());
  if (step === 'none') return;
  if (step === 'save') {
    if (backups.createsFolder) await ensureFolder(backups.folder);
    await requireSpace(site, status);
    if (stamp !== undefined)
      await writeBackupStamp(client, cluster, stamp, signal).catch(({ message }: Error) =>
        did(`warning: the cluster ID and time were not recorded for this backup: ${message}`),
      );
    await saveAndRecord(site, client);
  }
  const [latest] = await usableBackups(site);
  assert(latest, 'a backup was saved');
  const { path, savedAt } = latest;
  if (step === 'save' && !hasLeader) await leaderlessBackup.write(dir, { savedAt, revision, isUploaded: false });
  await uploadBackup(site, path);
  const leaderless = await leaderlessBackup.read(dir);
  if (leaderless?.savedAt === savedAt) await leaderlessBackup.write(dir, { ...leaderless, isUploaded: true });
  else await goodBackup.write(dir, savedAt);
}
