// The CA of a cluster that others have set up can only be imported: its members would not trust a new one.

import { join } from 'node:path';
import { isTaken } from '#pki';
import { shellArgument } from '#templates';
import { WizardError } from '../errors.js';
import type { Plan } from '../plan/plan.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { isAdopted } from '../workspace/adoption.js';
import { oldPkiFolder, pkiFolder } from '../workspace/layout.js';

/** Whether DIR has no CA, and may not create one. Commands that issue no certificates still work. */
export async function waitsForCa(plan: Plan, dir: string): Promise<boolean> {
  if ((await isTaken(join(dir, pkiFolder))) || (await isTaken(join(dir, oldPkiFolder)))) return false;
  return !runtimeFor(plan).hasMemberFiles || isAdopted(dir);
}

export const importCaHint = (dir: string): string =>
  `quorate cert ca-import CA-CERTIFICATE CA-KEY --dir ${shellArgument(dir)}, then quorate apply`;

/** @throws WizardError `authority-incomplete` */
export async function requireCa(plan: Plan, dir: string): Promise<void> {
  if (!(await waitsForCa(plan, dir))) return;
  throw new WizardError('authority-incomplete', "this needs the key of the cluster's CA, which was not imported", {
    hint: importCaHint(dir),
  });
}
