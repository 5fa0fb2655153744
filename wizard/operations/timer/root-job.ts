// A job that root schedules must not depend on files that another user can replace.

import { lstat, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { planFile } from '../../dir/layout.ts';
import { foreignOwner } from '../../dir/ownership.ts';
import type { Finding } from '../../util/errors/finding.ts';

const stickyBit = 0o1000;

const withParents = (path: string): string[] =>
  dirname(path) === path ? [path] : [path, ...withParents(dirname(path))];

/** Returns the first of these absolute paths, or of their parent folders, that a user other than root can change. */
export async function findUserWritablePath(paths: readonly string[]): Promise<string | undefined> {
  const targets = [...paths, ...(await Promise.all(paths.map((path) => realpath(path).catch(() => path))))];
  for (const path of new Set(targets.flatMap(withParents))) {
    const found = await lstat(path).catch(() => undefined);
    if (found === undefined) continue;
    // In a sticky folder such as /tmp, users can add entries but not replace root's.
    const ignoresMode = found.isSymbolicLink() || ((found.mode & stickyBit) !== 0 && !targets.includes(path));
    if (found.uid !== 0 || (!ignoresMode && (found.mode & 0o022) !== 0)) return path;
  }
  return undefined;
}

/** Whether a job scheduled by this process would run as root. In another user's DIR, it runs as that user. */
export const jobRunsAsRoot = async (dir: string): Promise<boolean> =>
  process.geteuid?.() === 0 && (await foreignOwner(dir)) === undefined;

/**
 * Returns a finding if the job would run as root and another user can change DIR or the plan. That is unsafe, because
 * the plan can name commands, such as `upkeep.backups.command`.
 */
export async function checkRootJobDir(dir: string): Promise<Finding | undefined> {
  const path = (await jobRunsAsRoot(dir)) ? await findUserWritablePath([dir, join(dir, planFile)]) : undefined;
  if (path === undefined) return undefined;
  return {
    what: `upkeep would run as root, but another user can change ${path}`,
    hint: `allow only root to write there, or give ${dir} to the user who should run upkeep (chown -R)`,
  };
}

/**
 * Returns a finding if another user can replace the file that the job reads as standard input. systemd opens it as
 * root, so a symbolic link in its place would expose any file to the job's user.
 */
export async function checkRootJobInput(file: string | undefined): Promise<Finding | undefined> {
  const path = file !== undefined && process.geteuid?.() === 0 ? await findUserWritablePath([file]) : undefined;
  if (path === undefined) return undefined;
  return {
    what: `systemd would open ${file} as root, but another user can change ${path}`,
    hint: 'copy the file to a folder that only root can write, such as /root, or run this command as the owner of DIR',
  };
}
