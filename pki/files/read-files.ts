import { closeSync, lstatSync, openSync, readdirSync, readSync, type Stats, statSync } from 'node:fs';
import { type FileHandle, open, realpath, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PkiError } from '../errors.ts';
import { ignoreMissing, withFileErrors } from './file-errors.ts';
import { isTemporary } from './temporary-files.ts';
import { decodeText } from './text.ts';

/**
 * The default size limit, in bytes, for text files that users write. A plan with 10,000 users takes half a megabyte.
 */
export const maxTextSize = 16 * 1024 ** 2;

interface SizeLimit {
  readonly maxBytes?: number;
}

/**
 * Reads a text file in UTF-8 or UTF-16, and removes its byte-order mark.
 * @throws {@link PkiError} `text-unreadable` if the file has another encoding.
 * @throws {@link PkiError} `file-failed` if the file is larger than `maxBytes`.
 */
export async function readText(path: string, { maxBytes = maxTextSize }: SizeLimit = {}): Promise<string> {
  return textOfFile(await readBytes(path, maxBytes), path, maxBytes);
}

/** Decodes the result of `readBytes` as text, with the same size and encoding checks as `readText`. */
export const textOfFile = (bytes: Buffer, path: string, maxBytes: number): string =>
  decodeText(requireWhole(bytes, path, maxBytes), path);

/**
 * Reads a file as bytes.
 * @throws {@link PkiError} `file-failed` if the file is larger than `maxBytes`.
 */
export const readWholeFile = async (path: string, maxBytes: number): Promise<Buffer> =>
  requireWhole(await readBytes(path, maxBytes), path, maxBytes);

function requireWhole(bytes: Buffer, path: string, maxBytes: number): Buffer {
  if (bytes.length <= maxBytes) return bytes;
  const hint = 'check that this is the right file';
  const what = `${path} is too large: at most ${maxBytes} bytes are read`;
  throw new PkiError('file-failed', what, { path, maxBytes, hint });
}

/**
 * Matches standard input and the paths that a shell passes for `<(command)`. These pipes close when the writer exits.
 */
const shellPipes = /^\/dev\/(?:stdin|fd\/\d+)$|^\/proc\/self\/fd\/\d+$/;

/** Maps each path to the inode of the last pipe that was read from it. */
const consumedPipes = new Map<string, number>();

/**
 * Records that a pipe is about to be read, and throws if it is a named pipe or has been read before. Reading a named
 * pipe blocks until there is a writer, and cannot be interrupted. A pipe that is read twice would appear to be empty.
 */
function claimPipe(path: string, inode: number): void {
  if (!shellPipes.test(path)) {
    const hint = 'use a file, or <(COMMAND) for the output of a command';
    throw new PkiError('file-failed', `cannot read ${path}: it is a named pipe`, { path, hint });
  }
  if (consumedPipes.get(path) === inode) {
    const hint = 'save its content in a file, and use that';
    throw new PkiError('file-failed', `cannot read ${path} a second time: it is a pipe`, { path, hint });
  }
  consumedPipes.set(path, inode);
}

/**
 * Reads a file, device or pipe. It returns at most `maxBytes + 1` bytes, so that callers can detect a larger file.
 *
 * Regular files are read synchronously. An asynchronous call takes ten times as much CPU, which would be most of the
 * cost of inspecting the files of 10,000 users.
 */
export const readBytes = (path: string, maxBytes: number): Promise<Buffer> =>
  withFileErrors('read', path, async () => {
    const found = statSync(path);
    if (found.isFIFO()) claimPipe(path, found.ino);
    if (found.isFile() && found.size > 0) return readSized(path, found.size, maxBytes);
    await using file = await open(path, 'r');
    return await readStream(file, maxBytes);
  });

function readSized(path: string, size: number, maxBytes: number): Buffer {
  const length = Math.min(size, maxBytes) + 1;
  const bytes = Buffer.allocUnsafe(length);
  const file = openSync(path, 'r');
  try {
    for (let at = 0; ;) {
      const count = readSync(file, bytes, at, length - at, null);
      at += count;
      if (count === 0 || at === size || at === length) return bytes.subarray(0, at);
    }
  } finally {
    closeSync(file);
  }
}

