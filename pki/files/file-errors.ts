// Converts Node's file system errors to PkiErrors that have an explanation and a hint.
import { PkiError, type PkiErrorCode } from '../errors.ts';

export const errnoOf = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : '';

const explanations: Readonly<Record<string, readonly [code: PkiErrorCode, what: string, hint: string]>> = {
  ENOENT: ['file-missing', 'there is no such file', 'check the path'],
  EEXIST: ['file-exists', 'it already exists and is not overwritten', 'move it away if it is no longer needed'],
  ENOTEMPTY: [
    'file-exists',
    'the folder is not empty and is not overwritten',
    'move it away if it is no longer needed',
  ],
  EACCES: ['permission-denied', 'permission denied', 'run as its owner, or change its permissions'],
  EPERM: [
    'permission-denied',
    'operation not permitted',
    'run as its owner; some file systems (FAT) do not support hard links',
  ],
  ENOSPC: ['disk-full', 'no space left on the device', 'free some space and try again'],
  EDQUOT: ['disk-full', 'the disk quota is used up', 'free some space and try again'],
  EROFS: ['read-only', 'the file system is read-only', 'mount it writable, or choose another folder'],
  ENOTDIR: ['file-failed', 'a part of the path is not a folder', 'check the path'],
  EISDIR: ['file-failed', 'it is a folder', 'check the path'],
  EBUSY: ['file-failed', 'it is a mount point', 'choose a folder below the mount point'],
};

/**
 * Runs `work`, and converts Node's errors to a PkiError with an explanation and the path. A PkiError passes unchanged.
 */
export async function withFileErrors<Result>(
  action: string,
  path: string,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (thrown) {
    // If closing the file has failed too, the first error counts.
    let cause = thrown;
    while (cause instanceof SuppressedError) cause = cause.suppressed;
    if (cause instanceof PkiError) throw cause;
    const errno = errnoOf(cause);
    const [kind, what, hint] = explanations[errno] ?? (['file-failed', String(cause), 'check the disk'] as const);
    throw new PkiError(kind, `cannot ${action} ${path}: ${what}`, { path, action, errno, hint, cause });
  }
}

export async function ignoreMissing<Result>(work: Promise<Result>): Promise<Result | undefined> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof PkiError && error.code === 'file-missing') return undefined;
    throw error;
  }
}
