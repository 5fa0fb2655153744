import assert from 'node:assert';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';

/** A file, folder or link of an archive. */
export interface Entry {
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

const blockSize = 512;
const nameSizeMax = 100;
const prefixSizeMax = 155;

/** The date of all files in packages from npm. With the true one, two archives of the same files would differ. */
const modifiedAt = 499_162_500;

const octal = (value: number, width: number): string => `${value.toString(8).padStart(width - 1, '0')}\0`;

/** A longer path is cut at a slash: the end goes to the field `name`, the beginning to `prefix`. */
function namesOf(path: string): { name: string; prefix: string } {
  if (path.length <= nameSizeMax) return { name: path, prefix: '' };
  const cut = path.indexOf('/', path.length - nameSizeMax - 1);
  assert(cut > 0 && cut <= prefixSizeMax, `${path} is too long for an archive`);
  return { name: path.slice(cut + 1), prefix: path.slice(0, cut) };
}

/** The header of POSIX.1-1988 (ustar), which every tar, dpkg and container runtime reads. */
function header({ path, mode, target = '' }: Entry, type: string, size: number): Buffer {
  const block = Buffer.alloc(blockSize);
  const { name, prefix } = namesOf(type === '5' ? `${path}/` : path);
  const fields: readonly (readonly [at: number, value: string])[] = [
    [0, name],
    [100, octal(mode, 8)],
    [108, octal(0, 8)],
    [116, octal(0, 8)],
    [124, octal(size, 12)],
    [136, octal(modifiedAt, 12)],
    [148, ' '.repeat(8)],
    [156, type],
    [157, target],
    [257, 'ustar\x0000root'],
    [297, 'root'],
    [345, prefix],
  ];
  for (const [at, value] of fields) block.write(value, at);
  const sum = block.reduce((total, byte) => total + byte, 0);
  block.write(`${octal(sum, 7)} `, 148);
  return block;
}

/** The content of a file; undefined for folders and links. */
export async function contentOf({ content, source }: Entry): Promise<Uint8Array | undefined> {
  if (source !== undefined) return readFile(source);
  return content === undefined ? undefined : Buffer.from(content);
}

const padding = (size: number): Buffer => Buffer.alloc((blockSize - (size % blockSize)) % blockSize);

/** Writes a tar archive. All files belong to root. */
export async function* tar(entries: Iterable<Entry>): AsyncGenerator<Uint8Array> {
  for (const entry of entries) {
    const content = await contentOf(entry);
    if (content === undefined) {
      yield header(entry, entry.target === undefined ? '5' : '2', 0);
    } else {
      yield header(entry, '0', content.length);
      yield content;
      yield padding(content.length);
    }
  }
  yield Buffer.alloc(2 * blockSize);
}

/** Compresses fast rather than well: deployments wait for it, and a better compression takes longer than the network. */
export const compressed = (content: string | Uint8Array): Promise<Buffer> => promisify(gzip)(content, { level: 1 });

/** A .tar.gz */
export const compressedTar = async (entries: Iterable<Entry>): Promise<Buffer> =>
  compressed(await buffer(tar(entries)));
