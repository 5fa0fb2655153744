import { join, resolve } from 'node:path';
import type { EtcdClient } from '#cluster';
import { type SnapshotStatus, snapshotStatus as statusOf } from '#cluster/snapshots';
import { ensureFolder } from '#pki';
import { recordNamedSnapshot } from '../../../../dir/named-snapshots.ts';
import { recordSavedSnapshot } from '../../../../dir/saved-snapshots.ts';
import { keepOutOfGit, refuseGitPaths } from '../../../../dir/secret-outputs.ts';
import { savedSnapshotsFolder } from '../../../../members/client/backup-files.ts';
import { responseTimeoutMs } from '../../../../members/client/health.ts';
import { chooseSnapshotSource, saveSnapshot, snapshotName } from '../../../../members/client/snapshot-save.ts';
import { hasResponded, isReachable, requestStatus } from '../../../../members/client/survey.ts';
import { tryConnect } from '../../../../members/client/transport.ts';
import type { HostInstallation } from '../../../../operations/upkeep/on-host/installation.ts';
import { saveSnapshotFromDataDir } from '../../../../operations/upkeep/on-host/snapshot.ts';
import { hostOfUrl, httpsPortOf } from '../../../../plan/address.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatFileSize, pluralize } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { findHostInstallation, hostConnectionOptions } from '../on-host.ts';
import { readPlan } from '../plan-file.ts';
import { openStore, withClient } from '../store-connection.ts';

export async function snapshotSaveCommand(context: Context, given: Options<'snapshot save'>): Promise<CommandResult> {
  const { terminal, signal, now } = context;
  const installation = await findHostInstallation(context, given);
  const cluster =
    installation?.cluster ?? (given.endpoints === undefined ? (await readPlan(context)).cluster.name : 'etcd');
  const dir = installation === undefined && given.endpoints === undefined ? context.dir : undefined;
  const path = await prepareFile(given.file, snapshotName(cluster, now()), dir);
  const target = { path, force: given.force === true, signal };
  terminal.holdMessages();
  const obstacle = installation && (await findObstacle(context, installation));
  const { endpoint, status } =
    installation !== undefined && obstacle !== undefined
      ? await saveFromDisk(context, installation, target, obstacle)
      : await withClient(context, given, (client) => saveRunning(context, client, given.endpoint, target));
  // A backup must not fail on a read-only DIR. Without the entry, a restore only trusts the snapshot's users less.
  if (dir !== undefined) await recordSavedSnapshot(dir, target.path).catch(() => {});
  if (dir !== undefined && given.file !== undefined) await recordNamedSnapshot(dir, path, now()).catch(() => {});
  const { revision, keys, size } = status;
  terminal.detail(`it has revision ${revision}, and is from ${endpoint}`);
  return {
    json: () => ({ file: target.path, endpoint, ...statusJson(status) }),
    text: () => terminal.resultForScripts(target.path),
    summary: {
      headline: `saved ${terminal.path(target.path)} (${pluralize(keys, 'key')}, ${formatFileSize(size)}, verified)`,
    },
  };
}

/**
 * Returns the path to write. A snapshot has all values and password hashes, so it must stay out of git.
 * @param dir - Undefined on a member's host, and with `--endpoints`. The default is then the working folder.
 */
async function prepareFile(given: string | undefined, usualName: string, dir: string | undefined): Promise<string> {
  if (given !== undefined || dir === undefined) {
    const path = resolve(given ?? usualName);
    await refuseGitPaths([path], dir === undefined ? undefined : 'omit the file to save it in DIR/backups/saved');
    return path;
  }
  const path = join(savedSnapshotsFolder(dir), usualName);
  await keepOutOfGit([path]);
  await ensureFolder(savedSnapshotsFolder(dir));
  return path;
}

type Target = Parameters<typeof saveSnapshotFromDataDir>[1];

/** Says why the member on this host can't send a snapshot. Undefined if it can. */
async function findObstacle(context: Context, installation: HostInstallation): Promise<string | undefined> {
  const url = new URL(installation.endpoint);
  if ((await tryConnect({ host: hostOfUrl(url), port: httpsPortOf(url) }, responseTimeoutMs)) !== 'open')
    return 'is stopped';
  // An open port is not enough: etcd accepts connections while it waits for a quorum, but does not respond.
  const { client } = await openStore(context, hostConnectionOptions(installation));
  const { signal } = context;
  const response = await requestStatus(client, installation.endpoint, { signal }).finally(() => client.close());
  if (hasResponded(response)) return undefined;
  return isReachable(response) ? `responds with an error (${response.error.message})` : 'is stopped';
}

async function saveFromDisk({ terminal }: Context, installation: HostInstallation, target: Target, obstacle: string) {
  const status = await saveSnapshotFromDataDir(installation, target);
  terminal.warn(`${installation.member} ${obstacle}, so the latest writes may be missing`);
  return { endpoint: installation.dataFolder, status };
}

async function saveRunning(
  { terminal, signal }: Context,
  client: EtcdClient,
  asked: string | undefined,
  target: Target,
) {
  if (asked !== undefined) {
    checkEndpoint(asked, client.endpoints);
    // Checks that the member responds, because a snapshot may take minutes to begin.
    await client.status(asked, { signal });
  }
  const { endpoint, hasLeader } =
    asked === undefined ? await chooseSnapshotSource(client, signal) : { endpoint: asked, hasLeader: true };
  if (!hasLeader) terminal.warn('the cluster has no leader, so the latest writes may be missing');
  const progress = (done: number, whole: number | undefined): void =>
    terminal.progress(
      whole === undefined
        ? `waiting for ${endpoint} to create the snapshot`
        : `${formatFileSize(done)} of ${formatFileSize(whole)} from ${endpoint}`,
    );
  return { endpoint, status: await saveSnapshot({ ...target, client, endpoint, progress }) };
}

function checkEndpoint(endpoint: string, known: readonly string[]): void {
  if (known.includes(endpoint)) return;
  throw usageError(`the plan has no member at --endpoint ${endpoint}`, `endpoints of the plan: ${known.join(', ')}`);
}

/** Converts a snapshot's status to JSON, with the field names that etcdutl uses. */
const statusJson = ({ hash, revision, keys, rows, size, version, hasDigest }: SnapshotStatus) => ({
  hash,
  revision,
  totalKey: keys,
  totalSize: size,
  version,
  revisions: rows,
  checksum: hasDigest ? 'verified' : 'missing',
});

export async function snapshotStatusCommand(
  { terminal, signal }: Context,
  { file }: Options<'snapshot status'>,
): Promise<CommandResult> {
  const path = resolve(file);
  const progress = (done: number, whole: number): void =>
    terminal.progress(`checking ${formatFileSize(done)} of ${formatFileSize(whole)}`);
  const status = await statusOf(path, { signal, progress });
  return {
    json: () => statusJson(status),
    text() {
      for (const line of lines(status)) terminal.result(line);
    },
  };
}

function lines({ hash, revision, keys, rows, size, version, hasDigest }: SnapshotStatus): readonly string[] {
  return [
    `hash       ${hash.toString(16).padStart(8, '0')}`,
    `revision   ${revision}`,
    `keys       ${keys}, ${rows} rows in all buckets`,
    `size       ${formatFileSize(size)}`,
    `version    ${version === '' ? 'unknown, before etcd 3.6' : version}`,
    `checksum   ${hasDigest ? 'SHA-256 verified' : 'none, as in a db file from a data folder'}`,
  ];
}
