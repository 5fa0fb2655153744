import { randomBytes } from 'node:crypto';
import { readdir, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { errnoOf, ignoreMissing, withFileErrors } from './file-errors.ts';

// Files are first written under a temporary name. Later runs remove those left by killed processes.

/**
 * Matches the name of a temporary file, `.NAME.PID-RANDOM.tmp`. The file is hidden, and is in the same folder as its
 * target because rename(2) and link(2) work only within one file system. The PID shows whether its writer still runs.
 */
const temporary = /^\..+\.(\d+)-[0-9a-f]{8}\.tmp$/;
export const isTemporary = (name: string): boolean => temporary.test(name);

export const temporaryName = (path: string): string =>
  join(dirname(path), `.${basename(path)}.${process.pid}-${randomBytes(4).toString('hex')}.tmp`);

/**
 * Removes temporary files that killed processes left in a folder, and returns their number. Files of running processes
 * stay, and so do those that this user may not remove: they do no harm.
 */
export async function removeStaleTempFiles(path: string): Promise<number> {
  let swept = 0;
  for (const name of (await ignoreMissing(withFileErrors('list', path, () => readdir(path)))) ?? []) {
    const [, pid] = temporary.exec(name) ?? [];
    if (pid === undefined || isRunning(Number(pid))) continue;
    swept += await rm(join(path, name), { recursive: true, force: true }).then(
      () => 1,
      () => 0,
    );
  }
  return swept;
}

const swept = new Set<string>();

/**
 * Removes stale temporary files from a folder, but only before this process first writes to it. Once is enough, because
 * the leftovers of earlier runs exist by then, and scanning a large folder is slow.
 */
export async function removeStaleTempFilesOnce(path: string): Promise<void> {
  const run = `${process.pid} ${path}`;
  if (swept.has(run)) return;
  swept.add(run);
  await removeStaleTempFiles(path);
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return errnoOf(error) === 'EPERM';
  }
}
