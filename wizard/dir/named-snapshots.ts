// The files to which `snapshot save` has written. They may be in any folder and have any name, so `snapshot list` could
// not find them otherwise.

import { join, relative, resolve, sep } from 'node:path';
import * as z from 'zod';
import { ensureFolder, pathExists, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { parseJson } from '../util/input.ts';
import { runFolder } from './layout.ts';

/** `snapshot list` reads each file completely. */
const maxEntries = 50;

/** A path inside DIR is relative, because DIR may be moved. The time is in Unix milliseconds. */
const listSchema = z.array(z.object({ path: z.string(), savedAt: z.int() }));

type NamedSnapshots = z.infer<typeof listSchema>;

const listPath = (dir: string): string => join(dir, runFolder, 'named-snapshots.json');

const readList = async (dir: string): Promise<NamedSnapshots> =>
  parseJson(listSchema, await readTextIfPresent(listPath(dir))) ?? [];

/** @param file - an absolute path */
export async function recordNamedSnapshot(dir: string, file: string, now: Date): Promise<void> {
  const path = file.startsWith(dir + sep) ? relative(dir, file) : file;
  const others = (await readList(dir)).filter((entry) => entry.path !== path);
  const entries = [...others, { path, savedAt: now.getTime() }].slice(-maxEntries);
  await ensureFolder(join(dir, runFolder));
  await replaceFile(listPath(dir), JSON.stringify(entries), privateMode);
}

/** Returns the files that still exist, with absolute paths. */
export async function listNamedSnapshots(dir: string): Promise<NamedSnapshots> {
  const entries = (await readList(dir)).map(({ path, savedAt }) => ({ path: resolve(dir, path), savedAt }));
  // A file may have been saved by another account, in a folder that this one can't read.
  const exists = await Promise.all(entries.map(({ path }) => pathExists(path).catch(() => false)));
  return entries.filter((_, at) => exists[at]);
}
