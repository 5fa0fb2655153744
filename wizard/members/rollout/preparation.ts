// Prepares a running cluster for another minor version of etcd. No step stops a member or changes a setting, and each
// can be repeated, so an interrupted upgrade needs no record.

import { join } from 'node:path';
import { ClusterError, type EtcdClient } from '#cluster';
import { ensureFolder, pathExists } from '#pki';
import { currentJob } from '../../dir/job.ts';
import { effectiveSettings, type Member } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames } from '../../util/format.ts';
import { again, poll } from '../../util/poll.ts';
import { backupFolder, defaultBackupFolder } from '../client/backup-files.ts';
import { type MemberVersions, readRunningVersions } from '../client/etcd-versions.ts';
import { responseTimeoutMs } from '../client/health.ts';
import { saveRaftSnapshots } from '../client/raft-snapshots.ts';
import { chooseSnapshotSource, saveSnapshot, snapshotName } from '../client/snapshot-save.ts';
import { checksV2Store, minorOf, type Preparation } from '../engine/etcd-upgrades.ts';
import type { MinorChange, OwnDriver, RolloutStep } from '../runtime/driver.ts';
import type { Workspace } from '../workspace.ts';
import { isStaging } from './member-work.ts';
import type { Rollout } from './model.ts';

/** etcd's leader decides the cluster version every 4 s, and each member then migrates its storage within 4 s. */
const versionTimeoutMs = 60_000;
const pollMs = 250;

/**
 * Inserts the preparations before the first phase that could make a member start with the other version. A release is
 * tested first, and revocations do not wait. Pure.
 */
export function withPreparations({ phases }: Rollout, change: MinorChange): Rollout['phases'] {
  const isHarmless = (step: RolloutStep): boolean =>
    isStaging(step) || (step.kind === 'upload' && step.scope === 'certificates');
  const at = phases.findIndex((phase) => !phase.every(isHarmless));
  const preparations = change.preparations.map((kind) =>
    change.members.map((member): RolloutStep => ({ kind, member, scope: 'version', version: change.to })),
  );
  return phases.toSpliced(at, 0, ...preparations);
}

export interface PreparationSite {
  readonly workspace: Workspace;
  /** A client for all members. */
  readonly client: EtcdClient;
  /** The members that run the present version, with the addresses at which they run. */
  readonly members: readonly Member[];
  /** The version that they change to. */
  readonly version: string;
}

async function saveBackup({ workspace, client }: PreparationSite): Promise<void> {
  const { plan, dir, signal, now, report } = workspace;
  // The plan's folder may exist only on the hosts.
  const planned = backupFolder(plan, dir);
  const folder = (await pathExists(planned)) ? planned : defaultBackupFolder(dir);
  await ensureFolder(folder);
  const path = join(folder, snapshotName(plan.cluster.name, now()));
  const { endpoint } = await chooseSnapshotSource(client, signal);
  await saveSnapshot({ client, endpoint, path, force: true, signal, progress: () => {} });
  const { driver } = workspace.runtime;
  if (currentJob() === undefined || driver.kind !== 'ssh') return report.done(`saved a snapshot to ${path}`);
  // A job's own files are deleted when it ends.
  const stored = await (await driver.openSharedHosts(workspace)).storeSnapshot(path);
  report.done(`saved a snapshot to ${stored.path} on the hosts of ${formatNames(stored.names)}`);
}

/** Waits until every member reports versions that pass the test. */
async function awaitVersions(
  { workspace: { dir, signal }, members }: Pick<PreparationSite, 'workspace' | 'members'>,
  minor: number,
  isReached: (versions: MemberVersions) => boolean,
): Promise<void> {
  await poll({ intervalMs: pollMs, timeoutMs: versionTimeoutMs, signal }, async (isLate) => {
    const running = await readRunningVersions(members, dir, signal);
    const behind = members.flatMap(({ name }) => {
      const versions = running.get(name);
      return versions !== undefined && isReached(versions) ? [] : name;
    });
    if (behind.length === 0) return undefined;
    if (isLate())
      throw new WizardError(
        'unhealthy',
        `the data of ${formatNames(behind)} did not reach the format of etcd 3.${minor}`,
        {
          hint: `that needs all members to run 3.${minor} or later; start those that ${command('status')} reports as down, and run the same command again`,
        },
      );
    return again;
  });
}

