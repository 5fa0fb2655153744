import { ClusterError } from '../errors.ts';
import type { AccessDeclaration } from '../operations/action.ts';
import {
  checkNewRole,
  checkNewUser,
  checkPermissionRange,
  checkRoleName,
  checkRootIsReady,
  checkUserName,
  rootUserName,
  withPermission,
} from './changes.ts';
import { type AuthStore, compareUtf8, type Role, type User } from './directory.ts';

/**
 * Checks a declaration without a cluster: names, ranges, roles of users, and that root exists if auth is to be enabled.
 * Call before proposing it. Throws ClusterError.
 */
export function checkAccessDeclaration(declaration: AccessDeclaration): void {
  const roles = rolesOf(declaration);
  const users = usersOf(declaration);
  for (const { name } of roles) checkRoleName(name);
  for (const { name } of users) checkUserName(name);
  checkDistinct(roles, 'role-already-exists');
  checkDistinct(users, 'user-already-exists');
  for (const role of declaration.roles) role.permissions.forEach(checkPermissionRange);
  const declared = new Set(roles.map(({ name }) => name));
  for (const user of users) for (const role of user.roles) checkDeclared(declared, user.name, role);
  if (declaration.enable) checkRootIsReady(users.find(({ name }) => name === rootUserName));
}

/**
 * Creates a plan's users, roles and permissions in a single change. Throws ClusterError for everything that
 * `checkAccessDeclaration` finds, and for existing names. Nothing is changed in that case.
 */
export function applyAccessDeclaration(directory: AuthStore, declaration: AccessDeclaration): void {
  checkAccessDeclaration(declaration);
  const roles = rolesOf(declaration);
  const users = usersOf(declaration);
  for (const { name } of roles) checkNewRole(directory, name);
  for (const { name } of users) checkNewUser(directory, name);

  for (const role of roles) directory.saveRole(role);
  for (const user of users) directory.saveUser(user);
  if (declaration.enable) directory.setEnabled(true);
  directory.raiseRevision();
}

/** The declared roles, plus `root` if a user has it. That role need not be declared, but is listed like any other. */
function rolesOf({ roles, users }: AccessDeclaration): readonly Role[] {
  const named = roles.map(({ name, permissions }) => ({
    name,
    permissions: permissions.reduce(withPermission, [] as Role['permissions']),
  }));
  const wantsRoot = users.some((user) => user.roles.includes(rootUserName));
  const hasRoot = roles.some(({ name }) => name === rootUserName);
  return wantsRoot && !hasRoot ? [...named, { name: rootUserName, permissions: [] }] : named;
}

const usersOf = ({ users }: AccessDeclaration): readonly User[] =>
  users.map(({ name, roles, passwordHash }) => ({
    name,
    passwordHash,
    noPassword: passwordHash === '',
    roles: [...new Set(roles)].sort(compareUtf8),
  }));

function checkDeclared(declared: ReadonlySet<string>, user: string, role: string): void {
  if (declared.has(role)) return;
  throw new ClusterError('role-not-found', `user "${user}" has role "${role}", which is not declared`, {
    user,
    role,
  });
}

function checkDistinct(
  items: readonly { readonly name: string }[],
  code: 'user-already-exists' | 'role-already-exists',
): void {
  const seen = new Set<string>();
  for (const { name } of items) {
    if (seen.has(name)) throw new ClusterError(code, `"${name}" is declared twice`, { name });
    seen.add(name);
  }
}
