// Opens the ledger's LMDB file. LMDB maps it into memory without checks, and a file in another format or a truncated
// one would crash the process. The file is therefore checked first.

import type { Database, Key, RootDatabase } from 'lmdb';
import { PkiError } from '../errors.ts';
import { fileIdOf, readByteRange, realPath, sizeOf } from '../files/read-files.ts';
import { appendZeros, checkFreeSpace, privateMode, writeNewFile } from '../files/write-files.ts';
import { loadLedgerEngine } from './engine.ts';
import { ledgerDamagedError } from './entry.ts';
import { findWriteObstacle, withPrivateCopy } from './read-only.ts';
import { FileSpace, maxPagesPerCertificate, withLedgerErrors } from './room.ts';

export type BinaryTable = Database<Buffer, Key>;
export type JsonTable = Database<unknown, Key>;

export interface LedgerTables {
  readonly path: string;
  readonly root: RootDatabase;
  /**
   * Maps serials to rows from `encodeEntry`. The rows are in order of issue, because serials start with a timestamp.
   */
  readonly entries: BinaryTable;
  /** An index by common name. Its keys are `[subject, serial]`, and its values are empty. */
  readonly subjects: BinaryTable;
  /** An index by profile and expiry. Its keys are `[profile, notAfter in ms, serial]`, and its values are empty. */
  readonly profiles: BinaryTable;
  /** Maps each reserved serial to its `SerialReservation`, without the `serial` field. */
  readonly reserved: JsonTable;
  /** Maps each revoked serial to its `RevocationEntry`. */
  readonly revoked: JsonTable;
  /** Metadata: `format` (the version of the row format), `list` (the `CrlState`), and the list of compromised keys. */
  readonly about: JsonTable;
  readonly room: FileSpace;
  /** Set if these tables are a copy: why the ledger itself can't be written. */
  readonly writeError?: PkiError;
}

/**
 * The size of LMDB's memory map. It takes address space rather than memory, and LMDB enlarges it if the file needs
 * more.
 */
const mapBytes = 4 * 1024 ** 3;
const maxTables = 16;
/**
 * The key of a permanent row that keeps the table `reserved` from becoming empty. LMDB leaves pages of the file
 * unwritten when a table is emptied and filled again.
 */
export const placeholderSerial = '-';
/** The version of the row format. */
const format = 1;

/** The size at which we create LMDB's lock file. It needs 8,272 bytes for 126 readers. */
const lockBytes = 3 * 4096;
const lockOf = (path: string): string => `${path}-lock`;

/**
 * The ledgers that this process has open, by file id. They are shared, because a process must open an LMDB file only
 * once.
 */
const shared = new Map<string, { readonly tables: LedgerTables; users: number }>();
let opening: Promise<unknown> = Promise.resolve();

/**
 * Opens a ledger's file. With `create`, the file is created if it is missing.
 * @throws {@link PkiError} `ledger-damaged` if the file is corrupt or has another format, or a file error such as
 *   `file-missing`.
 */
export function openTables(givenPath: string, create: boolean): Promise<LedgerTables> {
  const opened = opening.then(() => openShared(givenPath, create));
  opening = opened.catch(() => {});
  return opened;
}

/**
 * Like `openTables`, but opens a copy of a ledger that can't be written, as on a mounted backup. LMDB writes to its
 * lock file even in order to read.
 */
export async function openTablesOrCopy(givenPath: string): Promise<LedgerTables> {
  const path = await realPath(givenPath);
  // This checks the file, so that errors name the ledger and not its copy.
  await missingBytes(path);
  const writeError = await findWriteObstacle(path, lockOf(path));
  if (writeError === undefined) return openTables(givenPath, false);
  return withPrivateCopy(path, async (copy) => ({ ...(await openFile(copy, false)), path, writeError }));
}

/** Releases the tables, and closes the file when its last user does so. Call this once for every `openTables`. */
export async function closeTables(tables: LedgerTables): Promise<void> {
  if (tables.writeError !== undefined) return tables.root.close();
  const [id, use] = [...shared].find(([, each]) => each.tables === tables) ?? [];
  if (id === undefined || use === undefined) return;
  use.users -= 1;
  if (use.users > 0) return;
  shared.delete(id);
  await tables.root.close();
}

async function openShared(givenPath: string, create: boolean): Promise<LedgerTables> {
  const known = shared.get((await fileIdOf(givenPath)) ?? '');
  if (known !== undefined) {
    known.users += 1;
    return known.tables;
  }
  // Resolve links: LMDB's lock beside a symbolic link would not lock out processes that use the real path.
  const path = create ? givenPath : await realPath(givenPath);
  const tables = await openFile(path, create);
  shared.set((await fileIdOf(path)) ?? path, { tables, users: 1 });
  return tables;
}

/** Disk space required to create a ledger, with some margin. */
const beginningBytes = 512 * 1024;

