import { Buffer } from 'node:buffer';
import { access, constants, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { open, type RootDatabase, type Transaction } from 'lmdb';
import { asBuffer } from '../../bytes.ts';
import { syncPath } from '../../disk.ts';
import { type Index, index } from '../../numbers.ts';
import { storeError } from '../failures.ts';
import {
  appliedIndexKey,
  backendTable,
  decodeAppliedIndex,
  encodeAppliedRecord,
  type TableChecksums,
} from '../inspection/row-hash.ts';
import type { LmdbTable } from './layered-table.ts';

// The LMDB file that holds the state. LMDB does not verify what it reads, so a file is inspected before it is opened.

export type LmdbRoot = RootDatabase<Buffer, Uint8Array>;

/** Up to this length, a loop copies faster than creating a view for `set`. */
const maxLoopBytes = 48;

/**
 * Copies bytes out of a buffer that LMDB reuses. The copy is in Node's pool; LMDB's own copies would take an
 * ArrayBuffer each.
 */
function pooled(bytes: Uint8Array, from: number, to: number): Buffer {
  const copy = Buffer.allocUnsafe(to - from);
  if (to - from <= maxLoopBytes) for (let at = from; at < to; at++) copy[at - from] = bytes[at] as number;
  else copy.set(new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from));
  return copy;
}

const binary = {
  encoder: {
    encode: (value: Uint8Array): Uint8Array => value,
    decode: (bytes: Buffer): Buffer => pooled(bytes, 0, bytes.length),
  },
  keyEncoder: {
    // Not `copyBytes`: lmdb-js adds properties to its buffers, and V8 slows down a loop that sees many kinds of arrays.
    writeKey(key: Uint8Array, target: Buffer, start: number): number {
      target.set(key, start);
      return start + key.length;
    },
    readKey: (target: Buffer, start: number, end: number): Buffer => pooled(target, start, end),
  },
};
const maxTables = 64;

/**
 * Reserved address space, not memory; LMDB maps more when the file grows. It keeps every outgrown map until the file is
 * closed, and pages read through an old map count twice in the process's memory.
 */
const mapBytes = 16 * 1024 ** 3;

export function openLmdb(
  path: string,
  options: { readonly readOnly?: boolean; readonly noSync?: boolean } = {},
): LmdbRoot {
  try {
    const root: LmdbRoot = open<Buffer, Uint8Array>({
      path,
      noSubdir: true,
      maxDbs: maxTables,
      mapSize: mapBytes,
      // A commit resolves when it is durable. By default, lmdb-js overlaps commits with syncs and relies on a boot id
      // instead.
      overlappingSync: false,
      // Only writes inside batch() form a transaction. Otherwise a failed commit would also reject a promise that no
      // code handles.
      eventTurnBatching: false,
      ...(options.noSync ? { noSync: true } : {}),
      ...(options.readOnly ? { readOnly: true } : {}),
      // @ts-expect-error lmdb's types lack this option and the next
      permissionsMode: 0o600,
      // LMDB's thread starts on a batch only once it is complete. Otherwise lmdb-js makes the event loop sleep whenever
      // that thread is 300,000 writes behind, as after a large deletion.
      batchStartThreshold: Number.POSITIVE_INFINITY,
      ...binary,
    });
    if (!options.readOnly) beginFreeList(root);
    return root;
  } catch (error) {
    throw storeError(error, path, 0);
  }
}

/**
 * Commits once after opening a compact copy, which has no list of free pages. If the first commit frees many pages,
 * LMDB treats its own unfinished list as usable and the process crashes (lmdb 3.5.6: an assertion, or SIGSEGV). A
 * commit that frees few pages creates the list.
 */
function beginFreeList(root: LmdbRoot): void {
  const { free } = root.getStats() as { readonly free: { readonly entryCount: number } };
  if (free.entryCount > 0) return;
  const rows = openBackendTable(root);
  const row = rows.get(appliedIndexKey);
  if (row !== undefined) rows.putSync(appliedIndexKey, row);
}

export const openLmdbTable = (root: LmdbRoot, name: string): LmdbTable =>
  root.openDB<Uint8Array, Uint8Array>({ name, ...binary });

/** The names of the tables in the file. lmdb-js stores them as C strings with a trailing zero. */
export const tableNames = (root: LmdbRoot): string[] =>
  [...root.getKeys()]
    .map((key) => Buffer.from(key).toString('latin1').replace(/\0$/, ''))
    .filter((name) => name !== backendTable);

interface Pages {
  readonly pageSize: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

/** Size of the pages that hold a table's rows. */
export function tableSizeBytes(rows: LmdbTable): number {
  const pages = rows.getStats() as Pages;
  return (pages.treeBranchPageCount + pages.treeLeafPageCount + pages.overflowPages) * pages.pageSize;
}

/** Size of all pages ever used, including free ones. */
export function bytesOfFile(root: LmdbRoot): number {
  const { lastPageNumber, pageSize } = root.getStats() as { lastPageNumber: number; pageSize: number };
  return (lastPageNumber + 1) * pageSize;
}

export const openBackendTable = (root: LmdbRoot): LmdbTable => openLmdbTable(root, backendTable);

export function readAppliedIndex(rows: LmdbTable, options?: { readonly transaction: Transaction }): Index {
  const row = rows.get(appliedIndexKey, options);
  return row === undefined ? index(0) : decodeAppliedIndex(asBuffer(row));
}

/** Also records the row format and the sums of all other tables. */
export const writeAppliedRecord = (rows: LmdbTable, applied: Index, sums: TableChecksums): void =>
  void rows.put(appliedIndexKey, encodeAppliedRecord(applied, sums));

/**
 * lmdb-js crashes if it can neither open nor create its lock file, for example after root ran a tool on the folder. The
 * lock file holds no data, so one that is in the way is removed.
 * @throws EACCES if the folder is not writable
 */
export async function prepareLockFile(path: string): Promise<void> {
  const lock = `${path}-lock`;
  await access(dirname(path), constants.W_OK);
  await access(lock, constants.R_OK | constants.W_OK).catch(() => rm(lock, { force: true }));
}

/** Removes the file, if it exists, and LMDB's lock file. */
export async function removeLmdbFiles(path: string): Promise<void> {
  await rm(path, { force: true });
  await rm(`${path}-lock`, { force: true });
}

export const syncFolderOf = (path: string): Promise<void> => syncPath(dirname(path));
