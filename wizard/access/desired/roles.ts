// Decides which roles the store should have, and with which permissions. The functions are pure.

import {
  coversPermissions,
  mergePermissionsByRange,
  type Permission,
  toEffectivePermissions,
} from '../../members/client/permissions.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import type { NewAccessEvent } from '../history/events.ts';
import type { AccessFacts } from './facts.ts';
import type { AccessFilter } from './filter.ts';

const rangeOf = ({ key, end }: Permission): string => JSON.stringify([key, end]);

function grantedDirectly(live: readonly Permission[], everDeclared: readonly Permission[]): readonly Permission[] {
  const planned = new Map(everDeclared.map((permission) => [rangeOf(permission), permission]));
  return live.filter((permission) => {
    const once = planned.get(rangeOf(permission));
    return once === undefined || !covers([once], permission);
  });
}

const covers = (all: readonly Permission[], one: Permission): boolean =>
  coversPermissions(toEffectivePermissions(all), toEffectivePermissions([one]));

/** Returns the permissions of either list that the other one covers. */
export const commonPermissions = (a: readonly Permission[], b: readonly Permission[]): readonly Permission[] =>
  mergePermissionsByRange([...b.filter((each) => covers(a, each)), ...a.filter((each) => covers(b, each))]);

/** Returns the roles that must be created, if they are missing, when the filter grants access to specific users. */
export function rolesOfNamedUsers(
  { plan }: Pick<AccessFacts, 'plan'>,
  { level, users = [], roles }: AccessFilter,
): string[] {
  if (level !== 'add') return [];
  const names = roles ?? users.flatMap((name) => plan?.users.get(name)?.roles ?? []);
  return [...new Set(names)].filter((role) => role !== rootUserAndRole);
}

export function desiredRoles(facts: AccessFacts, filter: AccessFilter): Map<string, readonly Permission[]> {
  const { plan, store } = facts;
  const { level } = filter;
  const roles = new Map(store.roles);
  if (plan === undefined || level === 'decisions') return roles;
  const liveOf = (name: string): readonly Permission[] => store.roles.get(name) ?? [];
  if (filter.users !== undefined) {
    const missing = new Set(rolesOfNamedUsers(facts, filter).filter((name) => !roles.has(name)));
    return new Map([...roles, ...[...plan.roles].filter(([name]) => missing.has(name))]);
  }
  if (level === 'prune') roles.clear();
  for (const name of facts.formerRoles ?? []) roles.delete(name);
  for (const [name, declared] of plan.roles) {
    const direct = level === 'update' ? grantedDirectly(liveOf(name), plan.everDeclared?.roles.get(name) ?? []) : [];
    const wanted = [...declared, ...direct];
    if (!filter.onlyWithdraws) roles.set(name, wanted);
    else if (roles.has(name)) roles.set(name, commonPermissions(wanted, liveOf(name)));
  }
  return roles.set(rootUserAndRole, liveOf(rootUserAndRole));
}

/**
 * Returns the history events for deleting a role. They also end grants that the store has lost, so that a new role with
 * this name does not revive them.
 */
export function roleRemovalEvents({ log }: AccessFacts, role: string, by: string): readonly NewAccessEvent[] {
  const holders = [...log.users].filter(([, { open }]) => open.some((grant) => grant.role === role));
  return [
    ...holders.map(([user]) => ({ kind: 'revoked', user, role, by }) as const),
    ...(log.removedRoles.has(role) ? [] : [{ kind: 'role-removed', user: '', role, by } as const]),
  ];
}
