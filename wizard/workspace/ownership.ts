import { constants } from 'node:fs';
import { type FileHandle, lstat, open, readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PkiError } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { kitFolder, pkiFolder, runFolder } from './layout.js';

// When root types a command in another user's DIR, what it makes there belongs to that user, who can go on without root.

export interface Owner {
  readonly uid: number;
  readonly gid: number;
  /** DIR, or the topmost folder that has to be made for it. */
  readonly top: string;
}

const root = 0;

/** Of DIR, or of the folder in which it will be made. */
async function ownerOf(path: string, top = path): Promise<Owner> {
  try {
    const { uid, gid } = await stat(path);
    return { uid, gid, top };
  } catch (error) {
    if (dirname(path) === path) throw error;
    return ownerOf(dirname(path), path);
  }
}

/** The owner of DIR when root works in the folder of another user. Ask before DIR is made. */
export async function foreignOwner(dir: string): Promise<Owner | undefined> {
  if (process.geteuid?.() !== root) return undefined;
  const owner = await ownerOf(dir);
  return owner.uid === root ? undefined : owner;
}

/** Gives the owner all files and folders of root's in DIR, or in a folder of it. */
export const chownTree = async (owner: Owner, path = owner.top): Promise<void> =>
  giveFolder(owner, await realpath(path));

/** Has all that `work` makes in DIR belong to its owner. */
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

/** The advice for a user whose DIR has files of another user, such as root's from an earlier version; undefined when it has none. */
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

/** Rethrows an error of the disk, with that advice where it applies. */
export async function rethrowWithOwnerHint(dir: string, error: unknown): Promise<never> {
  const isDenied = error instanceof PkiError && error.code === 'permission-denied';
  const hint = isDenied ? await ownerHint(dir) : undefined;
  if (!isDenied || hint === undefined) throw error;
  throw new PkiError(error.code, error.message, { ...error.details, hint, cause: error });
}

/** Names are looked up from the open folder, and links are not followed: their owner could lead root to files of the system. */
async function giveFolder(owner: Owner, path: string): Promise<void> {
  const folder = await open(path, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW);
  try {
    await giveOpen(owner, folder);
    const here = `/proc/self/fd/${folder.fd}`;
    for (const entry of await readdir(here, { withFileTypes: true })) {
      const inside = join(here, entry.name);
      const giving = entry.isDirectory() ? giveFolder(owner, inside) : giveFile(owner, inside);
      // Running members delete files; some file systems have no owners.
      await giving.catch(() => {});
    }
  } finally {
    await folder.close();
  }
}

async function giveFile(owner: Owner, path: string): Promise<void> {
  const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    // A second name of a file may be one that the system uses.
    if ((await file.stat()).nlink === 1) await giveOpen(owner, file);
  } finally {
    await file.close();
  }
}

async function giveOpen({ uid, gid }: Owner, file: FileHandle): Promise<void> {
  if ((await file.stat()).uid === root) await file.chown(uid, gid);
}