/**
 * Ends a downgrade that is enabled, because etcd would keep the cluster version low until it is complete. The request
 * fails if there is none.
 */
export const cancelDowngrade = (client: EtcdClient): Promise<void> =>
  client.cancelDowngrade({ timeoutMs: responseTimeoutMs }).catch((error: unknown) => {
    if (!(error instanceof ClusterError)) throw error;
  });

/** Cancels a downgrade, and waits until the data has the members' own version again. */
export async function abandonDowngrade(site: Pick<PreparationSite, 'workspace' | 'client' | 'members'>): Promise<void> {
  const { workspace, client, members } = site;
  await cancelDowngrade(client);
  const running = await readRunningVersions(members, workspace.dir, workspace.signal);
  const own = Math.min(...[...running.values()].map(({ etcdserver }) => minorOf(etcdserver) ?? 0));
  await awaitVersions(site, own, ({ etcdcluster }) => minorOf(etcdcluster) === own);
  workspace.report.done('cancelled the downgrade of etcd');
}

/** A member that reports the present cluster version has applied all entries of the version before it. */
async function saveRaftSnapshotsAfterOldEntries(site: PreparationSite): Promise<void> {
  const { workspace, client, members, version } = site;
  const present = (minorOf(version) ?? 0) - 1;
  await cancelDowngrade(client);
  await awaitVersions(site, present, ({ etcdcluster }) => minorOf(etcdcluster) === present);
  await saveRaftSnapshots(workspace, client, members);
}

/** Runs after the Raft snapshots, because only those show what the v2 store contains now. */
export async function checkV2Store({ plan }: Workspace, driver: OwnDriver, members: readonly Member[]): Promise<void> {
  const checked = members.filter((each) => checksV2Store(effectiveSettings(plan, each)));
  const found = await mapConcurrent(checked, async ({ name }) => ((await driver.hasV2Keys(name)) ? [name] : []));
  if (found.flat().length === 0) return;
  const what = `the data of ${formatNames(found.flat())} has keys of the v2 API, with which etcd 3.6 does not start; no member was stopped`;
  throw new WizardError('host-unfit', what, {
    hint: 'migrate and delete them with etcd 3.5; or, to discard them, upgrade with the setting v2-deprecation: write-only-skip-check',
  });
}

/**
 * etcd accepts a downgrade only from the cluster version that its members have. So an earlier downgrade is cancelled,
 * after which that version catches up within seconds.
 */
async function requestDowngrade({ workspace: { signal }, client }: PreparationSite, target: number): Promise<void> {
  await poll({ intervalMs: pollMs, timeoutMs: versionTimeoutMs, signal }, async (isLate) => {
    try {
      return await client.enableDowngrade(`3.${target}`, { signal });
    } catch (error) {
      const code = error instanceof ClusterError ? error.code : undefined;
      const isEarly = code === 'downgrade-in-process' || code === 'invalid-downgrade-target';
      if (!isEarly || isLate()) throw error;
      await cancelDowngrade(client);
    }
    return again;
  });
}

async function enableDowngrade(site: PreparationSite): Promise<void> {
  const { workspace, client, members, version } = site;
  const target = minorOf(version) ?? 0;
  const isConverted = ({ etcdcluster, storage = '' }: MemberVersions): boolean =>
    minorOf(etcdcluster) === target && (minorOf(storage) ?? target) <= target;
  // Otherwise the cluster version is low already, and a member that is older or down keeps it so.
  if (members.length === workspace.plan.members.length) await requestDowngrade(site, target);
  await awaitVersions(site, target, isConverted).catch(async (error: unknown) => {
    if (error instanceof WizardError) await cancelDowngrade(client);
    throw error;
  });
}

/** The preparations that need only a client, and no access to the members' data. */
type ClusterPreparation = Exclude<Preparation, 'check-v2-store'>;

export const preparations: Readonly<Record<ClusterPreparation, (site: PreparationSite) => Promise<void>>> = {
  'save-snapshot': saveBackup,
  'save-raft-snapshot': saveRaftSnapshotsAfterOldEntries,
  'enable-downgrade': enableDowngrade,
};
