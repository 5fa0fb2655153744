import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '../../errors.ts';

// A restored cluster is a different cluster from the snapshot's, although its members have the same names, addresses
// and token: a member with the old data must never be accepted into it. So the ids of a restored cluster also depend on
// the snapshot, and each data folder records this in its restored mark.

const fileName = 'restored.json';

/** The restored mark. It is equal for all members that are restored from the same snapshot with the same options. */
export const computeRestoreId = (sha256: string, bumped: number): string =>
  createHash('sha256').update(`${sha256} ${bumped}`).digest('hex');

export const writeRestoreId = (root: string, mark: string): Promise<void> =>
  writeFile(join(root, fileName), `${JSON.stringify({ mark })}\n`, { mode: 0o600, flag: 'wx', flush: true });

/**
 * Undefined when the member was not restored.
 * @throws {@link ClusterError} `data-dir-refused` when the file is damaged
 */
export async function readRestoreId(root: string): Promise<string | undefined> {
  const path = join(root, fileName);
  try {
    const { mark } = JSON.parse(await readFile(path, 'utf8')) as Record<string, unknown>;
    if (typeof mark !== 'string') throw new TypeError('it has no mark');
    return mark;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    const hint = 'copy that file from another restored member, or replace this one: quorate member replace NAME';
    throw new ClusterError('data-dir-refused', `${path} is unreadable`, { path, cause, hint, needsReplacement: true });
  }
}

export const effectiveClusterToken = (token: string, mark: string | undefined): string =>
  mark === undefined ? token : `${token}\0${mark}`;
