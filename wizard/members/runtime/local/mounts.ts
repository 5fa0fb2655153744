// Finds out whether a data folder on this machine is empty only because its disk is not mounted.

import { realpath } from 'node:fs/promises';
import { dirname } from 'node:path';
import { readTextIfPresent } from '#pki';

const mountPointsIn = (table: string): readonly string[] =>
  table.split('\n').flatMap((line) => /^\s*[^#\s]\S*\s+(\/\S*?)\/*\s/.exec(line)?.[1] ?? []);

/**
 * Returns the nearest mount point at or above a folder, if it is configured but not mounted. templates/host/mounts.sh has
 * the same rule for hosts.
 * @param fstab - The file with the configured mounts.
 */
export async function findUnmountedDisk(folder: string, fstab = '/etc/fstab'): Promise<string | undefined> {
  const read = async (path: string) => mountPointsIn((await readTextIfPresent(path).catch(() => undefined)) ?? '');
  const [configured, mounted] = await Promise.all([read(fstab), read('/proc/mounts')]);
  // Only Linux lists its mounts there.
  if (mounted.length === 0) return undefined;
  for (let path = folder; path !== dirname(path); path = dirname(path)) {
    const real = await realpath(path).catch(() => path);
    if (mounted.includes(real)) return undefined;
    if (configured.includes(path) || configured.includes(real)) return path;
  }
  return undefined;
}
