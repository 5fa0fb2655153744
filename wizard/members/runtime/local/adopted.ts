// An adopted cluster on this machine keeps running as its owner started it, until its data is moved into DIR.

import { join } from 'node:path';
import { isAdopted } from '../../../dir/adoption.ts';
import type { DirState } from '../../../dir/dir-state.ts';
import { dataFolder } from '../../../dir/layout.ts';
import type { Plan } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { wasMember } from './known-members.ts';

/** Fails if the members were adopted and have never run from DIR. Call it when no member has data in DIR. */
export async function refuseUnmovedData({ members }: Plan, dirState: DirState): Promise<void> {
  if (!(await isAdopted(dirState))) return;
  const started = await Promise.all(members.map(({ name }) => wasMember(dirState, name)));
  if (started.includes(true)) return;
  throw new WizardError(
    'member-failed',
    'the adopted members run by other means, and their data is not in this folder',
    {
      hint: `they can stay as they are. Or, ${moveIntoDirHint(dirState.dir)}`,
    },
  );
}

export const moveIntoDirHint = (dir: string): string =>
  `to manage the members with ${command('up')} afterwards: stop them, and move member/ from each data folder to ${join(dir, dataFolder, 'NAME')}`;
