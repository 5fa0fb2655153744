// The upkeep that a timer runs on each member's host. Only the leader's host maintains the store, so runs never overlap
// and any host may be down.

import assert from 'node:assert';
import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Gauge, Registry } from 'prom-client';
import * as z from 'zod';
import { EtcdClient } from '#cluster';
import {
  type Certificate,
  ensureFolder,
  isFolder,
  publicMode,
  readCertificate,
  readClientFiles,
  renewalTime,
  replaceFile,
} from '#pki';
import { otherEndpoints } from '../../doctor/members.js';
import { isFragmented } from '../../doctor/metrics.js';
import { WizardError } from '../../errors.js';
import { isInFuture } from '../../future.js';
import type { HostUpkeepSettings } from '../../runtime/host-upkeep.js';
import type { Session } from '../../session.js';
import { formatMegabytes } from '../../shown.js';
import { defragmentSequentially, type EndpointStatus, isLeader, respondingMembers } from '../../store/maintenance.js';
import { lastBackupTime, readUpkeepReports, type UpkeepReport, writeUpkeepReport } from '../../store/upkeep-reports.js';
import { StateSection } from '../../workspace/state.js';
import {
  type BackupContext,
  saveAndPruneBackups,
  uploadBackup,
  uploadDirCopy,
  usableBackups,
} from '../upkeep/backups.js';
import { compactOldHistory } from '../upkeep/compact.js';
import { failOnAlarm } from '../upkeep/defragment.js';
import { certificatePaths, type HostInstallation } from './installation.js';

const hourMs = 3_600_000;
/** The backups may share their disk with the member's data. */
const reserveBytes = 256 * 1024 * 1024;
const exporterFolder = '/var/lib/prometheus/node-exporter';

/** When this host saved its last backup that also reached the off-site storage. */
const goodBackup = new StateSection('goodBackup', z.number());

export interface HostUpkeepJob extends Pick<Session, 'signal' | 'now'> {
  readonly installation: HostInstallation;
  readonly settings: HostUpkeepSettings;
  did(text: string): void;
  failed(error: unknown): void;
}

async function requireSpace({ backups }: BackupContext, { status }: EndpointStatus): Promise<void> {
  const disk = await statfs(backups.folder).catch(() => undefined);
  const needed = status.dbSize * (backups.recipients.length > 0 ? 2 : 1) + reserveBytes;
  if (disk === undefined || disk.bavail * disk.bsize >= needed) return;
  const what = `${backups.folder} has ${formatMegabytes(disk.bavail * disk.bsize)} free, and a backup needs ${formatMegabytes(needed)}, including a safety margin`;
  throw new WizardError('files-refused', what, {
    hint: 'free some space, or set upkeep.backups.hostFolder or keep in the plan',
  });
}

/** @param elsewhere when another host saved its last backup */
async function backUp(site: BackupContext, client: EtcdClient, own: EndpointStatus, elsewhere: number): Promise<void> {
  const { dir, backups, now } = site;
  // Half an hour less, because the timer's delay varies.
  const isRecent = (time = 0): boolean =>
    !isInFuture(time, now()) && now().getTime() - time < (backups.everyHours - 0.5) * hourMs;
  if (isRecent(elsewhere) || isRecent(await goodBackup.read(dir))) return;
  // After a failed upload, retry only the upload: more snapshots would rotate out good backups.
  if (!isRecent((await usableBackups(site))[0]?.savedAt)) {
    if (backups.createsFolder) await ensureFolder(backups.folder);
    await requireSpace(site, own);
    await saveAndPruneBackups(site, client);
  }
  const [latest] = await usableBackups(site);
  assert(latest, 'a backup was saved');
  await uploadBackup(site, latest.path);
  await goodBackup.write(dir, latest.savedAt);
}

async function defragment(
  job: HostUpkeepJob,
  local: EtcdClient,
  connect: (endpoints: string[]) => EtcdClient,
): Promise<void> {
  const { signal, did } = job;
  const client = connect([...local.endpoints, ...(await otherEndpoints(local, signal))]);
  const work = async (): Promise<void> => {
    const sparse = (await respondingMembers(client, signal)).filter(({ status }) => isFragmented(status));
    for await (const { endpoint, freedBytes } of defragmentSequentially(client, sparse, signal)) {
      did(`defragmented ${endpoint}: ${formatMegabytes(freedBytes)} freed`);
      if (!(await respondingMembers(local, signal)).some(isLeader)) return;
    }
  };
  await work().finally(() => client.close());
}

