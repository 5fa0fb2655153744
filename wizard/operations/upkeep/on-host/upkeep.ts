// The upkeep that a timer runs on each member's host. Every host saves backups. Only the leader's host uploads them and
// maintains the store, so these tasks never overlap, and any host may be down.

import { join } from 'node:path';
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
  replaceFile,
} from '#pki';
import { onDisk } from '../../../dir/dir-state.ts';
import type { Session } from '../../../dir/session.ts';
import { otherEndpoints } from '../../../doctor/members.ts';
import { isFragmented } from '../../../doctor/metrics.ts';
import { defragmentSequentially } from '../../../members/client/maintenance.ts';
import {
  type EndpointStatus,
  isLeader,
  requestStatus,
  respondingMembers,
  serves,
} from '../../../members/client/survey.ts';
import {
  lastBackupTime,
  readUpkeepReports,
  type UpkeepReport,
  writeUpkeepReport,
} from '../../../members/client/upkeep-reports.ts';
import { exporterFolder, type HostUpkeepSettings } from '../../../members/runtime/host-upkeep.ts';
import { firstMessage } from '../../../util/errors/suppressed.ts';
import { formatMegabytes } from '../../../util/format.ts';
import { again, poll } from '../../../util/poll.ts';
import { uploadDirCopy } from '../backups.ts';
import { compactOldHistory } from '../compact.ts';
import { failOnAlarm } from '../defragment.ts';
import { endGrantsOnHost } from './access.ts';
import { backUpOnHost, goodBackup, type HostBackupContext, newestBackupTime } from './backup.ts';
import { announceCaExpiry, checkExpiry, checkFreeSpace } from './checks.ts';
import { certificatePaths, type HostInstallation, readHostAuthority, readHostCa } from './installation.ts';

export interface HostUpkeepJob extends Pick<Session, 'signal' | 'now'> {
  readonly installation: HostInstallation;
  readonly settings: HostUpkeepSettings;
  did(text: string): void;
  failed(error: unknown): void;
}

type Connect = (endpoints: string[]) => EtcdClient;

