// Permissions belong to roles, so a user who is given a prefix gets a role for it.

import { arePermissionsEqual, fromPlanPermission, toEffectivePermissions } from '../../client/permissions.js';
import { withRole } from '../../plan/edit-text.js';
import type { PlanPermission } from '../../plan/permissions.js';
import type { Plan, Role } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';
import { observeStore } from '../credentials/observe.js';

/**
 * A role such as `ann-writer` or `ann-reader`. It is numbered if the plan or the store has that name with other permissions,
 * so a repeated command finds the same role. Changes nothing.
 */
export async function proposeRole(
  workspace: Workspace,
  user: string,
  permissions: readonly PlanPermission[],
): Promise<Role> {
  const { plan } = workspace;
  const observed = await observeStore(workspace, { users: [] });
  const wanted = toEffectivePermissions(permissions.map(fromPlanPermission));
  const existing = [
    ...plan.access.roles.map((role) => [role.name, role.permissions.map(fromPlanPermission)] as const),
    ...('unknown' in observed ? [] : observed.store.roles),
  ];
  const taken = new Set(
    existing.flatMap(([name, held]) => (arePermissionsEqual(toEffectivePermissions(held), wanted) ? [] : name)),
  );
  const base = `${user}-${wanted.write.length === 0 ? 'reader' : 'writer'}`;
  let name = base;
  for (let count = 2; taken.has(name); count += 1) name = `${base}${count}`;
  return { name, permissions: [...permissions] };
}

/** Adds the role to the text of a plan that lacks it. The store gets it with its first user. */
export const withProposedRole = (text: string, plan: Plan, role: Role | undefined): string =>
  role === undefined || plan.access.roles.some(({ name }) => name === role.name) ? text : withRole(text, role);
