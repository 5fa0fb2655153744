// The upkeep that a timer runs on each member's host. Every host saves backups. Only the leader's host uploads them and
// maintains the store, so these tasks never overlap, and any host may be down.

import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { Gauge, Registry } from 'prom-client';
import type { MemberStatus } from '#cluster';
import { EtcdClient, formatHexId } from '#cluster';
import {
  type Certificate,
  ensureFolder,
  isFolder,
  publicMode,
  readCertificate,
  readClientFiles,
  readText,
  renewalTime,
  replaceFile,
} from '#pki';
import { enforceEndDates } from '../../../access/end-dates.js';
import { caAnnouncementTime, dueTime } from '../../../certificates/due.js';
import { defragmentSequentially, isLeader, respondingMembers } from '../../../client/maintenance.js';
import {
  lastBackupTime,
  readUpkeepReports,
  type UpkeepReport,
  writeUpkeepReport,
} from '../../../client/upkeep-reports.js';
import { otherEndpoints } from '../../../doctor/members.js';
import { isFragmented } from '../../../doctor/metrics.js';
import { WizardError } from '../../../errors/errors.js';
import { describeLowDisk, lowDiskBytes } from '../../../runtime/host-disks.js';
import type { HostUpkeepSettings } from '../../../runtime/host-upkeep.js';
import { successfulResults } from '../../../util/concurrent.js';
import { formatMegabytes } from '../../../util/format.js';
import type { Session } from '../../../workspace/session.js';
import { uploadDirCopy } from '../backups.js';
import { compactOldHistory } from '../compact.js';
import { failOnAlarm } from '../defragment.js';
import { backUpOnHost, goodBackup, newestBackupTime } from './backup.js';
import { certificatePaths, type HostInstallation, readHostAuthority, readHostCa } from './installation.js';

const exporterFolder = '/var/lib/prometheus/node-exporter';

export interface HostUpkeepJob extends Pick<Session, 'signal' | 'now'> {
  readonly installation: HostInstallation;
  readonly settings: HostUpkeepSettings;
  did(text: string): void;
  failed(error: unknown): void;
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

async function revokeExpiredRoles(
  { installation, now, signal, did }: HostUpkeepJob,
  client: EtcdClient,
): Promise<void> {
  if (installation.client === undefined) return;
  for (const step of await enforceEndDates(client, await readText(installation.client.key), now(), signal))
    if (step.does === 'take-role') did(`revoked role ${step.role} from user ${step.user}: its end date has passed`);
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

const settleTimeoutMs = 30_000;
const settlePollMs = 500;

/** The timer may fire while the member restarts or the host boots, which is no reason for its unit to fail. */
async function readSettledStatus(client: EtcdClient, endpoint: string, signal: AbortSignal): Promise<MemberStatus> {
  const deadline = performance.now() + settleTimeoutMs;
  while (performance.now() < deadline) {
    const [status] = await successfulResults([client.status(endpoint, { signal })], signal);
    if (status !== undefined && status.leader !== 0n) return status;
    await delay(settlePollMs, undefined, { signal });
  }
  return client.status(endpoint, { signal });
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
  const authority = (await attempt(readHostAuthority(installation))) ?? '';
  const site = { dir: settings.stateFolder, signal, now, did, cluster, authority, backups: settings.backups };
  await ensureFolder(site.dir);
  const certificates = new Map<string, Certificate>();
  for (const [name, path] of Object.entries(certificatePaths(installation)))
    certificates.set(name, await readCertificate(path));
  await attempt(checkExpiry(certificates, now()));
  const ca = await attempt(readHostCa(installation));
  if (ca !== undefined) {
    certificates.set('ca', ca);
    await attempt(announceCaExpiry(job, ca));
  }
  await attempt(checkFreeSpace(installation.dataFolder));

  const tls = await readClientFiles(installation.client ?? {});
  const connect = (endpoints: string[]): EtcdClient => EtcdClient.connect({ endpoints, tls });
  const client = connect([endpoint]);
  try {
    const status = await attempt(readSettledStatus(client, endpoint, signal));
    const own = status && !status.learner ? { endpoint, status } : undefined;
    const reports = (own && (await readUpkeepReports(client, cluster, signal).catch(() => undefined))) ?? [];
    const report = async ({ header, alarms }: MemberStatus): Promise<void> => {
      // The off-site backups of a host that was replaced still exist.
      const inherited = reports.filter((each) => each.member === member && settings.backups.command !== undefined);
      const time = (await goodBackup.read(site.dir)) ?? lastBackupTime(inherited);
      const newest = await newestBackupTime(site);
      const next: UpkeepReport = {
        member,
        memberId: formatHexId(header.memberId),
        ...(time !== undefined && { backupAt: new Date(time).toISOString() }),
        ...(newest !== undefined && { newestAt: new Date(newest).toISOString() }),
        errors: [...errors],
      };
      // Write only changes, so that an idle store stays idle. A full store rejects writes.
      if (reports.some((each) => isDeepStrictEqual(each, next)) || alarms.length > 0) return;
      await writeUpkeepReport(client, cluster, next, signal);
    };
    const leads = own !== undefined && isLeader(own);
    if (leads) await attempt(revokeExpiredRoles(job, client));
    if (own !== undefined) {
      await attempt(backUpOnHost(site, client, own.status, leads ? (lastBackupTime(reports) ?? 0) : 0));
      // Without a leader, every host uploads what it has: it may be the last copy.
      if (leads || own.status.leader === 0n) await attempt(uploadDirCopy(site, settings.dirCopy));
    }
    if (leads) {
      if (!settings.keepHistory) await attempt(compactOldHistory(client, site));
      await attempt(defragment(job, client, connect));
      await attempt(failOnAlarm(client, signal));
    }
    if (own !== undefined && own.status.leader !== 0n) await attempt(report(own.status));
    const backupAt = Math.max(lastBackupTime(reports) ?? 0, (await goodBackup.read(site.dir)) ?? 0);
    await attempt(writeMetrics(job, certificates, backupAt, errors.length));
  } finally {
    client.close();
  }
  return errors.length === 0;
}

async function checkFreeSpace(folder: string): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize >= lowDiskBytes) return;
  throw new WizardError('files-refused', describeLowDisk(bavail * bsize), { hint: `free some space in ${folder}` });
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

/** Logs it for a year, and fails once the CA is due. */
async function announceCaExpiry({ now, did }: HostUpkeepJob, ca: Certificate): Promise<void> {
  const what = `the CA expires ${ca.notAfter.toISOString()}, and the cluster stops then`;
  const hint = 'on the machine with DIR: quorate cert rotate-ca';
  if (now() >= dueTime('ca', ca)) throw new WizardError('rotation', what, { hint });
  if (now() >= caAnnouncementTime(ca)) did(`${what}; ${hint}`);
}
