// In a shared folder such as /tmp, another account can create the files that a kit would use, and so gain control of
// them.

import { lstat, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { WizardError } from '../../util/errors/errors.ts';

const writableByOthers = 0o022;

/**
 * Whether another account has created this path. Root may write a kit into a service's folder, so for root another
 * owner is suspicious only where others can create entries.
 */
async function isPlanted(path: string, uid: number): Promise<boolean> {
  const found = await lstat(path).catch(() => undefined);
  if (found === undefined || found.uid === uid || found.uid === 0) return false;
  return uid !== 0 || ((await stat(dirname(path))).mode & writableByOthers) !== 0;
}

/**
 * Refuses paths that another account has created. An account that knows the key can sign in as the user, and one that
 * owns the folder can replace the renewal script.
 * @throws {@link WizardError} `files-refused`
 */
export async function refusePlantedFiles(
  paths: readonly string[],
  hint = 'run this in your home folder, or choose another folder with --out',
): Promise<void> {
  const uid = process.geteuid?.();
  if (uid === undefined) return;
  for (const path of paths)
    if (await isPlanted(path, uid))
      throw new WizardError('files-refused', `${path} belongs to another account, so it is not safe for your kit`, {
        path,
        hint,
      });
}
