// Reserves disk space before the ledger is written. LMDB must never run into a full disk, because that corrupts its
// memory and crashes the process some time later. Extending the file beforehand fails cleanly.

import type { RootDatabase } from 'lmdb';
import { PkiError } from '../errors.ts';
import { errnoOf, withFileErrors } from '../files/file-errors.ts';
import { freeDiskBytes, sizeOf } from '../files/read-files.ts';
import { appendZeros } from '../files/write-files.ts';
import { ledgerDamagedError } from './entry.ts';

/** The most pages that recording one certificate writes. Each transaction may write `pagesOnTop` more. */
export const maxPagesPerCertificate = 12;
const pagesOnTop = 40;
const growthBytes = 128 * 1024;

/** Tracks how much of a ledger's file can be written without more disk space. */
export class FileSpace {
  readonly #path: string;
  readonly #root: RootDatabase;
  #bytes = 0;
  #growing: Promise<void> | undefined;

  constructor(path: string, root: RootDatabase) {
    this.#path = path;
    this.#root = root;
  }

  /**
   * Extends the file, if needed, so that this many pages can be written.
   * @throws {@link PkiError} `disk-full` if there is no space, or another file error.
   */
  async reserve(pages: number): Promise<void> {
    for (;;) {
      const { lastPageNumber, pageSize } = this.#root.getStats() as { lastPageNumber: number; pageSize: number };
      const needed = (lastPageNumber + 1 + pagesOnTop + pages) * pageSize;
      if (needed <= this.#bytes) return;
      this.#growing ??= this.#grow(needed).finally(() => {
        this.#growing = undefined;
      });
      await this.#growing;
    }
  }

  /**
   * Appends zeros until the file has `needed` bytes. If other processes do so at the same time, the file merely grows
   * more.
   */
  async #grow(needed: number): Promise<void> {
    this.#bytes = (await sizeOf(this.#path)) ?? 0;
    if (needed <= this.#bytes) return;
    const more = Math.max(growthBytes, needed - this.#bytes);
    await appendZeros(this.#path, more);
    this.#bytes += more;
  }
}

// Converts errors of LMDB and the file system.

const systemErrors: Readonly<Record<number, string>> = {
  5: 'EIO',
  13: 'EACCES',
  28: 'ENOSPC',
  30: 'EROFS',
  122: 'EDQUOT',
};
const mapFull = -30792;
/**
 * If less space than this is free, an I/O error from LMDB is treated as a full disk. LMDB reports a partial write as
 * EIO.
 */
const spareBytesMin = 1 << 20;

/**
 * Runs `work`, and converts errors from LMDB and the file system.
 * @throws {@link PkiError} for any failure. The message names the file.
 */
export async function withLedgerErrors<Result>(
  action: string,
  path: string,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (thrown) {
    const error = await explained(thrown, path);
    if (error instanceof PkiError) throw error;
    return withFileErrors(action, path, () => Promise.reject(error));
  }
}

async function explained(thrown: unknown, path: string): Promise<unknown> {
  if (thrown instanceof PkiError) return thrown;
  const error = await causeOf(thrown);
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  if (typeof code !== 'number') return error;
  if (code === mapFull || (code === 5 && (await freeDiskBytes(path)) < spareBytesMin))
    return withErrno('ENOSPC', error);
  if (code <= -30700 && code > -30800) return ledgerDamagedError(path, (error as Error).message, error);
  return withErrno(systemErrors[code] ?? errnoOf(error), error);
}

const withErrno = (code: string, cause: unknown): Error => Object.assign(new Error(code, { cause }), { code });

/**
 * Returns the underlying error of a failed commit. lmdb-js throws a generic error, whose `commitError` is a promise
 * that rejects with the real one.
 */
async function causeOf(error: unknown): Promise<unknown> {
  if (!(error instanceof Error && 'commitError' in error)) return error;
  try {
    return await error.commitError;
  } catch (cause) {
    return cause;
  }
}
