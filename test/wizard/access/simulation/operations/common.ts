import assert from 'node:assert';
import { resolveUser } from '../../../../../wizard/access/desired/user.ts';
import type { DeclaredAccess } from '../../../../../wizard/access/users-and-roles.ts';
import type { ModelUser, Owner } from '../model.ts';
import type { Party } from '../parties.ts';
import type { World } from '../world.ts';

export type Operation = (world: World) => boolean;

export const hourMs = 3_600_000;
/** Few, so that they collide. */
export const names = ['ann', 'bob', 'cy'];
export const pickRole = ({ random, model }: World): string => random.pick(['root', ...model.roles.keys()]);
export const settled = (world: World, candidates: readonly string[]): string | undefined =>
  world.random.pick(candidates.filter((name) => !world.unsettled.has(name)));

export const pickUser = (world: World, ...owners: readonly Owner[]): string | undefined =>
  settled(world, world.model.namesOf(...owners));

export const userOf = ({ model }: World, name: string): ModelUser => model.users.get(name) as ModelUser;

export function editPlan({ dir, oldPlans }: World, change: Partial<DeclaredAccess>): void {
  oldPlans.push(dir.plan);
  dir.setPlan({ ...dir.plan, ...change });
}

/** Whether the product lets a new user have a name. It has to refuse exactly the names that are in use. */
export function isFree(world: World, party: Party, name: string): boolean {
  const isTaken = resolveUser(party.facts(), name, () => true).claim !== undefined;
  assert(
    isTaken === world.model.users.has(name),
    isTaken ? 'a free name is refused' : 'a name is given to a second user',
  );
  if (isTaken) world.seen.add('name-refused');
  return !isTaken;
}
