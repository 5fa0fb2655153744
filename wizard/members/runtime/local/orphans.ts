// Finds members and a portal that still run although their DIR was deleted, along with its pid files. This works only
// on Linux.

import { readdir, readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { portalFolder } from '../../../dir/layout.ts';
import { dirOfProcess } from '../../../dir/pid-files.ts';
import { type ProcessIdentity, processIdentity, readProcessEnv } from '../../../dir/process-identity.ts';
import { stopProcess } from '../processes.ts';

export interface Orphan {
  /** The member's name, or undefined for the portal. */
  readonly member: string | undefined;
  readonly identity: ProcessIdentity;
}

const linkOf = (pid: number | 'self', name: string): Promise<string> =>
  readlink(`/proc/${pid}/${name}`).catch(() => '');

async function inspectProcess(pid: number, dir: string): Promise<Orphan | undefined> {
  // These processes have DIR as their working directory. If DIR was only moved, the link shows its new path instead.
  if (!(await linkOf(pid, 'cwd')).endsWith(' (deleted)')) return undefined;
  // Skip other mount namespaces: in a container, the same path is a different folder.
  if ((await linkOf(pid, 'ns/mnt')) !== (await linkOf('self', 'ns/mnt'))) return undefined;
  const identity = processIdentity(pid);
  if (dirOfProcess(pid) === dir) return { member: readProcessEnv(pid, 'ETCD_NAME'), identity };
  const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
  const isPortal = commandLine.endsWith(`\0portal\0--folder\0${join(dir, portalFolder())}\0`);
  return isPortal ? { member: undefined, identity } : undefined;
}

export async function findOrphans(dir: string): Promise<readonly Orphan[]> {
  const pids = (await readdir('/proc').catch(() => [])).map(Number).filter(Number.isInteger);
  const found = await Promise.all(pids.map((pid) => inspectProcess(pid, dir)));
  return found.filter((orphan) => orphan !== undefined);
}

export const describeOrphans = (orphans: readonly Orphan[]): string =>
  orphans.map(({ member = 'the portal', identity }) => `${member} (pid ${identity.pid})`).join(', ');

/** Stops the processes of a deleted DIR, and returns them. */
export async function stopOrphans(dir: string): Promise<readonly Orphan[]> {
  const orphans = await findOrphans(dir);
  await Promise.all(orphans.map(({ member = 'the portal', identity }) => stopProcess(member, identity)));
  return orphans;
}
