import type { EtcdClient } from '#cluster';
import { mapConcurrent } from '../concurrent.js';
import { fromStoredPermission, type Permission } from './rights.js';
import { listPortalUserNames } from './signed-in.js';
import type { UsersAndRoles } from './users-and-roles.js';

/** Looks up each name, several at a time, and returns the results in the order of the names. */
async function forEach<T>(names: readonly string[], find: (name: string) => Promise<T>): Promise<Map<string, T>> {
  return new Map(await mapConcurrent(names, async (name) => [name, await find(name)] as const));
}

/** Reads one user and some roles, if they exist. It is fast also where the store has thousands. */
export async function readUserAccess(
  { auth }: EtcdClient,
  user: string,
  roles: readonly string[],
  signal: AbortSignal,
): Promise<UsersAndRoles> {
  const options = { signal };
  const [knownRoles, knownUsers] = await Promise.all([auth.roleList(options), auth.userList(options)]);
  return {
    roles: await forEach(
      roles.filter((role) => knownRoles.includes(role)),
      async (role) => (await auth.roleGet(role, options)).map(fromStoredPermission),
    ),
    users: await forEach(knownUsers.includes(user) ? [user] : [], (name) => auth.userGet(name, options)),
  };
}

/** The roles of the named users, skipping those that do not exist; of all users if no names are given. */
export async function readRolesOfUsers(
  { auth }: EtcdClient,
  names: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const wanted = names && new Set(names);
  const users = (await auth.userList({ signal })).filter((name) => wanted?.has(name) ?? true);
  return forEach(users, (name) => auth.userGet(name, { signal }));
}

/** Reads all users and roles of a cluster. @throws ClusterError: `permission-denied` unless the client is root or auth is disabled */
export async function readAccess(client: EtcdClient, signal: AbortSignal): Promise<UsersAndRoles> {
  const { auth } = client;
  const options = { signal };
  const [roles, users, people] = await Promise.all([
    auth.roleList(options),
    auth.userList(options),
    listPortalUserNames(client, signal),
  ]);
  const permissionsOf = async (role: string): Promise<readonly Permission[]> =>
    (await auth.roleGet(role, options)).map(fromStoredPermission);
  const granted = await forEach(users, (user) => auth.userGet(user, options));
  return {
    roles: await forEach(roles, permissionsOf),
    users: granted,
    people: new Map(people.map((name) => [name, granted.get(name) ?? []])),
  };
}
