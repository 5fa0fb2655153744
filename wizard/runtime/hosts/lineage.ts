// The generations that this copy of DIR has gone through. Hosts record the last one that reached them, so a copy
// that lacks a host's generation is older than the one that deployed it, or has diverged from it.

import { hash } from 'node:crypto';
import { join } from 'node:path';
import * as z from 'zod';
import { readTextIfPresent } from '#pki';
import { kitFiles } from '../../dir/layout.js';
import { withLock } from '../../dir/lock.js';
import { StateSection } from '../../dir/state.js';
import { type Plan, usersOf } from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import { readMemberTree, sha256 } from './tree.js';

export const generationPattern = /^[0-9a-f]{16}$/;

const shape = z.object({
  /** The members that `quorate deploy` has started over ssh. */
  members: z.array(z.string()),
  /** The digest of DIR's contents in its last generation. */
  digest: z.string(),
  /** The oldest first. */
  generations: z.array(z.string().regex(generationPattern)),
});

export type DirLineage = z.infer<typeof shape>;

const section = new StateSection('lineage', shape);

/** @throws WizardError `files-refused` if the state is damaged */
export const readLineage = async (dir: string): Promise<DirLineage> =>
  (await section.read(dir)) ?? { members: [], digest: '', generations: [] };

/** Needs DIR's lock. */
export const writeLineage = (dir: string, lineage: DirLineage): Promise<void> => section.write(dir, lineage);

/** Covers the plan, the members' files and the users' certificates. Not where DIR is, nor how its owner logs in to the hosts. */
async function digestOf(plan: Plan, dir: string): Promise<string> {
  const trees = await mapConcurrent(plan.members, async ({ name }) =>
    [...(await readMemberTree(dir, name))].map(([path, content]) => [path, sha256(content)]).sort(),
  );
  const kits = await mapConcurrent(usersOf(plan), ({ name }) =>
    readTextIfPresent(join(dir, kitFiles(name).certificate)),
  );
  return hash('sha256', JSON.stringify([{ ...plan, cluster: { ...plan.cluster, ssh: undefined } }, trees, kits]));
}

/**
 * The lineage with the present contents of DIR as its last generation. The id follows from the previous one and the contents, so commands
 * that change nothing make no other copy outdated, and two copies that make the same change still agree.
 */
export async function currentLineage(plan: Plan, dir: string): Promise<DirLineage> {
  const [lineage, digest] = await Promise.all([readLineage(dir), digestOf(plan, dir)]);
  if (digest === lineage.digest) return lineage;
  const id = hash('sha256', `${lineage.generations.at(-1) ?? ''} ${digest}`).slice(0, 16);
  return { ...lineage, digest, generations: [...lineage.generations, id] };
}

/** Saves the current lineage. Call it before a host gets the generation. */
export const advanceLineage = (plan: Plan, dir: string): Promise<DirLineage> =>
  withLock(dir, {}, async () => {
    const lineage = await currentLineage(plan, dir);
    if (lineage.digest !== (await readLineage(dir)).digest) await writeLineage(dir, lineage);
    return lineage;
  });

/** Makes generations of another copy ancestors of this one. Needs DIR's lock. */
export async function inheritGenerations(dir: string, ids: readonly string[]): Promise<void> {
  const lineage = await readLineage(dir);
  const generations = [...new Set([...lineage.generations, ...ids])];
  if (generations.length > lineage.generations.length) await writeLineage(dir, { ...lineage, digest: '', generations });
}
