// Computes the target users and roles for `up`, `bootstrap` and `deploy`. Pure.

import { coversPermissions, type Permission, toEffectivePermissions } from './rights.js';
import { desiredAccess } from './steps.js';
import type { UsersAndRoles } from './users-and-roles.js';

const rangeOf = ({ key, end }: Permission): string => JSON.stringify([key, end]);

function grantedDirectly(live: readonly Permission[], history: readonly Permission[]): readonly Permission[] {
  const planned = new Map(history.map((permission) => [rangeOf(permission), permission]));
  return live.filter((permission) => {
    const once = planned.get(rangeOf(permission));
    return (
      once === undefined || !coversPermissions(toEffectivePermissions([once]), toEffectivePermissions([permission]))
    );
  });
}

/**
 * Declared users and roles get what the plan declares, and keep what was granted directly in the store. Others stay as they are.
 * @param history everything that the plan has ever granted
 */
export function targetKeepingDirectGrants(
  live: UsersAndRoles,
  declared: UsersAndRoles,
  history: UsersAndRoles,
): UsersAndRoles {
  const roles = [...declared.roles].map(([name, permissions]) => {
    const direct = grantedDirectly(live.roles.get(name) ?? [], history.roles.get(name) ?? []);
    return [name, [...permissions, ...direct]] as const;
  });
  const users = [...declared.users].map(([name, held]) => {
    const direct = (live.users.get(name) ?? []).filter((role) => !history.users.get(name)?.includes(role));
    return [name, [...new Set([...held, ...direct])]] as const;
  });
  return desiredAccess(live, { roles: new Map(roles), users: new Map(users) }, false);
}

/**
 * After a restore, declared users and roles get exactly what the plan declares, because a direct grant in the snapshot may have
 * been revoked since. Users who have left the plan are deleted, unless they sign in with SSO now.
 */
export function targetAfterRestore(
  live: UsersAndRoles,
  declared: UsersAndRoles,
  history: UsersAndRoles,
): UsersAndRoles {
  const { roles, users } = desiredAccess(live, declared, false);
  const hasLeft = (name: string): boolean =>
    history.users.has(name) && !declared.users.has(name) && !live.people?.has(name);
  return { roles, users: new Map([...users].filter(([name]) => !hasLeft(name))) };
}

/** Adds what is declared, and revokes nothing. */
export function additiveTarget(live: UsersAndRoles, declared: UsersAndRoles): UsersAndRoles {
  const [roles, users] = [new Map(live.roles), new Map(live.users)];
  for (const [name, permissions] of declared.roles) roles.set(name, [...(roles.get(name) ?? []), ...permissions]);
  for (const [name, held] of declared.users) users.set(name, [...new Set([...(users.get(name) ?? []), ...held])]);
  return { roles, users };
}
