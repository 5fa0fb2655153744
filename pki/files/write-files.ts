// Files are written completely or not at all, even if the power fails.
import {
  chmodSync,
  closeSync,
  fchmodSync,
  fchownSync,
  fsync,
  linkSync,
  mkdirSync,
  openSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { appendFile, mkdir, rename, rm, unlink, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { PkiError } from '../errors.ts';
import { errnoOf, withFileErrors } from './file-errors.ts';
import { isFolder, isNonRegularFile, readBytes } from './read-files.ts';
import { removeStaleTempFiles, removeStaleTempFilesOnce, temporaryName } from './temporary-files.ts';

export const privateMode = 0o600;
export const publicMode = 0o644;
const folderMode = 0o700;

export interface NewFile {
  readonly name: string;
  readonly content: string | Uint8Array;
  readonly mode: number;
}

interface FileOwner {
  readonly uid: number;
  readonly gid: number;
}

/** A large file can be given in parts, which saves a copy of it. */
type Content = NewFile['content'] | readonly Uint8Array[];

interface PathFile extends Omit<NewFile, 'name'> {
  readonly path: string;
  readonly owner?: FileOwner | undefined;
}

type StagedFile = Omit<PathFile, 'content'> & { readonly content: Content };

export const setMode = (path: string, mode: number): Promise<void> =>
  withFileErrors('set the permissions of', path, async () => chmodSync(path, mode));

/**
 * Creates a folder and its parents like `mkdir -p`, and preserves the system's error. Node's recursive mkdir reports a
 * different error on a read-only file system, and never returns where nothing can be created, such as in /proc.
 * @returns The topmost folder that was created, or undefined if `path` already existed.
 */
async function makeFolders(path: string): Promise<string | undefined> {
  try {
    return await makeOne(path);
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT' || dirname(path) === path) throw error;
  }
  const above = await makeFolders(dirname(path));
  const made = await makeOne(path);
  return above ?? made;
}

/** Creates one folder and returns its path. Returns undefined if the folder already exists. */
async function makeOne(path: string): Promise<string | undefined> {
  // The folder usually exists, and a failing mkdir takes ten times as long as this check.
  if (await isFolder(path)) return undefined;
  try {
    mkdirSync(path, { mode: folderMode });
    return path;
  } catch (error) {
    if (errnoOf(error) === 'EEXIST' && (await isFolder(path))) return undefined;
    throw error;
  }
}

/** Creates a folder (0700) and its missing parents. Returns once they are durable. */
export const ensureFolder = (path: string): Promise<void> =>
  withFileErrors('create the folder', path, async () => {
    const first = await makeFolders(resolve(path));
    if (first === undefined) return;
    for (let made = resolve(path); made.length >= first.length; made = dirname(made)) await syncFolder(dirname(made));
  });

/**
 * Creates a file, and never replaces one. It uses link(2), which fails if anything exists at `path`, even a dangling
 * symbolic link.
 * @throws {@link PkiError} `file-exists` if `path` is taken.
 */
export async function writeNewFile(path: string, content: string | Uint8Array, mode: number): Promise<void> {
  await viaTemporary([{ path, content, mode }], (temporaryPath) => {
    linkSync(temporaryPath, path);
    unlinkSync(temporaryPath);
  });
}

/**
 * Writes a file atomically, replacing any file or symbolic link at `path`. Callers must not replace a private key,
 * except with the same key under different encryption.
 * @param owner - Ignored if the process may not set the owner, or if the file system has no owners.
 * @throws {@link PkiError} `file-exists` if `path` is a folder, a pipe or a device such as /dev/null.
 */
export async function replaceFile(path: string, content: Content, mode: number, owner?: FileOwner): Promise<void> {
  if (await isNonRegularFile(path)) {
    const hint = 'use the path of a regular file';
    throw new PkiError('file-exists', `${path} is not a regular file and is not replaced`, { path, hint });
  }
  await viaTemporary([{ path, content, mode, owner }], renameSync);
}

export const removeIfPresent = (path: string): Promise<void> =>
  withFileErrors('remove', path, () => rm(path, { force: true }));

/** Replaces several files of one folder, in the given order. */
export const replaceFiles = (files: readonly [PathFile, ...PathFile[]]): Promise<void> =>
  viaTemporary(files, renameSync);

/** Creates all of these files. If one cannot be written, those before it are removed again. */
export async function writeNewFiles(files: readonly PathFile[]): Promise<void> {
  for (const [at, { path, content, mode }] of files.entries()) {
    try {
      await writeNewFile(path, content, mode);
    } catch (error) {
      // After `file-exists`, the failing file belongs to another run and must stay. After any other error, this run may
      // have created it, so it is removed too.
      const existed = error instanceof PkiError && error.code === 'file-exists';
      for (const file of files.slice(0, existed ? at : at + 1)) await removeIfWritten(file).catch(() => {});
      throw error;
    }
  }
}

async function removeIfWritten({ path, content }: PathFile): Promise<void> {
  const bytes = Buffer.from(content);
  if ((await readBytes(path, bytes.length)).equals(bytes)) await removeFile(path);
}

const removeFile = (path: string): Promise<void> => withFileErrors('remove', path, () => unlink(path));

/**
 * Creates a folder with all of `files` atomically. The folder is filled under a temporary name and then moved into
 * place with rename(2), so an interrupted run leaves no incomplete folder.
 * @param more - Writes additional files into the temporary folder before it is moved.
 * @throws {@link PkiError} `file-exists` if `path` is a folder that is not empty.
 */
export async function createFolderWithFiles(
  path: string,
  files: readonly NewFile[],
  more: (staging: string) => Promise<void> = async () => {},
): Promise<void> {
  await ensureFolder(dirname(path));
  await removeStaleTempFiles(dirname(path));
  const staging = temporaryName(path);
  await withFileErrors('create', path, async () => {
    try {
      await mkdir(staging, { mode: folderMode });
      for (const { name, content, mode } of files) await writeWhole(join(staging, name), content, mode);
      await more(staging);
      await syncFolder(staging);
      await rename(staging, path);
      await syncFolder(dirname(path));
    } catch (error) {
      await rm(staging, { recursive: true, force: true }).catch(() => {});
      throw atFinalPath(error, staging, path);
    }
  });
}

/** Returns the error with the temporary path in its message replaced by the final path. */
function atFinalPath(error: unknown, staging: string, path: string): unknown {
  if (!(error instanceof PkiError)) return error;
  const { code, message, details, hint, cause } = error;
  return new PkiError(code, message.replaceAll(staging, path), {
    ...details,
    hint,
    cause,
  });
}

export const appendZeros = (path: string, count: number): Promise<void> =>
  withFileErrors('write', path, () => appendFile(path, Buffer.alloc(count)));

/**
 * Checks for free space by writing a temporary file of `count` bytes beside `path`.
 * @throws {@link PkiError} `disk-full` if that file does not fit.
 */
export const checkFreeSpace = (path: string, count: number): Promise<void> =>
  withFileErrors('write', path, async () => {
    const probe = temporaryName(path);
    try {
      await writeFile(probe, Buffer.alloc(count), { flag: 'wx', mode: privateMode });
    } finally {
      await rm(probe, { force: true });
    }
  });

/**
 * Writes files of one folder under temporary names, and then calls `place` to give each its final name, in order. All
 * files are durable before the first is placed, which keeps the time between the first and the last short.
 */
async function viaTemporary(
  files: readonly [StagedFile, ...StagedFile[]],
  place: (temporaryPath: string, path: string) => void,
): Promise<void> {
  const folder = dirname(files[0].path);
  await ensureFolder(folder);
  await removeStaleTempFilesOnce(folder);
  const staged = files.map((file) => ({ ...file, temporaryPath: temporaryName(file.path) }));
  await withFileErrors('write', files[0].path, async () => {
    try {
      for (const { temporaryPath, content, mode, owner } of staged)
        await writeWhole(temporaryPath, content, mode, owner);
      if (files.length > 1) await syncFolder(folder);
      for (const { temporaryPath, path } of staged) place(temporaryPath, path);
      await syncFolder(folder);
    } catch (error) {
      for (const { temporaryPath } of staged) await unlink(temporaryPath).catch(() => {});
      throw error;
    }
  });
}

// Only fsync is called asynchronously. The other calls take ten times as much CPU in their asynchronous form.
const sync = (file: number): Promise<void> =>
  new Promise((resolve, reject) => fsync(file, (error) => (error === null ? resolve() : reject(error))));

/**
 * Creates, writes and syncs a file. The flag `wx` never follows an existing link. The mode is set on the open file, so
 * the umask does not affect it.
 */
async function writeWhole(path: string, content: Content, mode: number, owner?: FileOwner): Promise<void> {
  const file = openSync(path, 'wx', privateMode);
  try {
    for (const part of [content].flat()) writeFileSync(file, part);
    fchmodSync(file, mode);
    if (owner !== undefined) setOwnerIfAllowed(file, owner);
    await sync(file);
  } finally {
    closeSync(file);
  }
}

function setOwnerIfAllowed(file: number, { uid, gid }: FileOwner): void {
  try {
    fchownSync(file, uid, gid);
  } catch (error) {
    // EINVAL: the owner is not mapped in this user namespace.
    if (!['EPERM', 'EINVAL', 'ENOTSUP'].includes(errnoOf(error) ?? '')) throw error;
  }
}

/** The syncs that have not begun yet, by folder. */
const waitingSyncs = new Map<string, Promise<void>>();

/**
 * Flushes a folder to disk. The name of a new or renamed file is durable only after that. Calls in the same turn of the
 * event loop share one sync, which begins after all of them.
 */
export async function syncFolder(path: string): Promise<void> {
  // Windows can't sync a folder: https://github.com/nodejs/node/issues/3879
  if (process.platform === 'win32') return;
  const waiting = waitingSyncs.get(path) ?? syncInNextTurn(path);
  waitingSyncs.set(path, waiting);
  await waiting;
}

async function syncInNextTurn(path: string): Promise<void> {
  await nextTurn();
  waitingSyncs.delete(path);
  const folder = openSync(path, 'r');
  try {
    await sync(folder);
  } finally {
    closeSync(folder);
  }
}
