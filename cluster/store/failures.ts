import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ClusterError } from '../errors.ts';

// Converts errors of LMDB and the file system into the store's errors.

export const storeDamagedError = (path: string, why: string, cause?: unknown): ClusterError =>
  new ClusterError('store-damaged', `${path} is damaged: ${why}`, {
    path,
    hint: 'do not repair the file; go back to the latest snapshot: quorate snapshot restore FILE',
    ...(cause === undefined ? {} : { cause }),
  });

const systemCodes = { ioError: 5, noSpace: 28, overQuota: 122, mapFull: -30792 };
/**
 * LMDB reports a write that a full disk cut short as an I/O error. An I/O error counts as a full disk if less than this
 * is free.
 */
const spareBytesMin = 1 << 20;

/** Converts an error of LMDB. `freeBytes`: free space in the file system. */
export function storeError(error: unknown, path: string, freeBytes: number): unknown {
  if (error instanceof ClusterError || !(error instanceof Error)) return error;
  const code = 'code' in error ? error.code : undefined;
  const { ioError, noSpace, overQuota, mapFull } = systemCodes;
  const full = code === noSpace || code === overQuota || code === mapFull;
  if (full || code === 'ENOSPC' || code === 'EDQUOT' || (code === ioError && freeBytes < spareBytesMin)) {
    return new ClusterError('disk-full', `no space left for ${path}: ${freeBytes} bytes are free`, {
      path,
      freeBytes,
      cause: error,
      hint: 'free disk space and start the member again; no acknowledged data is lost',
    });
  }
  const isLmdb = typeof code === 'number' && code <= -30700 && code > -30800;
  return isLmdb ? storeDamagedError(path, error.message, error) : error;
}

/** Converts the error of a failed commit or copy. */
export async function diagnoseStoreError(error: unknown, path: string): Promise<unknown> {
  return storeError(await causeOf(error), path, await freeBytes(path));
}

/** lmdb-js rejects a failed commit with a general error that contains a promise of the real one. */
async function causeOf(error: unknown): Promise<unknown> {
  if (!(error instanceof Error && 'commitError' in error)) return error;
  try {
    return await error.commitError;
  } catch (cause) {
    return cause;
  }
}

async function freeBytes(path: string): Promise<number> {
  const { bavail, bsize } = await statfs(dirname(path));
  return bavail * bsize;
}
