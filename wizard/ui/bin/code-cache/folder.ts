// Where the compiled code is kept. It runs with access to the CA key, so no other account may be able to write there.

import { mkdirSync, readdirSync, readFileSync, rmSync, type Stats, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { cacheFolder } from '../../../util/cache-folder.ts';

/** Enough for a few installations and versions of Node.js that are used in turn. */
const maxFiles = 4;

/** The age at which a temporary file counts as left by a killed command. */
const abandonedMs = 60_000;

export const temporarySuffix = '.tmp';

export const isPrivate = ({ uid, mode }: Stats): boolean => uid === process.geteuid?.() && (mode & 0o077) === 0;

/**
 * Whether a folder above `path` belongs to another user, as HOME can under sudo, or lets all users replace its
 * entries. A group may have write access, which is the default on many systems: the file's owner is checked too.
 */
function hasForeignParent(path: string): boolean {
  const parent = dirname(path);
  if (parent === path) return false;
  const { uid = 0, mode = 0 } = statSync(parent, { throwIfNoEntry: false }) ?? {};
  const isOpenToAll = (mode & 0o1002) === 0o0002;
  return (uid !== 0 && uid !== process.geteuid?.()) || isOpenToAll || hasForeignParent(parent);
}

/** Follows Node's variables for its own compile cache. */
function chooseFolder(): string | undefined {
  const { NODE_COMPILE_CACHE: chosen, NODE_DISABLE_COMPILE_CACHE: isDisabled } = process.env;
  if (isDisabled) return undefined;
  if (chosen) return resolve(chosen, 'quorate');
  return statSync(homedir()).uid === process.geteuid?.() ? resolve(cacheFolder(), 'code') : undefined;
}

/**
 * Returns the path of the cache for this build and this Node.js, and creates its folder.
 * @param bundle - the folder of the bundle
 * @returns undefined if there is no private folder
 */
export function findCacheFile(bundle: string): string | undefined {
  try {
    const folder = chooseFolder();
    if (folder === undefined || hasForeignParent(folder)) return undefined;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    if (!isPrivate(statSync(folder))) return undefined;
    const codeId = readFileSync(join(bundle, 'code-id'), 'utf8').trim().slice(0, 16);
    // The tag covers V8's flags and the CPU's features.
    const tag = process.getBuiltinModule('node:v8').cachedDataVersionTag();
    return join(folder, `${codeId}-${process.version}-${tag.toString(16)}`);
  } catch {
    // Without a home folder that can be written, the code is compiled each time.
    return undefined;
  }
}

/** Deletes all but the newest caches, and the temporary files of killed commands. */
export function pruneFolder(folder: string): void {
  const entries = readdirSync(folder)
    .map((name) => join(folder, name))
    .map((path) => ({ path, time: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.time - a.time);
  const caches = entries.filter(({ path }) => !path.endsWith(temporarySuffix));
  const abandoned = entries.filter((entry) => !caches.includes(entry) && entry.time < Date.now() - abandonedMs);
  for (const { path } of [...caches.slice(maxFiles), ...abandoned]) rmSync(path, { recursive: true, force: true });
}
