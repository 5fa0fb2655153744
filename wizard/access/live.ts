import { ClusterError, type EtcdClient, parseEndDateRole } from '#cluster';
import { fromStoredPermission, type Permission } from '../client/permissions.js';
import { mapConcurrent } from '../util/concurrent.js';
import { listPortalUserNames } from './records/people.js';
import type { UsersAndRoles } from './users-and-roles.js';

/** Limits which users and roles are read, because each takes one request. By default, all are read. */
export interface AccessQuery {
  readonly users?: readonly string[] | undefined;
  /** The roles whose permissions are read. All other roles are listed without permissions. */
  readonly roles?: readonly string[] | undefined;
}

/** All users with their roles, as of an auth revision. Any change to them increases that revision. */
export interface UsersAtRevision {
  /** The auth revision, read before the users. Undefined for etcd 3.4, which does not report it. */
  readonly revision: number | undefined;
  readonly users: UsersAndRoles['users'];
}

function unlessMissing(error: unknown): undefined {
  if (error instanceof ClusterError && error.code === 'user-not-found') return undefined;
  throw error;
}

/**
 * Reads the users and roles of a cluster.
 * @param earlier - An earlier result. If the auth revision is unchanged, it is reused to save one request per user.
 * @throws {@link ClusterError} `permission-denied` if auth is enabled and the client does not have the role root.
 */
export async function readAccess(
  client: EtcdClient,
  signal: AbortSignal,
  scope: AccessQuery = {},
  earlier?: UsersAtRevision,
): Promise<UsersAndRoles> {
  const { auth } = client;
  const options = { signal };
  const [names, users, people] = await Promise.all([
    auth.roleList(options),
    scope.users ?? auth.userList(options),
    listPortalUserNames(client, signal, scope.users),
  ]);
  const roles = names.filter((name) => parseEndDateRole(name) === undefined);
  const selected = scope.roles && new Set(scope.roles);
  const permissionsOf = async (role: string): Promise<readonly Permission[]> =>
    selected?.has(role) === false ? [] : (await auth.roleGet(role, options)).map(fromStoredPermission);
  const isCurrent = earlier?.revision !== undefined && earlier.revision === (await auth.status(options)).revision;
  const found = await mapConcurrent(users, async (user) => {
    const held = isCurrent ? earlier.users.get(user) : await auth.userGet(user, options).catch(unlessMissing);
    return held === undefined ? [] : [[user, held] as const];
  });
  const granted = new Map(found.flat());
  return {
    roles: new Map(await mapConcurrent(roles, async (role) => [role, await permissionsOf(role)] as const)),
    users: granted,
    dates: names.flatMap((name) => parseEndDateRole(name) ?? []),
    people: new Map(people.map((name) => [name, granted.get(name) ?? []])),
  };
}