async function openFile(path: string, create: boolean): Promise<LedgerTables> {
  const { open } = await loadLedgerEngine();
  const begins = create && ((await sizeOf(path)) ?? 0) === 0;
  if (begins) await checkFreeSpace(path, beginningBytes);
  const short = begins ? 0 : await missingBytes(path);
  if (short > 0) await appendZeros(path, short);
  await createLockFile(path);
  const root = await withLedgerErrors('open', path, async () =>
    open({
      path,
      noSubdir: true,
      maxDbs: maxTables,
      mapSize: mapBytes,
      // @ts-expect-error lmdb's types lack this option
      permissionsMode: privateMode,
      // Make a commit return only once it is on disk. By default, lmdb-js overlaps commits with syncs.
      overlappingSync: false,
      eventTurnBatching: false,
    }),
  );
  try {
    const room = new FileSpace(path, root);
    // Reserve disk space only when creating the ledger, because reading needs none.
    if (create) await room.reserve(maxPagesPerCertificate);
    return await withLedgerErrors(create ? 'write' : 'read', path, () =>
      readTables({ path, root, room }, create, short > 0),
    );
  } catch (error) {
    await root.close();
    throw error;
  }
}

type LedgerFile = Pick<LedgerTables, 'path' | 'root' | 'room'>;

async function readTables(file: LedgerFile, create: boolean, filledUp: boolean): Promise<LedgerTables> {
  const { path, root } = file;
  // Clear the reader slots of killed processes, which would prevent LMDB from reusing pages.
  root.readerCheck();
  const rows = (name: string): BinaryTable => root.openDB<Buffer, Key>(name, { encoding: 'binary' });
  const texts = (name: string): JsonTable => root.openDB<unknown, Key>(name, { encoding: 'json' });
  const tables = {
    ...file,
    entries: rows('entries'),
    subjects: rows('subjects'),
    profiles: rows('profiles'),
    reserved: texts('reserved'),
    revoked: texts('revoked'),
    about: texts('about'),
  };
  if (create) {
    await root.transaction(() => {
      if (tables.about.doesExist('format')) return;
      tables.about.put('format', format);
      tables.reserved.put(placeholderSerial, {});
    });
  }
  const found = tables.about.get('format');
  if (found !== format) throw ledgerDamagedError(path, `its format is ${found}, but this version reads ${format}`);
  if (filledUp) verifyTables(tables);
  return tables;
}

/**
 * Creates LMDB's lock file at its full size. LMDB itself would create a sparse file and write to it through a memory
 * map, which crashes the process if the disk is full.
 */
async function createLockFile(path: string): Promise<void> {
  if ((await sizeOf(lockOf(path))) !== undefined) return;
  try {
    await writeNewFile(lockOf(path), Buffer.alloc(lockBytes), privateMode);
  } catch (error) {
    if (!(error instanceof PkiError && error.code === 'file-exists')) throw error;
  }
}

/** Reads the keys of every table, to check that a file that was too short is nevertheless intact. */
function verifyTables({ path, root, about, entries, subjects, profiles, reserved, revoked }: LedgerTables): void {
  try {
    for (const table of [root, about, entries, subjects, profiles, reserved, revoked]) {
      const { entryCount } = table.getStats() as { entryCount: number };
      let found = 0;
      for (const _ of table.getKeys()) found += 1;
      if (found !== entryCount) throw new Error(`${found} of ${entryCount} rows`);
    }
  } catch (cause) {
    throw ledgerDamagedError(path, 'its end is missing', cause);
  }
}

// Checks the ledger's file before LMDB maps it into memory and trusts it.

/**
 * The layout of a meta page, from lmdb.h and mdb.c of LMDB 0.9.90. The file starts with two meta pages, and the page
 * with the higher transaction id is current.
 */
const meta = { magic: 0xbeefc0de, version: 2, headerBytes: 24, pageSizeAt: 24, lastPageAt: 120, transactionAt: 128 };
const metaBytes = meta.headerBytes + meta.transactionAt + 8;

/**
 * Returns how many bytes shorter the file is than its meta page says. The result is 0 or less if nothing is missing.
 *
 * A short file can still be intact, because LMDB does not write pages that were freed within their own transaction. The
 * caller pads the file with zeros so that it can be checked. Appending is safe while another process commits, whereas
 * truncating the file to a given size would not be.
 * @throws {@link PkiError} `ledger-damaged` if the meta pages are invalid.
 */
async function missingBytes(path: string): Promise<number> {
  const size = (await sizeOf(path)) ?? 0;
  const first = await readMeta(path, 0);
  const metas = [first, await readMeta(path, first.pageSize)];
  const newest = metas.reduce((a, b) => (b.transaction > a.transaction ? b : a));
  return (newest.lastPage + 1) * newest.pageSize - size;
}

async function readMeta(path: string, at: number) {
  const page = await readByteRange(path, at, metaBytes);
  if (page.length < metaBytes) throw ledgerDamagedError(path, 'it is truncated within its first pages');
  const body = page.subarray(meta.headerBytes);
  if (body.readUInt32LE(0) !== meta.magic || body.readUInt16LE(4) !== meta.version)
    throw ledgerDamagedError(path, 'it is not an LMDB file of this version');
  const pageSize = body.readUInt32LE(meta.pageSizeAt);
  const known = pageSize >= 512 && pageSize <= 65536 && (pageSize & (pageSize - 1)) === 0;
  if (!known) throw ledgerDamagedError(path, `its page size is ${pageSize} bytes`);
  const number = (offset: number): number => Number(body.readBigUInt64LE(offset));
  return { pageSize, lastPage: number(meta.lastPageAt), transaction: number(meta.transactionAt) };
}
