// Reads a ledger in a folder that can't be written.

import { access, chmod, constants, copyFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { PkiError } from '../errors.ts';
import { withFileErrors } from '../files/file-errors.ts';
import { pathExists } from '../files/read-files.ts';
import { privateMode } from '../files/write-files.ts';

/** Returns the error that writing to the ledger or its lock file would cause, or undefined if both are writable. */
export async function findWriteObstacle(path: string, lock: string): Promise<PkiError | undefined> {
  try {
    for (const each of [path, (await pathExists(lock)) ? lock : dirname(lock)])
      await withFileErrors('write', each, () => access(each, constants.W_OK));
    return undefined;
  } catch (error) {
    if (error instanceof PkiError && ['read-only', 'permission-denied'].includes(error.code)) return error;
    throw error;
  }
}

/** Calls `open` with a temporary copy of a file, and then deletes the copy. An open file stays readable. */
export async function withPrivateCopy<Result>(path: string, open: (copy: string) => Promise<Result>): Promise<Result> {
  const folder = await withFileErrors('write', tmpdir(), () => mkdtemp(join(tmpdir(), 'quorate-')));
  try {
    const copy = join(folder, basename(path));
    await withFileErrors('write', copy, async () => {
      await copyFile(path, copy);
      await chmod(copy, privateMode);
    });
    return await open(copy);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
