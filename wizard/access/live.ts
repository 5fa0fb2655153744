import { ClusterError, type EtcdClient, parseEndDateRole } from '#cluster';
import { fromStoredPermission, type Permission } from '../members/client/permissions.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { isIdentityRole } from './identity.ts';
import { listPortalUserNames } from './records/people.ts';
import type { UsersAndRoles } from './users-and-roles.ts';

/** Limits which users and roles are read, because each takes one request. By default, all are read. */
export interface AccessQuery {
  readonly users?: readonly string[] | undefined;
  /** The roles whose permissions are read. All other roles are listed without permissions. */
  readonly roles?: readonly string[] | undefined;
}

/** Users and roles that the command has read before, which saves a request for each. */
export interface EarlierAccess extends Pick<UsersAndRoles, 'users' | 'roles'> {
  /**
   * The auth revision from before they were read. Any change to them increases it, so they are used only if it is still
   * the same. It is undefined for etcd 3.4, which does not report it. With `any`, they are used without that check.
   */
  readonly revision: number | undefined | 'any';
}

function unlessMissing(error: unknown): undefined {
  if (error instanceof ClusterError && error.code === 'user-not-found') return undefined;
  throw error;
}

const isCurrent = async ({ revision }: EarlierAccess, { auth }: EtcdClient, signal: AbortSignal): Promise<boolean> =>
  revision === 'any' || (revision !== undefined && revision === (await auth.status({ signal })).revision);

/**
 * Reads the users and roles of a cluster.
 * @throws {@link ClusterError} `permission-denied` if auth is enabled and the client does not have the role root.
 */
export async function readAccess(
  client: EtcdClient,
  signal: AbortSignal,
  scope: AccessQuery = {},
  earlier?: EarlierAccess,
): Promise<UsersAndRoles> {
  const { auth } = client;
  const options = { signal };
  const [names, users, people] = await Promise.all([
    auth.roleList(options),
    scope.users ?? auth.userList(options),
    listPortalUserNames(client, signal, scope.users),
  ]);
  const roles = names.filter((name) => parseEndDateRole(name) === undefined && !isIdentityRole(name));
  const selected = scope.roles && new Set(scope.roles);
  const known = earlier !== undefined && (await isCurrent(earlier, client, signal)) ? earlier : undefined;
  const permissionsOf = async (role: string): Promise<readonly Permission[]> =>
    selected?.has(role) === false
      ? []
      : (known?.roles.get(role) ?? (await auth.roleGet(role, options)).map(fromStoredPermission));
  const found = await mapConcurrent(users, async (user) => {
    const held = known?.users.get(user) ?? (await auth.userGet(user, options).catch(unlessMissing));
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
