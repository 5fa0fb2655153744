import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { storeDamagedError } from '../failures.ts';

// Reads LMDB's data file (mdb.c of LMDB 0.9.90, little-endian) without LMDB. LMDB maps the file into memory and does
// not verify it, so a damaged file crashes the process (SIGSEGV, SIGBUS) or is served as if it were intact.
//
//     pages 0 and 1   the two meta pages; the one with the higher transaction number is valid
//     others          branch and leaf pages of trees, values too big for a leaf, free pages

/** The root and size of a tree, from a meta page or the main tree. */
export interface TreeHeader {
  readonly flags: number;
  readonly depth: number;
  readonly branches: number;
  readonly leaves: number;
  readonly overflows: number;
  readonly rows: number;
  /** `noPage` when the tree is empty. */
  readonly root: number;
}

interface Meta {
  readonly pageSize: number;
  readonly lastPage: number;
  readonly transaction: number;
  readonly free: TreeHeader;
  readonly main: TreeHeader;
}

export const pageHeaderBytes = 24;
export const noPage = 2 ** 64;
const metaAt = { magic: 0, version: 4, free: 24, main: 72, lastPage: 120, transaction: 128, end: 136 };
const magic = 0xbeefc0de;
const version = 2;
/** A flag of the whole file, stored with the flags of the free-page tree. */
const noSubdirFlag = 0x4000;

/**
 * The file as of the last transaction before it was opened. While the file is being written, the caller must keep a
 * read transaction open.
 */
export class PageFile {
  readonly path: string;
  readonly meta: Meta;
  /** Number of complete pages; free ones may be missing at the end of the file. */
  readonly pages: number;
  readonly #file: number;

  /** @throws {@link ClusterError} `store-damaged` when it is not an LMDB file */
  static open(path: string): PageFile {
    const file = openSync(path, 'r');
    try {
      return new PageFile(path, file);
    } catch (error) {
      closeSync(file);
      throw error;
    }
  }

  private constructor(path: string, file: number) {
    this.path = path;
    this.#file = file;
    const first = this.#readMeta(0);
    const second = this.#readMeta(first.pageSize);
    this.meta = second.transaction > first.transaction ? second : first;
    this.pages = Math.min(this.meta.lastPage + 1, Math.floor(fstatSync(file).size / this.meta.pageSize));
  }

  /** Fills `target` starting at a page, as far as the file goes. */
  read(page: number, target: Uint8Array): void {
    readAt(this.#file, target, page * this.meta.pageSize);
  }

  damaged(page: number, why: string): Error {
    return storeDamagedError(this.path, `${why} (page ${page}, at byte ${page * this.meta.pageSize})`);
  }

  close(): void {
    closeSync(this.#file);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #readMeta(at: number): Meta {
    const page = Buffer.alloc(pageHeaderBytes + metaAt.end);
    if (readAt(this.#file, page, at) < page.length)
      throw storeDamagedError(this.path, 'it ends within its first pages');
    const meta = page.subarray(pageHeaderBytes);
    if (meta.readUInt32LE(metaAt.magic) !== magic || meta.readUInt16LE(metaAt.version) !== version)
      throw storeDamagedError(this.path, `it is not an LMDB file of this version (at byte ${at})`);
    const pageSize = meta.readUInt32LE(metaAt.free);
    if (pageSize < 512 || pageSize > 65536 || (pageSize & (pageSize - 1)) !== 0)
      throw storeDamagedError(this.path, `it has an invalid page size of ${pageSize} bytes (at byte ${at})`);
    const free = readTreeHeader(meta, metaAt.free);
    return {
      pageSize,
      lastPage: readUint64LE(meta, metaAt.lastPage),
      transaction: readUint64LE(meta, metaAt.transaction),
      free: { ...free, flags: free.flags & ~noSubdirFlag },
      main: readTreeHeader(meta, metaAt.main),
    };
  }
}

export const readTreeHeader = (bytes: Buffer, at: number): TreeHeader => ({
  flags: bytes.readUInt16LE(at + 4),
  depth: bytes.readUInt16LE(at + 6),
  branches: readUint64LE(bytes, at + 8),
  leaves: readUint64LE(bytes, at + 16),
  overflows: readUint64LE(bytes, at + 24),
  rows: readUint64LE(bytes, at + 32),
  root: readUint64LE(bytes, at + 40),
});

/** Exact up to 2^53, which no page or transaction number reaches. */
export const readUint64LE = (bytes: Buffer, at: number): number =>
  bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;

function readAt(file: number, target: Uint8Array, position: number): number {
  let done = 0;
  while (done < target.length) {
    const bytes = readSync(file, target, done, target.length - done, position + done);
    if (bytes === 0) break;
    done += bytes;
  }
  return done;
}
