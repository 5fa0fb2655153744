// Finds the users who can read less after a change, and whose open watches would therefore receive too much.

import { coversIntervals, type EtcdClient } from '#cluster';
import { readAccess } from '../live.ts';
import { effectiveRolePermissions, effectiveUserPermissions, type UsersAndRoles } from '../users-and-roles.ts';

export interface AccessChange {
  /** A role that was not read has no permissions here. Every role that changes was read. */
  readonly before: UsersAndRoles;
  readonly after: UsersAndRoles;
  /** Whether `before` has all of the store's users. */
  readonly hasAllUsers: boolean;
}

/**
 * Compares what each user of the store can read before and after a change, managed by Quorate or not. It reads the
 * users and roles that the caller has not.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function findLostReads(
  client: EtcdClient,
  { before, after, hasAllUsers }: AccessChange,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const narrowed = new Set(
    [...before.roles.keys()].filter(
      (role) =>
        !coversIntervals(effectiveRolePermissions(after, role).read, effectiveRolePermissions(before, role).read),
    ),
  );
  const all = narrowed.size === 0 || hasAllUsers ? [] : (await readAccess(client, signal, { roles: [] })).users;
  const others = [...all].filter(([user]) => !before.users.has(user));
  const [had, has] = [new Map([...others, ...before.users]), new Map([...others, ...after.users])];
  const candidates = [...had].flatMap(([user, roles]) =>
    roles.some((role) => narrowed.has(role) || !has.get(user)?.includes(role)) ? user : [],
  );
  if (candidates.length === 0) return [];

  const held = new Set(candidates.flatMap((user) => [...(had.get(user) ?? []), ...(has.get(user) ?? [])]));
  const unread = [...held].filter(
    (role) => before.roles.get(role)?.length === 0 && after.roles.get(role)?.length === 0,
  );
  const { roles } = unread.length === 0 ? before : await readAccess(client, signal, { users: [], roles: unread });
  const read = unread.map((role) => [role, roles.get(role) ?? []] as const);
  const earlier = { users: had, roles: new Map([...before.roles, ...read]) };
  const later = { users: has, roles: new Map([...after.roles, ...read]) };
  return candidates.filter(
    (user) =>
      !coversIntervals(effectiveUserPermissions(later, user).read, effectiveUserPermissions(earlier, user).read),
  );
}
