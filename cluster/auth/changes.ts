import { ClusterError } from '../errors.ts';
import type { AuthOperation, Permission } from '../operations/action.ts';
import { intervalOf } from '../operations/intervals.ts';
import type { KeyRange } from '../operations/kv.ts';
import { maxTableKeyBytes } from '../tables.ts';
import { type AuthStore, compareUtf8, type Role, type User } from './directory.ts';

type OperationOf<Kind extends AuthOperation['kind']> = Extract<AuthOperation, { kind: Kind }>;
/**
 * Applies one kind of operation, and returns whether the auth revision increases. It makes all checks before it writes,
 * so that a refused change has no effect.
 */
type Change<Kind extends AuthOperation['kind']> = (directory: AuthStore, operation: OperationOf<Kind>) => boolean;
type Changes = { readonly [Kind in AuthOperation['kind']]: Change<Kind> };

/** The effect of each operation on users, roles and settings, verified against etcd 3.4.23. */
const changes: Changes = {
  // Enabling auth changes no permission, so the revision stays.
  'auth-enable': (directory) => {
    if (directory.enabled) return false;
    checkRootIsReady(directory.user(rootUserName));
    directory.setEnabled(true);
    return false;
  },
  'auth-disable': (directory) => {
    if (!directory.enabled) return false;
    directory.setEnabled(false);
    return true;
  },
  'user-add': (directory, { user, passwordHash, noPassword }) => {
    checkNewUser(directory, user);
    directory.saveUser({ name: user, passwordHash: noPassword ? '' : passwordHash, noPassword, roles: [] });
    return true;
  },
  'user-delete': (directory, { user }) => {
    checkRootMayChange(directory, user, 'deleting user "root"');
    requireUser(directory, user);
    directory.removeUser(user);
    return true;
  },
  // A user who was created without a password never gets one: etcd accepts the new password, and ignores it.
  'user-change-password': (directory, { user, ...next }) => {
    const old = requireUser(directory, user);
    const noPassword = old.noPassword || next.noPassword;
    directory.saveUser({ ...old, passwordHash: noPassword ? '' : next.passwordHash, noPassword });
    return true;
  },
  'user-grant-role': (directory, { user, role }) => {
    const old = requireUser(directory, user);
    checkGrantable(directory, role);
    if (old.roles.includes(role)) return false;
    directory.saveUser({ ...old, roles: [...old.roles, role].sort(compareUtf8) });
    return true;
  },
  'user-revoke-role': (directory, { user, role }) => {
    if (role === rootUserName) checkRootMayChange(directory, user, 'taking role "root" from user "root"');
    const old = requireUser(directory, user);
    if (!old.roles.includes(role)) {
      throw new ClusterError('role-not-granted', `user "${user}" does not have role "${role}"`, { user, role });
    }
    directory.saveUser({ ...old, roles: old.roles.filter((name) => name !== role) });
    return true;
  },
  'role-add': (directory, { role }) => {
    checkNewRole(directory, role);
    directory.saveRole({ name: role, permissions: [] });
    return true;
  },
  'role-delete': (directory, { role }) => {
    checkRootMayChange(directory, role, 'deleting role "root"');
    requireRole(directory, role);
    directory.removeRole(role);
    for (const user of directory.holdersOf(role))
      directory.saveUser({ ...user, roles: user.roles.filter((name) => name !== role) });
    return true;
  },
  'role-grant-permission': (directory, { role, permission }) => {
    checkPermissionRange(permission);
    const old = requireRole(directory, role);
    directory.saveRole({ name: role, permissions: withPermission(old.permissions, permission) });
    return true;
  },
  'role-revoke-permission': (directory, { role, ...range }) => {
    const old = requireRole(directory, role);
    const permissions = old.permissions.filter((permission) => !isSameRange(permission, range));
    if (permissions.length === old.permissions.length) {
      throw new ClusterError('permission-not-granted', `role "${role}" has no permission on that range`, { role });
    }
    directory.saveRole({ name: role, permissions });
    return true;
  },
  authenticate: (directory, { user }) => {
    if (!directory.enabled) throw new ClusterError('auth-not-enabled', 'auth is disabled');
    if (directory.user(user) === undefined) throw new ClusterError('auth-failed', 'the user was deleted', { user });
    return false;
  },
};

