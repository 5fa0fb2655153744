// Describes what a plan gives its users, briefly enough for a summary or a table.

import { fromPlanPermission, toEffectivePermissions } from '../members/client/permissions.ts';
import type { PlanPermission } from '../plan/permissions.ts';
import { type Plan, rootUserAndRole, type User } from '../plan/plan.ts';
import { formatEndDate, grantExpiry } from '../plan/until.ts';
import { formatPermissions } from './format-keys.ts';

const verbs = { readwrite: 'read and write', read: 'read', write: 'write' };

/** @example 'read and write /cart/ /shop/; read /billing/' */
export function formatPlanPermissions(permissions: readonly PlanPermission[]): string {
  const lines = formatPermissions(toEffectivePermissions(permissions.map(fromPlanPermission)));
  const parts = Object.entries(verbs).flatMap(([access, verb]) => {
    const ranges = lines.filter((line) => line.startsWith(`${access} `)).map((line) => line.slice(access.length + 1));
    const prefixes = ranges
      .filter((range) => range.startsWith('prefix '))
      .map((range) => range.slice('prefix '.length));
    const others = ranges.filter((range) => !range.startsWith('prefix '));
    return ranges.length === 0 ? [] : `${verb} ${[prefixes.join(' '), ...others].filter(Boolean).join(', ')}`;
  });
  return parts.join('; ') || 'no permissions';
}

/** Describes each of a user's roles. A role's name is omitted if it only repeats the user's name. */
export function formatUserAccess({ access }: Plan, user: User): string {
  const parts = user.roles.map((name) => {
    const permissions = access.roles.find((role) => role.name === name)?.permissions ?? [];
    const until = grantExpiry(user, name);
    const end = until === undefined ? '' : `, until ${formatEndDate(until)}`;
    if (name === rootUserAndRole) return `everything${end}`;
    const isNamedAfterUser = name.replace(/-(writer|reader)\d*$/, '') === user.name;
    return `${formatPlanPermissions(permissions)}${isNamedAfterUser ? '' : ` (role ${name})`}${end}`;
  });
  return parts.join('; ') || 'no permissions';
}