async function writeMetrics(
  { installation, settings }: HostUpkeepJob,
  certificates: ReadonlyMap<string, Certificate>,
  backupAt: number,
  errors: number,
): Promise<void> {
  if (!(await isFolder(exporterFolder))) return;
  const registry = new Registry();
  registry.setDefaultLabels({ cluster: installation.cluster, member: installation.member });
  const gauge = (name: string, help: string, labelNames: readonly string[] = []) =>
    new Gauge({ name: `quorate_host_${name}`, help, labelNames, registers: [registry] });
  gauge('backup_timestamp_seconds', 'Time of the last good backup of any host, 0 without one.').set(backupAt / 1000);
  gauge('upkeep_errors', 'Errors of the last upkeep on this host.').set(errors);
  const expiry = gauge('certificate_not_after_timestamp_seconds', 'Expiry time of a certificate on this host.', [
    'name',
  ]);
  for (const [name, { notAfter }] of certificates) expiry.set({ name }, notAfter.getTime() / 1000);
  await replaceFile(join(exporterFolder, settings.metricsFile), await registry.metrics(), publicMode);
}

/** Runs all tasks; a failure in one does not stop the others. @returns whether all succeeded */
export async function runHostUpkeep(job: HostUpkeepJob): Promise<boolean> {
  const { installation, settings, signal, now, did } = job;
  const { cluster, member, endpoint } = installation;
  const errors: string[] = [];
  const attempt = <Result>(task: Promise<Result>): Promise<Result | undefined> =>
    task.catch((error: unknown) => {
      signal.throwIfAborted();
      errors.push(error instanceof Error ? error.message : String(error));
      job.failed(error);
      return undefined;
    });
  const site = { dir: settings.stateFolder, signal, now, did, cluster, backups: settings.backups };
  await ensureFolder(site.dir);
  const certificates = new Map<string, Certificate>();
  for (const [name, path] of Object.entries(certificatePaths(installation)))
    certificates.set(name, await readCertificate(path));
  await attempt(checkExpiry(certificates, now()));

  const tls = await readClientFiles(installation.client ?? {});
  const connect = (endpoints: string[]): EtcdClient => EtcdClient.connect({ endpoints, tls });
  const client = connect([endpoint]);
  try {
    const status = await attempt(client.status(endpoint, { signal }));
    const own = status && !status.learner ? { endpoint, status } : undefined;
    const reports = (own && (await readUpkeepReports(client, cluster, signal).catch(() => undefined))) ?? [];
    const report = async (): Promise<void> => {
      const time = await goodBackup.read(site.dir);
      const next: UpkeepReport = {
        member,
        ...(time !== undefined && { backupAt: new Date(time).toISOString() }),
        errors: [...errors],
      };
      // Write only changes, so that an idle store stays idle. A full store rejects writes.
      if (reports.some((each) => isDeepStrictEqual(each, next)) || own?.status.alarms.length !== 0) return;
      await writeUpkeepReport(client, cluster, next, signal);
    };
    const leads = own !== undefined && isLeader(own);
    // Without a leader, every host saves a snapshot: it may be the last copy of the data.
    if (own !== undefined && (leads || own.status.leader === 0n)) {
      // The report identifies the cluster in a snapshot, so write it before the first backup.
      if (leads && reports.length === 0) await attempt(report());
      await attempt(backUp(site, client, own, leads ? (lastBackupTime(reports) ?? 0) : 0));
      await attempt(uploadDirCopy(site, settings.dirCopy));
    }
    if (leads) {
      if (!settings.keepHistory) await attempt(compactOldHistory(client, site));
      await attempt(defragment(job, client, connect));
      await attempt(failOnAlarm(client, signal));
    }
    if (own !== undefined && own.status.leader !== 0n) await attempt(report());
    const backupAt = Math.max(lastBackupTime(reports) ?? 0, (await goodBackup.read(site.dir)) ?? 0);
    await attempt(writeMetrics(job, certificates, backupAt, errors.length));
  } finally {
    client.close();
  }
  return errors.length === 0;
}

/** Reports expiring certificates, which upkeep on the machine with DIR should have renewed long before. */
async function checkExpiry(certificates: ReadonlyMap<string, Certificate>, now: Date): Promise<void> {
  const due = [...certificates].filter(([, certificate]) => now >= renewalTime(certificate));
  if (due.length === 0) return;
  const what = due
    .map(([name, { notAfter }]) => `the ${name} certificate expires ${notAfter.toISOString()}`)
    .join('; ');
  throw new WizardError('key-elsewhere', what, { hint: 'on the machine with DIR: quorate upkeep' });
}