/** Applies one operation. If it throws a ClusterError, nothing has changed. */
export function applyAuthOperation(directory: AuthStore, operation: AuthOperation): void {
  // The types of `changes` pair each kind with its operation, which TypeScript cannot infer from a lookup.
  const change = changes[operation.kind] as (directory: AuthStore, operation: AuthOperation) => boolean;
  if (change(directory, operation)) directory.raiseRevision();
}

/** A second permission for the same range replaces the first. */
export function withPermission(old: readonly Permission[], added: Permission): readonly Permission[] {
  const at = old.findIndex((permission) => isSameRange(permission, added));
  if (at >= 0) return old.with(at, added);
  return [...old, added].sort((a, b) => Buffer.compare(a.key, b.key));
}

const noBytes = new Uint8Array();

const isSameRange = (a: KeyRange, b: KeyRange): boolean =>
  Buffer.compare(a.key, b.key) === 0 && Buffer.compare(a.end ?? noBytes, b.end ?? noBytes) === 0;

// Checks on changes of users and roles. The codes correspond to etcd's errors.

/** Name of the user and of the role with all permissions. */
export const rootUserName = 'root';

export function requireUser(directory: AuthStore, name: string): User {
  const user = directory.user(name);
  if (user === undefined) throw new ClusterError('user-not-found', `user "${name}" does not exist`, { user: name });
  return user;
}

function requireRole(directory: AuthStore, name: string): Role {
  const role = directory.role(name);
  if (role === undefined) throw new ClusterError('role-not-found', `role "${name}" does not exist`, { role: name });
  return role;
}

export function checkUserName(name: string): void {
  if (name === '') throw new ClusterError('user-empty', 'a user needs a name');
  checkNameLength(name);
}

export function checkRoleName(name: string): void {
  if (name === '') throw new ClusterError('role-empty', 'a role needs a name');
  checkNameLength(name);
}

export function checkNewUser(directory: AuthStore, name: string): void {
  checkUserName(name);
  if (directory.user(name) === undefined) return;
  throw new ClusterError('user-already-exists', `user "${name}" already exists`, { user: name });
}

export function checkNewRole(directory: AuthStore, name: string): void {
  checkRoleName(name);
  if (directory.role(name) === undefined) return;
  throw new ClusterError('role-already-exists', `role "${name}" already exists`, { role: name });
}

/** The role `root` can be granted before it exists, because `etcdctl auth enable` relies on that. */
function checkGrantable(directory: AuthStore, role: string): void {
  if (role !== rootUserName) requireRole(directory, role);
}

/** Rejects empty ranges, as etcd 3.6 does; earlier versions accept them. */
export function checkPermissionRange(range: KeyRange): void {
  const { from, to } = intervalOf(range);
  if (from.length > 0 && (to === undefined || from < to)) return;
  throw new ClusterError('invalid-auth-management', 'the range of the permission contains no key', {
    hint: 'specify a key and, for a range, a greater end; key "\\0" with end "\\0" means all keys',
  });
}

/** Protects the user and the role `root` while auth is enabled, because only root can disable it. */
function checkRootMayChange(directory: AuthStore, name: string, change: string): void {
  if (!directory.enabled || name !== rootUserName) return;
  throw new ClusterError('invalid-auth-management', `${change} is refused while auth is enabled`);
}

export function checkRootIsReady(root: User | undefined): void {
  if (root === undefined) {
    throw new ClusterError('root-user-not-exist', 'auth cannot be enabled without a user "root"');
  }
  if (root.roles.includes(rootUserName)) return;
  throw new ClusterError('root-role-not-exist', 'auth cannot be enabled while user "root" lacks role "root"');
}

function checkNameLength(name: string): void {
  const bytes = Buffer.byteLength(name);
  if (bytes <= maxTableKeyBytes) return;
  throw new ClusterError('invalid-argument', `the name has ${bytes} bytes; the limit is ${maxTableKeyBytes}`);
}
