import { refuseReadmission } from '../../access/probes/readmission.js';
import { readRoster } from '../../access/records/roster.js';
import { readAppliedPlan } from '../../dir/plan-store.js';
import type { Workspace } from '../../members/workspace.js';
import { usersOf } from '../../plan/plan.js';
import { observeStore } from '../credentials/observe.js';
import { inheritedRolesError, usersWithFirstKit } from '../users/reused-names.js';

/**
 * Refuses to add removed users back while their old certificates may still work. The access phase would refuse them
 * too, but only after their kits were issued.
 */
export async function checkReturningUsers(workspace: Workspace): Promise<void> {
  const { plan, dir, now } = workspace;
  const { users, removed } = await readRoster(plan, dir, now());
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
  const { plan, dir } = workspace;
  const applied = await readAppliedPlan(dir);
  const added = applied === undefined ? [] : usersWithFirstKit(applied, plan.access.users);
  if (added.length === 0) return;
  const observed = await observeStore(workspace, { users: added.map(({ name }) => name), roles: [] });
  if ('unknown' in observed) return;
  for (const { name, roles } of added) {
    const others = observed.store.users.get(name)?.filter((role) => !roles.includes(role)) ?? [];
    if (others.length > 0) throw inheritedRolesError(name, others, 'add these roles to the entry');
  }
}
