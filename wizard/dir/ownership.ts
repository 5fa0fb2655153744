import { constants } from 'node:fs';
import { type FileHandle, lstat, open, readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PkiError } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { kitFolder, pkiFolder, runFolder } from './layout.ts';

// Files that root creates in another user's DIR are owned by that user, who can then continue without root.

export interface Owner {
  readonly uid: number;
  readonly gid: number;
  /** DIR, or the topmost folder that has to be created for it. */
  readonly top: string;
}

const root = 0;

/** The owner of DIR, or of the folder in which it will be created. */
async function ownerOf(path: string, top = path): Promise<Owner> {
  try {
    const { uid, gid } = await stat(path);
    return { uid, gid, top };
  } catch (error) {
    if (dirname(path) === path) throw error;
    return ownerOf(dirname(path), path);
  }
}

/** Returns DIR's owner if this process is root and DIR belongs to another user. Call it before DIR is created. */
export async function foreignOwner(dir: string): Promise<Owner | undefined> {
  if (process.geteuid?.() !== root) return undefined;
  const owner = await ownerOf(dir);
  return owner.uid === root ? undefined : owner;
}

/** Transfers all of root's files and folders in DIR, or in one of its folders, to the owner. */
export const chownTree = async (owner: Owner, path = owner.top): Promise<void> =>
  giveFolder(owner, await realpath(path));

/** Runs `work`, and transfers the files that it creates in DIR to DIR's owner. */
export async function withDirOwnership<Result>(dir: string, work: () => Promise<Result>): Promise<Result> {
  const owner = await foreignOwner(dir);
  try {
    return await work();
  } finally {
    if (owner !== undefined) await chownTree(owner);
  }
}

/** Folders in which every command reads or writes. */
const usedFolders = ['.', pkiFolder, runFolder, kitFolder('root')];

/** Returns a hint if the caller's DIR contains another user's files, such as root's. */
export async function ownerHint(dir: string): Promise<string | undefined> {
  const me = process.geteuid?.();
  const ownerAt = (path: string): Promise<number | undefined> =>
    lstat(path).then(
      ({ uid }) => uid,
      () => me,
    );
  if (me === root || (await ownerAt(dir)) !== me) return undefined;
  for (const folder of usedFolders) {
    const names = await readdir(join(dir, folder)).catch(() => []);
    const owners = await Promise.all(names.map((name) => ownerAt(join(dir, folder, name))));
    if (owners.some((uid) => uid !== me))
      return `some files there belong to another user: sudo chown -R ${me} ${quoteShellIfNeeded(dir)}`;
  }
  return undefined;
}

/** Rethrows a file system error, with `ownerHint` if it applies. */
export async function rethrowWithOwnerHint(dir: string, error: unknown): Promise<never> {
  const isDenied = error instanceof PkiError && error.code === 'permission-denied';
  const hint = isDenied ? await ownerHint(dir) : undefined;
  if (!isDenied || hint === undefined) throw error;
  throw new PkiError(error.code, error.message, { ...error.details, hint, cause: error });
}

/**
 * Gives root's files in a folder to `owner`. It resolves names relative to the open folder and follows no links, so
 * that the owner can't redirect root to system files.
 */
async function giveFolder(owner: Owner, path: string): Promise<void> {
  await using folder = await open(path, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW);
  await giveOpen(owner, folder);
  const here = `/proc/self/fd/${folder.fd}`;
  for (const entry of await readdir(here, { withFileTypes: true })) {
    const inside = join(here, entry.name);
    const giving = entry.isDirectory() ? giveFolder(owner, inside) : giveFile(owner, inside);
    // Ignore failures: running members delete files, and some file systems have no owners.
    await giving.catch(() => {});
  }
}

async function giveFile(owner: Owner, path: string): Promise<void> {
  await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  // Skip files with several hard links: another link may be a system file.
  if ((await file.stat()).nlink === 1) await giveOpen(owner, file);
}

async function giveOpen({ uid, gid }: Owner, file: FileHandle): Promise<void> {
  if ((await file.stat()).uid === root) await file.chown(uid, gid);
}
