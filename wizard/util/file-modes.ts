// File systems on which chmod has no effect, such as the drives of Windows in WSL.

import { mkdtempSync, rmdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

export const ignoredModes = {
  what: 'its file system ignores permissions, so the keys are not private',
  hint: 'move it to another one; on WSL, from /mnt to your Linux home',
};

const isOpenToOthers = (path: string): boolean => (statSync(path).mode & 0o077) !== 0;

/** Tries it with a temporary folder, which is created with mode 0700. False if that is not possible. */
export function ignoresModes(folder: string): boolean {
  try {
    if ((statSync(folder).mode & 0o777) !== 0o777) return false;
    const probe = mkdtempSync(join(folder, '.modes-'));
    const isIgnored = isOpenToOthers(probe);
    rmdirSync(probe);
    return isIgnored;
  } catch {
    return false;
  }
}
