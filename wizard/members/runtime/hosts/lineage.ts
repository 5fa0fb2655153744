// Tracks the generations of this copy of DIR: its contents get a new generation id when they have changed. Each host
// records the last generation that reached it. A copy that lacks a host's generation is therefore older than the copy
// that deployed the host, or has diverged from it.

import { hash } from 'node:crypto';
import { join } from 'node:path';
import * as z from 'zod';
import { readTextIfPresent } from '#pki';
import type { DirState } from '../../../dir/dir-state.ts';
import { kitFiles } from '../../../dir/layout.ts';
import { withLock } from '../../../dir/lock.ts';
import { StateSection } from '../../../dir/state.ts';
import { type Plan, usersOf } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { readMemberTree, sha256 } from './tree.ts';

export const generationPattern = /^[0-9a-f]{16}$/;

const shape = z.object({
  /** The members that `quorate deploy` has started over ssh. */
  members: z.array(z.string()),
  /** The digest of DIR's contents in its last generation. */
  digest: z.string(),
  /** The generation ids, oldest first. */
  generations: z.array(z.string().regex(generationPattern)),
});

export type DirLineage = z.infer<typeof shape>;

const section = new StateSection('lineage', shape);

/**
 * Reads DIR's lineage, which is empty if none is recorded.
 * @throws {@link WizardError} `files-refused` if DIR's state file is damaged.
 */
export const readLineage = async (dirState: DirState): Promise<DirLineage> =>
  (await section.read(dirState)) ?? { members: [], digest: '', generations: [] };

/** Saves DIR's lineage. The caller must hold DIR's lock. */
export const writeLineage = (dirState: DirState, lineage: DirLineage): Promise<void> =>
  section.write(dirState, lineage);

/**
 * Hashes the plan, the members' files and the users' certificates. DIR's location and `cluster.ssh` are excluded, so
 * that they can differ between administrators.
 */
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
 * Returns the lineage with DIR's current contents as its last generation, without saving it. A new id is derived from
 * the previous id and the contents. Commands that change nothing therefore make no other copy outdated, and two copies
 * that make the same change still agree.
 */
export async function currentLineage(plan: Plan, dirState: DirState): Promise<DirLineage> {
  const [lineage, digest] = await Promise.all([readLineage(dirState), digestOf(plan, dirState.dir)]);
  if (digest === lineage.digest) return lineage;
  const id = hash('sha256', `${lineage.generations.at(-1) ?? ''} ${digest}`).slice(0, 16);
  return { ...lineage, digest, generations: [...lineage.generations, id] };
}

/** Saves the current lineage and returns it. Call it before a host records the new generation. */
export const advanceLineage = (plan: Plan, dirState: DirState): Promise<DirLineage> =>
  withLock(dirState.dir, {}, async () => {
    const lineage = await currentLineage(plan, dirState);
    if (lineage.digest !== (await readLineage(dirState)).digest) await writeLineage(dirState, lineage);
    return lineage;
  });

/** Adds another copy's generations to this copy's ancestors. The caller must hold DIR's lock. */
export async function inheritGenerations(dirState: DirState, ids: readonly string[]): Promise<void> {
  const lineage = await readLineage(dirState);
  const generations = [...new Set([...lineage.generations, ...ids])];
  if (generations.length > lineage.generations.length)
    await writeLineage(dirState, { ...lineage, digest: '', generations });
}
