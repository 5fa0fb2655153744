// Describes what a plan gives its users, briefly enough for a summary or a table.

import { fromPlanPermission, toEffectivePermissions } from '../members/client/permissions.ts';
import type { PlanPermission } from '../plan/permissions.ts';
import { type Plan, rootUserAndRole, type User } from '../plan/plan.ts';
import { formatEndDate, grantExpiry } from '../plan/until.ts';
import { formatPermissions } from './format-keys.ts';

/** @example 'readwrite prefix /shop/, read prefix /billing/' */
export const formatPlanPermissions = (permissions: readonly PlanPermission[]): string =>
  formatPermissions(toEffectivePermissions(permissions.map(fromPlanPermission))).join(', ') || 'no permissions';

/** Describes each of a user's roles. A role's name is omitted if it only repeats the user's name. */
export function formatUserAccess({ access }: Plan, user: User): string {
  const parts = user.roles.map((name) => {
    const permissions = access.roles.find((role) => role.name === name)?.permissions ?? [];
    const until = grantExpiry(user, name);
    const end = until === undefined ? '' : `, until ${formatEndDate(until)}`;
    if (name === rootUserAndRole) return `administrator${end}`;
    const isNamedAfterUser = name.replace(/-(writer|reader)\d*$/, '') === user.name;
    return `${formatPlanPermissions(permissions)}${isNamedAfterUser ? '' : ` (role ${name})`}${end}`;
  });
  return parts.join('; ') || 'no permissions';
}
