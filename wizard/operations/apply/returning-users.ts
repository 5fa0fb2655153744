import { refuseReadmission } from '../../access/probes/readmission.ts';
import { readRoster } from '../../access/records/roster.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import type { Workspace } from '../../members/workspace.ts';
import { usersOf } from '../../plan/plan.ts';
import { observeStore } from '../credentials/observe.ts';
import { inheritedRolesError, usersWithFirstKit } from '../users/reused-names.ts';

/**
 * Refuses to add removed users back while their old certificates may still work. The access phase would refuse them
 * too, but only after their kits were issued.
 */
export async function checkReturningUsers(workspace: Workspace): Promise<void> {
  const { plan, dirState, now } = workspace;
  const { users, removed } = await readRoster(plan, dirState, now());
  const current = new Set(users.map(({ name }) => name));
  const planned = new Set(usersOf(plan).map(({ name }) => name));
  const returning = removed.map(({ name }) => name).filter((name) => planned.has(name) && !current.has(name));
  await refuseReadmission(workspace, returning);
}

/**
 * Refuses a first kit for a name that the store has with other roles. Call it if the access phase keeps direct grants,
 * which that kit would get.
 */
export async function checkFirstKits(workspace: Workspace): Promise<void> {
  const { plan, dirState } = workspace;
  const applied = await readAppliedPlan(dirState);
  const added = applied === undefined ? [] : usersWithFirstKit(applied, plan.access.users);
  if (added.length === 0) return;
  const observed = await observeStore(workspace, { users: added.map(({ name }) => name), roles: [] });
  if ('unknown' in observed) return;
  for (const { name, roles } of added) {
    const others = observed.store.users.get(name)?.filter((role) => !roles.includes(role)) ?? [];
    if (others.length > 0) throw inheritedRolesError(name, others, 'add these roles to the entry');
  }
}
