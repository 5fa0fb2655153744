import { ClusterError, type EtcdClient } from '#cluster';
import { fromStoredPermission, type Permission } from '../client/permissions.js';
import { mapConcurrent } from '../util/concurrent.js';
import { listPortalUserNames } from './records/people.js';
import type { UsersAndRoles } from './users-and-roles.js';

/** Each user and each role takes a request. By default all are read. */
export interface AccessScope {
  readonly users?: readonly string[] | undefined;
  /** The other roles are listed without their permissions. */
  readonly roles?: readonly string[] | undefined;
}

function unlessMissing(error: unknown): undefined {
  if (error instanceof ClusterError && error.code === 'user-not-found') return undefined;
  throw error;
}

/** Reads users and roles of a cluster. @throws ClusterError: `permission-denied` unless the client is root or auth is disabled */
export async function readAccess(
  client: EtcdClient,
  signal: AbortSignal,
  scope: AccessScope = {},
): Promise<UsersAndRoles> {
  const { auth } = client;
  const options = { signal };
  const [roles, users, people] = await Promise.all([
    auth.roleList(options),
    scope.users ?? auth.userList(options),
    listPortalUserNames(client, signal, scope.users),
  ]);
  const permissionsOf = async (role: string): Promise<readonly Permission[]> =>
    scope.roles?.includes(role) === false ? [] : (await auth.roleGet(role, options)).map(fromStoredPermission);
  const found = await mapConcurrent(users, async (user) => {
    const held = await auth.userGet(user, options).catch(unlessMissing);
    return held === undefined ? [] : [[user, held] as const];
  });
  const granted = new Map(found.flat());
  return {
    roles: new Map(await mapConcurrent(roles, async (role) => [role, await permissionsOf(role)] as const)),
    users: granted,
    people: new Map(people.map((name) => [name, granted.get(name) ?? []])),
  };
}