async function readStream(file: FileHandle, maxBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of file.createReadStream({ end: maxBytes, autoClose: false })) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** Reads at most `length` bytes of a file, starting at `at`. */
export const readByteRange = (path: string, at: number, length: number): Promise<Buffer> =>
  withFileErrors('read', path, async () => {
    await using file = await open(path, 'r');
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, at);
    return buffer.subarray(0, bytesRead);
  });

/** Returns a file's status, or undefined if it is missing. Follows symbolic links, like stat(2). */
const fileAt = (path: string): Promise<Stats | undefined> =>
  withFileErrors('look at', path, async () => statSync(path, { throwIfNoEntry: false }));

/** Returns a file's size in bytes, or undefined if nothing exists at `path`. */
export const sizeOf = async (path: string): Promise<number | undefined> => (await fileAt(path))?.size;

/**
 * When a file or its attributes were last changed, in milliseconds since the Unix epoch. Undefined if nothing exists at
 * `path`.
 */
export const changeTimeOf = async (path: string): Promise<number | undefined> => (await fileAt(path))?.ctimeMs;

/**
 * Returns the device and inode number, which identify a file under any of its names. Undefined if the file is missing.
 */
export async function fileIdOf(path: string): Promise<string | undefined> {
  const file = await fileAt(path);
  return file === undefined ? undefined : `${file.dev}:${file.ino}`;
}

export const realPath = (path: string): Promise<string> => withFileErrors('look at', path, () => realpath(path));

/** Returns the free space on the file system of the folder that contains `path`. */
export const freeDiskBytes = (path: string): Promise<number> =>
  withFileErrors('look at', dirname(path), async () => {
    const { bavail, bsize } = await statfs(dirname(path));
    return bavail * bsize;
  });

/** Whether anything exists at `path`, including a dangling symbolic link. */
export const pathExists = (path: string): Promise<boolean> =>
  withFileErrors('look at', path, async () => lstatSync(path, { throwIfNoEntry: false }) !== undefined);

export const isLink = (path: string): Promise<boolean> =>
  withFileErrors('look at', path, async () => lstatSync(path).isSymbolicLink());

export const readTextIfPresent = (path: string, limit?: SizeLimit): Promise<string | undefined> =>
  ignoreMissing(readText(path, limit));

/** The permission bits. Undefined if nothing exists at `path`. */
export async function modeOf(path: string): Promise<number | undefined> {
  const file = await fileAt(path);
  return file === undefined ? undefined : file.mode & 0o777;
}

/** Whether a folder, or a link to one, is at `path`. */
export const isFolder = async (path: string): Promise<boolean> => (await fileAt(path))?.isDirectory() === true;

/** Whether `path` is, or links to, something other than a file: a folder, a device or a pipe. */
export const isNonRegularFile = async (path: string): Promise<boolean> => (await fileAt(path))?.isFile() === false;

/**
 * Whether a file holds macOS metadata. In archives and on foreign file systems, macOS stores the attributes of
 * `app.crt` in `._app.crt`.
 */
const isAppleDouble = (name: string): boolean => name.startsWith('._');

/**
 * Lists the names in a folder, or none if the folder is missing. Omits temporary files and AppleDouble files
 * (`._NAME`), in which macOS stores metadata.
 */
export async function listFolder(path: string): Promise<string[]> {
  const names = (await ignoreMissing(withFileErrors('list', path, async () => readdirSync(path)))) ?? [];
  return names.filter((name) => !isTemporary(name) && !isAppleDouble(name));
}

/**
 * Lists only the folders, and links to folders, in `path`. Users and file managers may leave stray files among them.
 */
export async function listSubfolders(path: string): Promise<string[]> {
  const folders: string[] = [];
  for (const name of await listFolder(path)) if (await isFolder(join(path, name))) folders.push(name);
  return folders;
}
