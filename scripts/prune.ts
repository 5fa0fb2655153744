// Deletes the files of earlier bundles, unless a program still runs from them.
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { filesIn } from './changes.ts';

const folder = 'dist/bundle';
const bin = join(folder, 'main.js');

/** @param inode - of the file */
function hasFileArgument(pid: string, inode: number): boolean {
  try {
    return readFileSync(join('/proc', pid, 'cmdline'), 'utf8')
      .split('\0')
      .map((arg) => resolve('/proc', pid, 'cwd', arg))
      .some((path) => existsSync(path) && statSync(path).ino === inode);
  } catch {
    // The process has just exited, or is hidden from this user.
    return false;
  }
}

/**
 * Whether a program may run from here: it loads some of its files when it first needs them. Only /proc can tell that
 * none does.
 */
function isInUse() {
  if (!existsSync('/proc/self')) return true;
  const { ino } = statSync(bin);
  return readdirSync('/proc').some((pid) => /^\d+$/.test(pid) && hasFileArgument(pid, ino));
}

/** @param current - the files of the present bundle */
export function pruneBundle(current: readonly string[]): void {
  const outdated = filesIn([folder]).filter((path) => !current.includes(path));
  if (outdated.length === 0 || isInUse()) return;
  for (const path of outdated) rmSync(path);
}
