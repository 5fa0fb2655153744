import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, readFile, stat } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGunzip, createGzip, gzip } from 'node:zlib';
import { extract, type Pack, pack } from 'tar-stream';

/** A file, folder or link of an archive. */
export interface TarEntry {
  /** Relative, without a slash at its end. */
  readonly path: string;
  readonly mode: number;
  /** The content of a file. */
  readonly content?: string | Uint8Array;
  /** The file of this machine with the content. */
  readonly source?: string;
  /** Where a link points to. */
  readonly target?: string;
}

/** The fixed timestamp that npm uses in packages. It makes archives reproducible. */
const mtime = new Date(499_162_500_000);

/** The content of a file; undefined for folders and links. */
export async function readEntryContent({ content, source }: TarEntry): Promise<Uint8Array | undefined> {
  if (source !== undefined) return readFile(source);
  return typeof content === 'string' ? Buffer.from(content) : content;
}

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

async function addEntry(archive: Pack, { path, mode, content, source, target }: TarEntry): Promise<void> {
  const header = { name: path, mode, mtime, uname: 'root', gname: 'root' };
  if (source !== undefined) {
    const { size } = await stat(source);
    return pipeline(createReadStream(source), archive.entry({ ...header, size }));
  }
  return new Promise((resolve, reject) => {
    const done = (error?: Error | null): void => (error ? reject(error) : resolve());
    if (content !== undefined) archive.entry(header, typeof content === 'string' ? content : asBuffer(content), done);
    else if (target !== undefined) archive.entry({ ...header, type: 'symlink', linkname: target }, done);
    else archive.entry({ ...header, type: 'directory', name: `${path}/` }, done);
  });
}

/** Writes a tar archive, in which all files belong to root. Files of this machine are streamed. */
export function streamTar(entries: Iterable<TarEntry>): AsyncIterable<Uint8Array> {
  const archive = pack();
  const write = async (): Promise<void> => {
    for (const entry of entries) await addEntry(archive, entry);
    archive.finalize();
  };
  write().catch((error: Error) => archive.destroy(error));
  return archive as AsyncIterable<Uint8Array>;
}

/** A .tar.gz as a stream. If a file can't be read, the stream fails. */
export function streamCompressedTar(entries: Iterable<TarEntry>): AsyncIterable<Uint8Array> {
  const compressor = createGzip({ level: 1 });
  // A failure destroys the compressor, and so reaches its reader.
  pipeline(streamTar(entries), compressor).catch(() => undefined);
  return compressor;
}

/** Favours speed over ratio: better compression would take longer than the upload time that it saves. */
export const gzipFast = (content: string | Uint8Array): Promise<Buffer> => promisify(gzip)(content, { level: 1 });

/** A .tar.gz */
export const packCompressedTar = async (entries: Iterable<TarEntry>): Promise<Buffer> =>
  Buffer.concat(await Readable.from(streamCompressedTar(entries)).toArray());

/** The folders above these paths, each once. */
export function parentFolderEntries(paths: readonly string[]): TarEntry[] {
  const above = (path: string): string[] => (dirname(path) === '.' ? [] : [...above(dirname(path)), dirname(path)]);
  return [...new Set(paths.flatMap(above))].map((path) => ({ path, mode: 0o755 }));
}

/** The files and folders below a folder, with owner-only permissions. */
export async function privateEntries(folder: string): Promise<TarEntry[]> {
  const found = await readdir(folder, { recursive: true, withFileTypes: true });
  const entries = found.map((entry): TarEntry => {
    const source = join(entry.parentPath, entry.name);
    const path = relative(folder, source);
    return entry.isDirectory() ? { path, mode: 0o700 } : { path, mode: 0o600, source };
  });
  return entries.sort((a, b) => (a.path < b.path ? -1 : 1));
}

function safePath(name: string): string {
  const path = name.replace(/^\.\//, '');
  if (path.startsWith('/') || path.split('/').includes('..'))
    throw new Error(`the path ${name} points outside the archive`);
  return path;
}

/**
 * Writes the files and folders of a .tar.gz to a new folder, with owner-only permissions.
 * @throws Error if it is damaged or unsafe
 */
export async function unpackStream(
  source: AsyncIterable<Uint8Array>,
  folder: string,
  maxBytes = Number.POSITIVE_INFINITY,
): Promise<void> {
  const archive = extract();
  // A failure also ends the iteration below.
  pipeline(source, createGunzip(), archive).catch(() => undefined);
  let total = 0;
  for await (const stream of archive) {
    const { name, type, size = 0 } = stream.header;
    total += size;
    if (total > maxBytes) throw new Error(`it unpacks to more than ${maxBytes} bytes`);
    const path = join(folder, safePath(name));
    await mkdir(type === 'directory' ? path : dirname(path), { recursive: true, mode: 0o700 });
    if (type === 'file') await pipeline(stream, createWriteStream(path, { flags: 'wx', mode: 0o600, flush: true }));
    else stream.resume();
  }
}

export const isGzip = (bytes: Uint8Array): boolean => bytes[0] === 0x1f && bytes[1] === 0x8b;

/** The content of a file that `readArchive` has read. Empty if it is missing. */
export const bytesAt = (entries: readonly TarEntry[], path: string): Buffer =>
  Buffer.from(entries.find((each) => each.path === path)?.content ?? '');

const maxUnpackedBytes = 1024 ** 3;

/**
 * Reads the files and links of a tar archive, which may be compressed with gzip.
 * @throws Error if it is damaged or unsafe
 */
export async function readArchive(bytes: Uint8Array, isWanted = (_path: string): boolean => true): Promise<TarEntry[]> {
  const archive = extract();
  const source = Readable.from([bytes]);
  // A failure also ends the iteration below.
  (isGzip(bytes) ? pipeline(source, createGunzip(), archive) : pipeline(source, archive)).catch(() => undefined);
  const entries: TarEntry[] = [];
  let total = 0;
  for await (const stream of archive) {
    const { name, type, mode = 0o644, size = 0, linkname } = stream.header;
    const path = safePath(name);
    total += size;
    if (total > maxUnpackedBytes) throw new Error('it unpacks to more than 1 GB');
    if (type === 'file' && isWanted(path)) entries.push({ path, mode: mode & 0o777, content: await buffer(stream) });
    else {
      if (type === 'symlink' && isWanted(path)) entries.push({ path, mode: 0o777, target: linkname ?? '' });
      stream.resume();
    }
  }
  return entries;
}
