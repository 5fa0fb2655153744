// The CA of an adopted cluster can only be imported: its members would not trust a new one.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { isAdopted } from '../dir/adoption.ts';
import type { DirState } from '../dir/dir-state.ts';
import { oldPkiFolder, pkiFolder } from '../dir/layout.ts';
import { runtimeFor } from '../members/runtime/runtimes.ts';
import type { Workspace } from '../members/workspace.ts';
import type { Plan } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';

/** Whether DIR has no CA, and may not create one. Commands that issue no certificates still work. */
export async function needsCaImport(plan: Plan, dirState: DirState): Promise<boolean> {
  const { dir } = dirState;
  if ((await pathExists(join(dir, pkiFolder))) || (await pathExists(join(dir, oldPkiFolder)))) return false;
  return !runtimeFor(plan).layout.hasMemberFiles || isAdopted(dirState);
}

export const importCaHint = (): string =>
  `${command('cert ca-import CA-CERTIFICATE CA-KEY')}, then ${command('apply')}`;

export const missingCaError = (): WizardError =>
  new WizardError('authority-incomplete', "this needs the key of the cluster's CA, which was not imported", {
    hint: importCaHint(),
  });

/** @throws {@link WizardError} `authority-incomplete` */
export async function requireCa({ plan, dirState }: Workspace): Promise<void> {
  if (await needsCaImport(plan, dirState)) throw missingCaError();
}
