import { link, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ClusterError, connectionFailureOf, type EtcdClient } from '#cluster';
import type { SnapshotStatus } from '#cluster/snapshots';
import { isNonRegularFile, pathExists, privateMode, syncFolder } from '#pki';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { hasResponded, requestStatus, serves, slowMemberTimeoutMs, surveyTimeoutMs } from './survey.ts';

interface SaveOptions {
  readonly client: EtcdClient;
  /** Of the member to save from. */
  readonly endpoint: string;
  readonly path: string;
  /** Overwrites an existing file. */
  readonly force: boolean;
  readonly signal: AbortSignal;
  /** Progress in bytes; `whole` is undefined until the first chunk arrives. */
  readonly progress: (done: number, whole: number | undefined) => void;
}

/** `demo-20261126T061500Z.db` */
export const snapshotName = (cluster: string, now: Date): string =>
  `${cluster}-${now.toISOString().replace(/[-:]|\.\d+/g, '')}.db`;

/** When a snapshot of this cluster was saved, in ms since 1970, from its name; undefined for other names. */
export function snapshotTime(cluster: string, name: string): number | undefined {
  const stamp = name.startsWith(`${cluster}-`) ? name.slice(cluster.length + 1) : '';
  const [, date, hours, minutes, seconds] = /^(\d{8})T(\d\d)(\d\d)(\d\d)Z\.db$/.exec(stamp) ?? [];
  if (date === undefined) return undefined;
  return Date.parse(`${date.replace(/(....)(..)(..)/, '$1-$2-$3')}T${hours}:${minutes}:${seconds}Z`);
}

/** The member writes the whole snapshot to its disk before it sends the first chunk. */
const pieceWithinMs = 300_000;

/**
 * Saves a snapshot of a member to a file that appears complete, verified and synced, or not at all.
 * @throws {@link WizardError} `files-refused`, ClusterError
 */
export function saveSnapshot({ client, endpoint, progress, ...target }: SaveOptions): Promise<SnapshotStatus> {
  async function* download(): AsyncGenerator<Uint8Array> {
    let done = 0;
    progress(done, undefined);
    for await (const { bytes, remaining } of client.snapshot(endpoint, {
      signal: target.signal,
      timeoutMs: pieceWithinMs,
    })) {
      yield bytes;
      done += bytes.length;
      progress(done, done + remaining);
    }
  }
  return writeSnapshot(download(), endpoint, target);
}

/**
 * Like `saveSnapshot`, for any stream.
 * @param source - for messages
 * @throws {@link WizardError} `files-refused`, ClusterError
 */
export async function writeSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  source: string,
  { path, force, signal }: Pick<SaveOptions, 'path' | 'force' | 'signal'>,
): Promise<SnapshotStatus> {
  // The rename would replace a device or a pipe.
  if (await isNonRegularFile(path)) throw notAFile(path);
  if (!force && (await pathExists(path))) throw exists(path);
  const part = `${path}.part-${process.pid}`;
  try {
    const file = await open(part, 'wx', privateMode);
    try {
      for await (const bytes of chunks)
        for (let written = 0; written < bytes.length;) written += (await file.write(bytes, written)).bytesWritten;
      await file.sync();
    } finally {
      await file.close();
    }
    // It loads the whole store, which commands that only list backups do not need.
    const { snapshotStatus } = await import('#cluster/snapshots');
    const status = await snapshotStatus(part, { signal });
    if (!status.hasDigest) throw withoutDigest(source);
    await (force ? rename(part, path) : moveToFree(part, path));
    await syncFolder(dirname(path));
    return status;
  } catch (error) {
    throw failureOf(error, path);
  } finally {
    await rm(part, { force: true });
  }
}

/** link(2) fails when a file has appeared meanwhile; not every file system has links. */
async function moveToFree(part: string, path: string): Promise<void> {
  try {
    await link(part, path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST' || (await pathExists(path))) throw exists(path);
    await rename(part, path);
  }
}

const exists = (path: string): WizardError =>
  new WizardError('files-refused', `${path} already exists`, { path, hint: 'name another file, or --force' });

const notAFile = (path: string): WizardError =>
  new WizardError('files-refused', `${path} is not a regular file`, { path, hint: 'name a file' });

const withoutDigest = (endpoint: string): ClusterError =>
  new ClusterError('snapshot-damaged', `the snapshot from ${endpoint} has no SHA-256 at its end`, {
    endpoint,
    hint: 'ask another member: --endpoint',
  });

const reasons: Readonly<Record<string, readonly [reason: string, hint: string]>> = {
  ENOSPC: ['no space left on the device', 'free some space, or specify a file on another disk'],
  EDQUOT: ['disk quota exceeded', 'free some space, or specify a file on another disk'],
  ENOENT: ['its folder does not exist', 'create it, or name another file'],
  ENOTDIR: ['a part of its path is not a folder', 'name another file'],
  EACCES: ['permission denied', 'name another file'],
  EROFS: ['the file system is read-only', 'name another file'],
};

function failureOf(error: unknown, path: string): unknown {
  const known = error instanceof Error && 'code' in error ? reasons[String(error.code)] : undefined;
  if (known === undefined) return error;
  const [reason, hint] = known;
  return new WizardError('files-refused', `${path} can't be written: ${reason}`, { path, cause: error, hint });
}

/** The member to save a snapshot from. */
export interface SnapshotSource {
  readonly endpoint: string;
  /** False when it is cut off from the cluster, and may lack the latest writes. */
  readonly hasLeader: boolean;
}

const isTimeout = (error: ClusterError): boolean =>
  error.code === 'timeout' || connectionFailureOf(error) === 'timeout';

/**
 * The most up-to-date member of those that have a leader, or of all that respond when none has one: then a snapshot is
 * needed most.
 * @throws {@link ClusterError} when none responds
 */
export async function chooseSnapshotSource(client: EtcdClient, signal: AbortSignal): Promise<SnapshotSource> {
  const ask = (timeoutMs: number) =>
    mapConcurrent(client.endpoints, (endpoint) => requestStatus(client, endpoint, { signal, timeoutMs }));
  const first = await ask(surveyTimeoutMs);
  // A backup should not fail because the members are busy.
  const mayBeSlow = !first.some(hasResponded) && first.some((each) => 'error' in each && isTimeout(each.error));
  const responses = mayBeSlow ? await ask(slowMemberTimeoutMs) : first;
  const [best] = responses
    .filter(hasResponded)
    .filter(({ status }) => !status.learner)
    .map((each) => ({ endpoint: each.endpoint, hasLeader: serves(each), appliedIndex: each.status.appliedIndex }))
    .sort((a, b) => Number(b.hasLeader) - Number(a.hasLeader) || b.appliedIndex - a.appliedIndex);
  if (best !== undefined) return best;
  throw responses.find((each) => 'error' in each)?.error ?? new Error('no member was asked');
}
