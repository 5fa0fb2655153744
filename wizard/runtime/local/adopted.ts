// An adopted cluster on this machine runs as its owner started it, until its data is moved into DIR.

import { join } from 'node:path';
import { command } from '../../errors/hints.js';
import type { Plan } from '../../plan/plan.js';
import { isAdopted } from '../../workspace/adoption.js';
import { dataFolder } from '../../workspace/layout.js';
import { wasMember } from './known-members.js';

/** Whether the plan's local members are processes that Quorate has never started, and so can't stop or restart. */
export async function runsOutsideDir({ cluster, members }: Plan, dir: string): Promise<boolean> {
  if (cluster.run !== 'local' || !(await isAdopted(dir))) return false;
  const started = await Promise.all(members.map(({ name }) => wasMember(dir, name)));
  return !started.includes(true);
}

export const moveIntoDirHint = (dir: string): string =>
  `to manage the members with ${command('up')} afterwards: stop them, and move member/ from each data folder to ${join(dir, dataFolder, 'NAME')}`;
