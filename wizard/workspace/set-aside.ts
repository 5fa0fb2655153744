import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isTaken, makeFolder } from '#pki';
import { retired } from './layout.js';

/**
 * Moves a file or folder of DIR to DIR/retired. It may contain keys, which are never deleted.
 * @param path relative to DIR
 * @returns its new path, relative to DIR; undefined if it did not exist
 */
export async function setAside(dir: string, path: string, now: Date): Promise<string | undefined> {
  if (!(await isTaken(join(dir, path)))) return undefined;
  const aside = retired(path, now);
  await makeFolder(dirname(join(dir, aside)));
  await rename(join(dir, path), join(dir, aside));
  return aside;
}
