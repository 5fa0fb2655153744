import { ClusterError } from '../errors.ts';

const rebuildHint =
  'do not repair the file; if the cluster has a quorum without this member, remove its data and let it be rebuilt from the others, otherwise restore the cluster from a snapshot';

/** The error for a log that contains invalid data, or lacks data that was written to it. */
export const logDamagedError = (
  path: string,
  message: string,
  details: Readonly<Record<string, unknown>> = {},
): ClusterError => new ClusterError('log-damaged', `${path}: ${message}`, { path, ...details, hint: rebuildHint });

const errnoOf = (cause: unknown): string | undefined =>
  cause instanceof Error && 'code' in cause && typeof cause.code === 'string' ? cause.code : undefined;

/** The error for a file that the log depends on, if it cannot be opened or its content is invalid. */
export function unreadableFileError(path: string, cause: unknown): ClusterError {
  const errno = errnoOf(cause);
  if (errno === undefined) return logDamagedError(path, 'the file is damaged', { cause });
  const hint = "check the file's owner and permissions, and the disk, then start the member again";
  return new ClusterError('log-damaged', `${path}: cannot be read (${errno})`, { path, errno, hint, cause });
}

/** Converts an error of the disk into the error that the member stops with. */
function diskFailure(cause: unknown, path: string, doing: string, bytes: number): ClusterError {
  if (cause instanceof ClusterError) return cause;
  const errno = errnoOf(cause);
  const details = { path, bytes, errno };
  if (errno === 'ENOSPC' || errno === 'EDQUOT')
    return new ClusterError('disk-full', `${path}: no space left (${errno}) while ${doing} ${bytes} bytes`, {
      ...details,
      hint: 'free disk space and start the member again; no acknowledged data is lost',
      cause,
    });
  const reason = errno ?? (cause instanceof Error ? cause.message : String(cause));
  return new ClusterError('log-damaged', `${path}: ${doing} ${bytes} bytes failed (${reason})`, {
    ...details,
    hint: 'the file cannot be trusted after a failed write or sync: check the disk and the kernel log, then start the member again',
    cause,
  });
}

/** Runs one disk operation. A failure names the file, the operation and the number of bytes. */
export async function runDiskOperation<Result>(
  path: string,
  doing: string,
  bytes: number,
  action: () => Promise<Result>,
): Promise<Result> {
  try {
    return await action();
  } catch (cause) {
    throw diskFailure(cause, path, doing, bytes);
  }
}
