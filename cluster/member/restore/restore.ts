import { chown, copyFile, mkdir, mkdtemp, readdir, readFile, realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { syncPath } from '../../disk.js';
import { ClusterError, hasCode, isDiskFull } from '../../errors.js';
import { Log } from '../../log/log.js';
import { nodeDisk } from '../../log/node-disk.js';
import { type Reading, SnapshotReader } from '../../maintenance/index.js';
import { initialClusterId, initialMembers } from '../../members/members.js';
import { type ClusterId, term } from '../../numbers.js';
import type { Member } from '../../operations/action.js';
import { type DataDir, dataDir, encodeIdentity, makeDataDir } from '../data/folder.js';
import { restoredMark, tokenOf, writeRestoredMark } from './mark.js';
import { type RestoredState, restoredIndex, restoreState } from './state.js';

export interface RestoreOrder {
  readonly file: string;
  /** All initial members of the new cluster. */
  readonly members: readonly { readonly name: string; readonly peerUrls: readonly string[] }[];
  readonly token: string;
  /** The members whose data is created on this machine, with their folders. */
  readonly targets: readonly { readonly name: string; readonly dataDir: string; readonly walDir?: string }[];
  /** Accepts a database copied from a data directory, which has no digest. */
  readonly skipHashCheck: boolean;
  /** Increases the revision by this amount and compacts everything before; 0 leaves it. */
  readonly bump: number;
}

export interface Restored extends RestoredState {
  readonly clusterId: ClusterId;
  readonly members: readonly Member[];
}

/**
 * Creates the data of a new cluster's members from a snapshot of either engine: keys with their history, leases, users and
 * roles. The folders are created under temporary names and moved at the end; after a failure nothing remains.
 * @throws ClusterError data-dir-refused (a folder is not empty), snapshot-refused, snapshot-damaged, disk-full, cancelled
 */
export async function restoreSnapshot(order: RestoreOrder, reading: Reading = {}): Promise<Restored> {
  for (const { dataDir: root, walDir } of order.targets) {
    await checkFree(root);
    if (walDir !== undefined) await checkFree(walDir);
  }
  const snapshot = SnapshotReader.open(order.file);
  const made: Made[] = [];
  try {
    const { sha256, missing } = await snapshot.digest(reading);
    if (missing && !order.skipHashCheck) throw withoutDigest(snapshot.path);
    const mark = restoredMark(sha256, order.bump);
    const members = initialMembers(order.members, tokenOf(order.token, mark));
    const clusterId = initialClusterId(members.map(({ id }) => id));
    for (const { dataDir: root, walDir } of order.targets) made.push(await place(root, walDir));
    const state = await fill(made, (path) => restoreState(snapshot, { path, members, bump: order.bump }, reading));
    for (const [number, { name }] of order.targets.entries()) {
      const dir = made[number]?.dir;
      if (dir !== undefined) await finish(dir, { name, mark, members, clusterId });
    }
    await settle(made);
    return { ...state, clusterId, members };
  } catch (error) {
    for (const each of made) await each.discard();
    throw failureOf(error, order);
  } finally {
    snapshot.close();
  }
}

/** Creates the state once and copies it to all members, because it is the same. */
async function fill<Result>(made: readonly Made[], make: (path: string) => Promise<Result>): Promise<Result> {
  const paths = made.map(({ dir }) => join(dir.store, 'data.mdb'));
  const [first = '', ...others] = paths;
  const result = await make(first);
  for (const path of others) {
    await copyFile(first, path);
    await syncPath(path);
  }
  return result;
}

interface Whose {
  readonly name: string;
  readonly mark: string;
  readonly members: readonly Member[];
  readonly clusterId: ClusterId;
}

/** Creates a log that continues after the single entry that the state stands for. */
async function finish(dir: DataDir, { name, mark, members, clusterId }: Whose): Promise<void> {
  const self = members.find((member) => member.name === name);
  if (self === undefined) throw new ClusterError('flag-refused', `--initial-cluster has no member named ${name}`);
  await writeRestoredMark(dir.root, mark);
  const membership = { voters: members.map(({ id }) => id), outgoing: [], learners: [] };
  const begin = { index: restoredIndex, term: term(1), membership };
  const identity = encodeIdentity({ clusterId, memberId: self.id, name });
  const log = await Log.create(nodeDisk, dir.log, identity, begin);
  await log.close();
  for (const folder of [dir.log, dir.store, dir.root]) await nodeDisk.syncFolder(folder);
}

const withoutDigest = (path: string): ClusterError =>
  new ClusterError(
    'snapshot-refused',
    `${path} has no SHA-256 at its end: it is an incomplete snapshot, or a db file from a data directory`,
    { path, hint: 'copy the snapshot again; for a db file of a stopped member, use --skip-hash-check' },
  );

function failureOf(cause: unknown, { targets }: RestoreOrder): unknown {
  if (!isDiskFull(cause) && !hasCode(cause, 'disk-full')) return cause;
  const where = targets.map(({ dataDir: root }) => root).join(', ');
  const hint = 'free disk space there; the incomplete data was removed';
  return new ClusterError('disk-full', `no space left for ${where}`, { where, cause, hint });
}

// Folders of restored data. They are filled under temporary names, and get their final ones at the end.

type Move = readonly [from: string, to: string];

/** A data folder under its temporary name. */
export interface Made {
  readonly dir: DataDir;
  /** Temporary and final paths of the data folder, and of a separate log folder. */
  readonly moves: readonly Move[];
  discard(): Promise<void>;
}

/** A mount point can't be replaced by another folder, so the temporary folder is in it and not beside it. */
async function temporaryFor(target: string): Promise<string> {
  if (await isMountPoint(target)) return mkdtemp(join(target, '.restoring-'));
  await mkdir(dirname(target), { recursive: true, mode: 0o700 });
  return mkdtemp(join(dirname(target), `.${basename(target)}.restoring-`));
}

async function isMountPoint(folder: string): Promise<boolean> {
  const path = await realpath(folder).catch(() => undefined);
  if (path === undefined) return false;
  const mounts = await readFile('/proc/self/mountinfo', 'utf8').catch(() => '');
  // proc(5): the fifth field, with blanks and backslashes in octal.
  const written = path.replace(/[ \t\n\\]/g, (blank) => `\\${blank.charCodeAt(0).toString(8).padStart(3, '0')}`);
  return mounts.split('\n').some((line) => line.split(' ')[4] === written);
}

export async function place(root: string, walDir: string | undefined): Promise<Made> {
  const made: string[] = [];
  const discard = async (): Promise<void> => {
    for (const folder of made) await rm(folder, { recursive: true, force: true });
  };
  const temporary = async (target: string): Promise<string> => {
    const folder = await temporaryFor(target);
    made.push(folder);
    return folder;
  };
  try {
    const from = await temporary(root);
    const log = walDir === undefined ? undefined : await temporary(walDir);
    const dir = dataDir(from, log);
    await makeDataDir(dir);
    const logMove: readonly Move[] = log === undefined || walDir === undefined ? [] : [[log, walDir]];
    return { dir, moves: [[from, root], ...logMove], discard };
  } catch (error) {
    await discard();
    throw error;
  }
}

/** Moves all folders to their final paths. If one fails, the others are moved back. */
export async function settle(made: readonly Made[]): Promise<void> {
  const done: Move[] = [];
  try {
    for (const [from, to] of (await Promise.all(made.flatMap(({ moves }) => moves.map(stepsOf)))).flat()) {
      await rename(from, to);
      done.push([from, to]);
      await nodeDisk.syncFolder(dirname(to));
    }
  } catch (error) {
    for (const [from, to] of done.reverse()) await rename(to, from);
    throw error;
  }
  for (const { discard } of made) await discard();
}

/** For a mount point: everything in the temporary folder, the log last, because a member does not start without it. */
async function stepsOf([from, to]: Move): Promise<readonly Move[]> {
  await giveToOwnerOf(to, from);
  if (dirname(from) !== to) return [[from, to]];
  const names = await readdir(from);
  return names
    .sort((a, b) => Number(a === 'log') - Number(b === 'log'))
    .map((name) => [join(from, name), join(to, name)]);
}

/** Root can restore into the folder of another user, who then has to be able to use the data. */
async function giveToOwnerOf(owned: string, folder: string): Promise<void> {
  const owner = process.getuid?.() === 0 ? await stat(owned).catch(() => undefined) : undefined;
  if (owner === undefined) return;
  for (const name of ['', ...(await readdir(folder, { recursive: true }))])
    await chown(join(folder, name), owner.uid, owner.gid);
}

export async function checkFree(folder: string): Promise<void> {
  const found = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw refused(folder, error.code === 'ENOTDIR' ? 'it is not a folder' : error.message, error);
  });
  if (found.length === 0) return;
  if (!(await isMountPoint(folder))) throw refused(folder, 'it is not empty', undefined);
  // A new ext4 file system has this folder.
  if (found.some((name) => name !== 'lost+found')) throw refused(folder, 'it is not empty', undefined, 'out of it');
}

const refused = (folder: string, why: string, cause: unknown, to = `away: mv ${folder} ${folder}.old`): ClusterError =>
  new ClusterError('data-dir-refused', `cannot restore into ${folder}: ${why}`, {
    folder,
    cause,
    hint: `stop the member and move the existing data ${to}`,
  });
