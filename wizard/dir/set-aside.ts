import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ensureFolder, pathExists } from '#pki';
import { retiredPath } from './layout.ts';

/**
 * Returns an unused path in DIR/retired. The time alone is not enough: a repeated command may retire the same path
 * twice in one second.
 */
export async function freeRetiredPath(dir: string, path: string, now: Date): Promise<string> {
  const first = retiredPath(path, now);
  let free = first;
  for (let count = 2; await pathExists(join(dir, free)); count += 1) free = `${first}-${count}`;
  return free;
}

/**
 * Moves a file or folder to DIR/retired. It is not deleted, because it may contain keys.
 * @param path - relative to DIR
 * @returns its new path, relative to DIR; undefined if it did not exist
 */
export async function moveToRetired(dir: string, path: string, now: Date): Promise<string | undefined> {
  if (!(await pathExists(join(dir, path)))) return undefined;
  const aside = await freeRetiredPath(dir, path, now);
  await ensureFolder(dirname(join(dir, aside)));
  await rename(join(dir, path), join(dir, aside));
  return aside;
}
