import {
  arePermissionsEqual,
  type Permission,
  subtractPermissions,
  toEffectivePermissions,
} from '../members/client/permissions.ts';
import { quoteIfNeeded } from '../util/format.ts';
import { formatPermissions } from './format-keys.ts';
import type { AccessStep } from './steps.ts';
import { effectiveRolePermissions, type UsersAndRoles } from './users-and-roles.ts';

const sameRange = (a: Permission, b: Permission): boolean => a.key === b.key && a.end === b.end;

/**
 * Describes a step that changes a role. Returns undefined for an intermediate step that only grants an existing
 * permission again, before a later step narrows it.
 */
function roleLine(step: Exclude<AccessStep, { readonly user: string }>, live: UsersAndRoles): string | undefined {
  const role = quoteIfNeeded(step.role);
  if (!('permission' in step)) return `${step.does === 'add-role' ? 'added' : 'deleted'} role ${role}`;
  const rights = toEffectivePermissions([step.permission]);
  const permission = formatPermissions(rights).join(', ');
  if (step.does === 'revoke') return `revoked ${permission} from role ${role}`;
  // The store has one permission for each range, so a grant may also narrow one.
  const before = toEffectivePermissions(
    (live.roles.get(step.role) ?? []).filter((each) => sameRange(each, step.permission)),
  );
  if (arePermissionsEqual(before, rights)) return undefined;
  const lost = formatPermissions(subtractPermissions(before, rights));
  const gains = formatPermissions(subtractPermissions(rights, effectiveRolePermissions(live, step.role))).length > 0;
  const granted = `granted role ${role} ${permission}`;
  if (lost.length === 0)
    return gains ? granted : `added ${permission} to role ${role}, which had it in a wider permission`;
  return `${gains ? `${granted}, and ` : ''}revoked ${lost.join(', ')} from role ${role}`;
}

function userLine(step: Extract<AccessStep, { readonly user: string }>): string {
  const user = quoteIfNeeded(step.user);
  if (!('role' in step)) return `${step.does === 'add-user' ? 'added' : 'deleted'} user ${user}`;
  const role = quoteIfNeeded(step.role);
  return step.does === 'give-role' ? `granted user ${user} role ${role}` : `revoked role ${role} from user ${user}`;
}

/**
 * Returns an output line for each step, first for the roles and then for the users.
 * @param live - The users and roles in the store before the steps.
 */
export const formatAccessSteps = (steps: readonly AccessStep[], live: UsersAndRoles): readonly string[] => [
  ...steps.flatMap((step) => ('user' in step ? [] : (roleLine(step, live) ?? []))),
  ...steps.flatMap((step) => ('user' in step ? [userLine(step)] : [])),
];
