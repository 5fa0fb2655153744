// Lets a command that fills a DIR without a plan leave nothing behind when it fails.

import { readdir, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pathExists, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { generatedPaths } from './gitignore.ts';
import { planFile, runFolder, stateFile } from './layout.ts';
import { withLock } from './lock.ts';
import type { Session } from './session.ts';

/** The plan comes first, so that an interrupted removal leaves no plan without its files. */
const ownNames = [planFile, ...generatedPaths, '.gitignore'];

/** Lists Quorate's own files and folders, parents first. DIR may also contain the user's files. */
async function listOwnPaths(dir: string): Promise<string[]> {
  const paths: string[] = [];
  for (const path of ownNames.map((name) => join(dir, name))) {
    if (!(await pathExists(path))) continue;
    const inside = await readdir(path, { recursive: true }).catch((error: NodeJS.ErrnoException) =>
      error.code === 'ENOTDIR' ? [] : Promise.reject(error),
    );
    paths.push(path, ...inside.map((name) => join(path, name)));
  }
  return paths;
}

/**
 * Runs `work` under the lock of DIR. If it throws, this removes the files that it has added and restores state.json.
 * What DIR had before stays, such as an imported CA.
 */
export async function undoOnFailure<Result>(
  { dir, signal, report }: Pick<Session, 'dir' | 'signal' | 'report'>,
  work: () => Promise<Result>,
): Promise<Result> {
  const lockFolders: string[] = [];
  for (const folder of [join(dir, runFolder), dir]) if (!(await pathExists(folder))) lockFolders.push(folder);
  try {
    return await withLock(dir, { signal }, async () => {
      const before = new Set(await listOwnPaths(dir));
      const state = await readTextIfPresent(join(dir, stateFile));
      try {
        return await work();
      } catch (error) {
        const added = (await listOwnPaths(dir)).filter((path) => !before.has(path));
        for (const path of added) await rm(path, { recursive: true, force: true });
        if (added.length > 0) report.say(`removed the files that this command had written to ${dir}`);
        if (state !== undefined) await replaceFile(join(dir, stateFile), state, privateMode);
        throw error;
      }
    });
  } catch (error) {
    // This fails if the folder is not empty, because another command has begun to use it.
    for (const folder of lockFolders) await rmdir(folder).catch(() => {});
    throw error;
  }
}
