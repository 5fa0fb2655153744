// Writes the kits of the users who have a `recipient`, each encrypted to that age key, so that a job can publish them.

import { access, constants } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ensureFolder, isFolder, pathExists, publicMode, removeIfPresent, replaceFile } from '#pki';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import { openWorkspace, type Workspace } from '../../members/workspace.ts';
import { entryPath } from '../../plan/differences.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { requireIssuedKit } from './issued-kit.ts';
import { encryptKit, readKit } from './kit-archive.ts';

const nearestExisting = async (path: string): Promise<string> =>
  (await pathExists(path).catch(() => false)) ? path : nearestExisting(dirname(path));

/**
 * Checks that the kits can be written, before an apply changes anything.
 * @throws {@link WizardError} `files-refused` for the folder, or `plan-refused` for a key that nothing can be encrypted to.
 */
export async function checkRecipientKits(plan: Plan, folder: string): Promise<void> {
  const existing = await nearestExisting(folder);
  const isWritable = await access(existing, constants.W_OK).then(
    () => isFolder(existing),
    () => false,
  );
  if (!isWritable)
    throw new WizardError('files-refused', `--kits needs a folder that can be written, and ${existing} is none`);
  for (const { name, recipient } of plan.access.users) {
    if (recipient === undefined) continue;
    await encryptKit({ kit: 1, name, files: {} }, recipient).catch((cause: unknown) => {
      throw new WizardError('plan-refused', `${entryPath('access.users', name)}.recipient is not a usable age key`, {
        cause,
        hint: 'age-keygen -y FILE prints the public key',
      });
    });
  }
}

/**
 * Writes NAME.kit for each such user of the applied plan. A pending `recipient` gets nothing, because it is not
 * confirmed yet. A kit that is revoked or missing is reported, and its earlier file is deleted.
 * @returns The users whose kits were written.
 */
export async function writeRecipientKits(edited: Workspace, folder: string): Promise<readonly string[]> {
  const plan = await readAppliedPlan(edited.dirState);
  if (plan === undefined) return [];
  const workspace = openWorkspace({ ...edited, edited: undefined }, plan);
  const written: string[] = [];
  await ensureFolder(folder);
  for (const { name, recipient } of plan.access.users) {
    if (recipient === undefined) continue;
    const file = join(folder, `${name}.kit`);
    try {
      await requireIssuedKit(workspace, name);
    } catch (error) {
      if (!(error instanceof WizardError)) throw error;
      workspace.report.warn(`${name}.kit was not written: ${error.message}; ${error.hint}`);
      await removeIfPresent(file);
      continue;
    }
    await replaceFile(file, await encryptKit(await readKit(workspace.dir, name), recipient), publicMode);
    written.push(name);
  }
  return written;
}
