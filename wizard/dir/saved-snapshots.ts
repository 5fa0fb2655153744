// The checksums of the snapshots that `snapshot save` has taken of DIR's cluster. Nothing in a snapshot tells two
// clusters with the same name and addresses apart, and clusters on one machine have the same by default.

import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { ensureFolder, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { runFolder } from './layout.ts';

const maxEntries = 1_000;
const digestBytes = 32;

const listPath = (dir: string): string => join(dir, runFolder, 'saved-snapshots');

const readList = async (dir: string): Promise<readonly string[]> =>
  (await readTextIfPresent(listPath(dir)))?.split('\n') ?? [];

/** A snapshot ends with its SHA-256. */
async function checksumOf(file: string): Promise<string> {
  const start = Math.max(0, (await stat(file)).size - digestBytes);
  return (await buffer(createReadStream(file, { start }))).toString('hex');
}

export async function recordSavedSnapshot(dir: string, file: string): Promise<void> {
  const entries = [...(await readList(dir)), await checksumOf(file)].slice(-maxEntries);
  await ensureFolder(join(dir, runFolder));
  await replaceFile(listPath(dir), entries.join('\n'), privateMode);
}

export const isSavedSnapshot = async (dir: string, file: string): Promise<boolean> =>
  (await readList(dir)).includes(await checksumOf(file));
