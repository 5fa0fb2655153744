import { chown, mkdir, mkdtemp, readdir, readFile, realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { quote as shellWord } from 'shlex';
import { ClusterError, hasCode, isDiskFull } from '../../errors.ts';
import { nodeDisk } from '../../log/node-disk.ts';

// Folders of restored data. They are filled under temporary names, and renamed when they are complete.

/** A member with the folders for its data. */
export interface RestoreTarget {
  readonly name: string;
  readonly dataDir: string;
  readonly walDir?: string;
}

/**
 * Calls `fill` with an empty temporary folder for each of the targets' folders, then moves them into place. After a
 * failure nothing remains.
 * @throws {@link ClusterError} `disk-full`, and what `fill` throws
 */
export async function populateDataDirs<Result>(
  targets: readonly RestoreTarget[],
  fill: (temporary: readonly RestoreTarget[]) => Promise<Result>,
): Promise<Result> {
  const made: Made[] = [];
  try {
    for (const target of targets) made.push(await place(target));
    const result = await fill(made.map(({ temporary }) => temporary));
    await settle(made);
    return result;
  } catch (error) {
    for (const each of made) await each.discard();
    throw failureOf(error, targets);
  }
}

function failureOf(cause: unknown, targets: readonly RestoreTarget[]): unknown {
  if (!isDiskFull(cause) && !hasCode(cause, 'disk-full')) return cause;
  const where = targets.map(({ dataDir: root }) => root).join(', ');
  const hint = 'free disk space there; the incomplete data was removed';
  return new ClusterError('disk-full', `no space left for ${where}`, { where, cause, hint });
}

type Move = readonly [from: string, to: string];

/** A data folder under its temporary name. */
interface Made {
  readonly temporary: RestoreTarget;
  /** Temporary and final paths of the data folder, and of a separate log folder. */
  readonly moves: readonly Move[];
  discard(): Promise<void>;
}

/**
 * Creates the temporary folder beside the target. If the target is a mount point, which can't be replaced by another
 * folder, the temporary folder is created inside it.
 */
async function temporaryFor(target: string): Promise<string> {
  if (await isMountPoint(target)) return mkdtemp(join(target, '.restoring-'));
  await mkdir(dirname(target), { recursive: true, mode: 0o700 });
  return mkdtemp(join(dirname(target), `.${basename(target)}.restoring-`));
}

async function isMountPoint(folder: string): Promise<boolean> {
  const path = await realpath(folder).catch(() => undefined);
  if (path === undefined) return false;
  const mounts = await readFile('/proc/self/mountinfo', 'utf8').catch(() => '');
  // proc(5): the fifth field, with whitespace and backslashes escaped in octal.
  const written = path.replace(/[ \t\n\\]/g, (blank) => `\\${blank.charCodeAt(0).toString(8).padStart(3, '0')}`);
  return mounts.split('\n').some((line) => line.split(' ')[4] === written);
}

async function place({ name, dataDir: root, walDir }: RestoreTarget): Promise<Made> {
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
    const folders = { name, dataDir: from, ...(log === undefined ? {} : { walDir: log }) };
    const logMove: readonly Move[] = log === undefined || walDir === undefined ? [] : [[log, walDir]];
    return { temporary: folders, moves: [[from, root], ...logMove], discard };
  } catch (error) {
    await discard();
    throw error;
  }
}

/** Moves all folders to their final paths. If one fails, the others are moved back. */
async function settle(made: readonly Made[]): Promise<void> {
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

/**
 * The renames that put a temporary folder in place. For a mount point, each entry is moved separately. The log is moved
 * last, because a member does not start without it.
 */
async function stepsOf([from, to]: Move): Promise<readonly Move[]> {
  await giveToOwnerOf(to, from);
  if (dirname(from) !== to) return [[from, to]];
  const names = await readdir(from);
  return names
    .sort((a, b) => Number(a === 'log') - Number(b === 'log'))
    .map((name) => [join(from, name), join(to, name)]);
}

/**
 * Gives the restored files to the target folder's owner. Root can restore into the folder of another user, who then has
 * to be able to use the data.
 */
async function giveToOwnerOf(owned: string, folder: string): Promise<void> {
  const owner = process.getuid?.() === 0 ? await stat(owned).catch(() => undefined) : undefined;
  if (owner === undefined) return;
  for (const name of ['', ...(await readdir(folder, { recursive: true }))])
    await chown(join(folder, name), owner.uid, owner.gid);
}

/** @throws {@link ClusterError} `data-dir-refused` when a folder is not empty */
export async function checkTargetsEmpty(targets: readonly RestoreTarget[]): Promise<void> {
  for (const { dataDir, walDir } of targets) {
    await checkEmpty(dataDir);
    if (walDir !== undefined) await checkEmpty(walDir);
  }
}

async function checkEmpty(folder: string): Promise<void> {
  const found = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw refused(folder, error.code === 'ENOTDIR' ? 'it is not a folder' : error.message, error);
  });
  if (found.length === 0) return;
  if (!(await isMountPoint(folder))) throw refused(folder, 'it is not empty', undefined);
  // A new ext4 file system has this folder.
  if (found.some((name) => name !== 'lost+found')) throw refused(folder, 'it is not empty', undefined, 'out of it');
}

const away = (folder: string): string => `away: mv ${shellWord(folder)} ${shellWord(folder)}.old`;

const refused = (folder: string, why: string, cause: unknown, to = away(folder)): ClusterError =>
  new ClusterError('data-dir-refused', `cannot restore into ${folder}: ${why}`, {
    folder,
    cause,
    hint: `stop the member and move the existing data ${to}`,
  });