async function defragment(job: HostUpkeepJob, local: EtcdClient, connect: Connect): Promise<void> {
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

const settleTimeoutMs = 30_000;
const settlePollMs = 500;

/**
 * Reads the member's status, and waits briefly for a leader. The timer may fire while the member restarts or the host
 * boots, which should not fail the upkeep unit.
 */
async function readSettledStatus(client: EtcdClient, endpoint: string, signal: AbortSignal): Promise<MemberStatus> {
  return poll({ intervalMs: settlePollMs, timeoutMs: settleTimeoutMs, signal }, async (isLate) => {
    if (isLate()) return client.status(endpoint, { signal });
    const response = await requestStatus(client, endpoint, { signal });
    return serves(response) ? response.status : again;
  });
}

/** One run of the timer. */
interface HostRun extends HostUpkeepJob {
  readonly errors: readonly string[];
  /** Awaits a task, and records its failure instead of throwing, so that the other tasks still run. */
  readonly attempt: <Result>(task: Promise<Result>) => Promise<Result | undefined>;
}

/** This host's member, if it responds and votes. */
interface Voter extends EndpointStatus {
  readonly client: EtcdClient;
  /** The last report of each host. */
  readonly reports: readonly UpkeepReport[];
}

function beginRun(job: HostUpkeepJob): HostRun {
  const errors: string[] = [];
  const recordFailure = (error: unknown): undefined => {
    job.signal.throwIfAborted();
    errors.push(firstMessage(error));
    job.failed(error);
  };
  return { ...job, errors, attempt: (task) => task.catch(recordFailure) };
}

/**
 * Runs all upkeep tasks on this host. A failed task does not stop the others.
 * @returns Whether all tasks succeeded.
 */
export async function runHostUpkeep(job: HostUpkeepJob): Promise<boolean> {
  const run = beginRun(job);
  const { installation, settings, signal, now, did, errors, attempt } = run;
  const { cluster, endpoint } = installation;
  const authority = (await attempt(readHostAuthority(installation))) ?? '';
  const site = {
    dir: settings.stateFolder,
    dirState: onDisk(settings.stateFolder),
    signal,
    now,
    did,
    cluster,
    authority,
    backups: settings.backups,
  };
  await ensureFolder(site.dir);
  const certificates = await checkCertificates(run);
  await attempt(checkFreeSpace(installation.dataFolder));

  const tls = await readClientFiles(installation.client ?? {});
  const connect: Connect = (endpoints) => EtcdClient.connect({ endpoints, tls });
  await using client = connect([endpoint]);
  const voter = await observeVoter(run, client);
  if (voter !== undefined) await runStoreTasks(run, site, voter, connect);
  const backupAt = Math.max(lastBackupTime(voter?.reports ?? []) ?? 0, (await goodBackup.read(site.dirState)) ?? 0);
  await attempt(writeMetrics(job, certificates, backupAt, errors.length));
  return errors.length === 0;
}

async function observeVoter(
  { installation, signal, attempt }: HostRun,
  client: EtcdClient,
): Promise<Voter | undefined> {
  const { cluster, endpoint } = installation;
  const status = await attempt(readSettledStatus(client, endpoint, signal));
  if (status === undefined || status.learner) return undefined;
  const reports = await readUpkeepReports(client, cluster, signal).catch(() => undefined);
  return { endpoint, status, client, reports: reports ?? [] };
}

async function runStoreTasks(run: HostRun, site: HostBackupContext, voter: Voter, connect: Connect): Promise<void> {
  const { settings, signal, attempt } = run;
  const { client, status, reports } = voter;
  const leads = isLeader(voter);
  const hasLeader = status.leader !== 0n;
  if (hasLeader) await attempt(endGrantsOnHost(run.installation, run));
  await attempt(backUpOnHost(site, client, status, leads ? (lastBackupTime(reports) ?? 0) : 0));
  // Without a leader, every host uploads its copy of DIR, because that may be the last copy.
  if (leads || !hasLeader) await attempt(uploadDirCopy(site, settings.dirCopy));
  if (leads) {
    if (!settings.keepHistory) await attempt(compactOldHistory(client, site));
    await attempt(defragment(run, client, connect));
    await attempt(failOnAlarm(client, signal));
  }
  if (hasLeader) await attempt(publishReport(run, site, voter));
}

async function publishReport(
  { installation: { cluster, member }, settings, signal, errors }: HostRun,
  site: HostBackupContext,
  { client, status, reports }: Voter,
): Promise<void> {
  // A new host inherits the backup time of the host that it replaced, because that host's off-site backups still exist.
  const inherited = reports.filter((each) => each.member === member && settings.backups.command !== undefined);
  const time = (await goodBackup.read(site.dirState)) ?? lastBackupTime(inherited);
  const newest = await newestBackupTime(site);
  const next: UpkeepReport = {
    member,
    memberId: formatHexId(status.header.memberId),
    ...(time !== undefined && { backupAt: new Date(time).toISOString() }),
    ...(newest !== undefined && { newestAt: new Date(newest).toISOString() }),
    node: process.versions.node,
    errors: [...errors],
  };
  // Write only changes, so that an idle store stays idle. Skip the write during an alarm, because a full store rejects
  // it.
  if (reports.some((each) => isDeepStrictEqual(each, next)) || status.alarms.length > 0) return;
  await writeUpkeepReport(client, cluster, next, signal);
}

/**
 * Checks the expiry of the host's certificates and its CA.
 * @returns The readable certificates by name, including `ca`.
 */
async function checkCertificates(run: HostRun): Promise<ReadonlyMap<string, Certificate>> {
  const { installation, now, attempt } = run;
  const certificates = new Map<string, Certificate>();
  for (const [name, path] of Object.entries(certificatePaths(installation))) {
    const certificate = await attempt(readCertificate(path));
    if (certificate !== undefined) certificates.set(name, certificate);
  }
  await attempt(checkExpiry(certificates, now()));
  const ca = await attempt(readHostCa(installation));
  if (ca === undefined) return certificates;
  await attempt(announceCaExpiry(ca, now(), run.did));
  return certificates.set('ca', ca);
}
