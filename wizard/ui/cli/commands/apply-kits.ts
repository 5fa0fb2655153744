// Tells the user of an apply about client kits, and writes those that `--kits` asks for.

import { join } from 'node:path';
import { pathExists } from '#pki';
import type { ApplyStep } from '../../../artifacts/apply.ts';
import { kitFiles } from '../../../dir/layout.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { formatNames } from '../../../util/format.ts';
import type { Context } from '../command.ts';
import { sayNewKits } from './changes.ts';

const loadRecipientKits = () => import('../../../operations/users/recipient-kits.ts');

export async function checkKitsFolder({ plan }: Workspace, folder: string | undefined): Promise<void> {
  if (folder !== undefined) await (await loadRecipientKits()).checkRecipientKits(plan, folder);
}

/**
 * Names the new kits, and writes the encrypted ones.
 * @param steps - The steps on DIR's files that were taken.
 * @param folder - The folder of `--kits`.
 */
export async function handOutKits(
  context: Context,
  workspace: Workspace,
  steps: readonly ApplyStep[],
  folder: string | undefined,
): Promise<void> {
  const { terminal } = context;
  const written = folder === undefined ? [] : await (await loadRecipientKits()).writeRecipientKits(workspace, folder);
  if (folder !== undefined && written.length > 0)
    terminal.say(`encrypted client kits, in ${terminal.path(folder)}: ${formatNames(written)}`);
  const delivered = new Set(written.map((name) => kitFiles(name).certificate));
  sayNewKits(
    context,
    workspace.plan,
    steps.filter(({ artifact }) => !delivered.has(artifact.path)),
  );
}

/** Returns the steps of a failed apply that have created their file. */
export async function findCreatedFiles(dir: string, steps: readonly ApplyStep[]): Promise<readonly ApplyStep[]> {
  const created: ApplyStep[] = [];
  for (const step of steps)
    if (step.action === 'create' && (await pathExists(join(dir, step.artifact.path)))) created.push(step);
  return created;
}
