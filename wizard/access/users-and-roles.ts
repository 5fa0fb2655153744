import type { EndDate } from '#cluster';
import {
  type EffectivePermissions,
  fromPlanPermission,
  fullPermissions,
  noPermissions,
  type Permission,
  toEffectivePermissions,
  unionPermissions,
} from '../members/client/permissions.ts';
import { type Plan, rootUserAndRole } from '../plan/plan.ts';
import { activeRoles } from '../plan/until.ts';

/** Users, roles and permissions, of a running cluster or as declared in a plan. */
export interface UsersAndRoles {
  readonly roles: ReadonlyMap<string, readonly Permission[]>;
  /** Each user's roles. */
  readonly users: ReadonlyMap<string, readonly string[]>;
  /** The end dates that the store has. The roles that hold them are not in `roles`. */
  readonly dates?: readonly EndDate[];
  /** The roles of the users whom the portal manages. Set only if this was read from a running cluster. */
  readonly people?: ReadonlyMap<string, readonly string[]>;
}

export type DeclaredAccess = Plan['access'];

/** Converts a declaration, leaving out expired grants. The result always includes the user root and the role root. */
export const toUsersAndRoles = ({ roles, users }: DeclaredAccess, now = new Date()): UsersAndRoles => ({
  roles: new Map([
    [rootUserAndRole, []],
    ...roles.map(({ name, permissions }) => [name, permissions.map(fromPlanPermission)] as const),
  ]),
  users: new Map([
    [rootUserAndRole, [rootUserAndRole]],
    ...users.map((user) => [user.name, activeRoles(user, now)] as const),
  ]),
});

/** The permissions of a role. The role root has all of them, whatever it was granted. */
export const effectiveRolePermissions = ({ roles }: UsersAndRoles, role: string): EffectivePermissions =>
  role === rootUserAndRole ? fullPermissions : toEffectivePermissions(roles.get(role) ?? []);

export const effectiveUserPermissions = (access: UsersAndRoles, user: string): EffectivePermissions =>
  (access.users.get(user) ?? [])
    .map((role) => effectiveRolePermissions(access, role))
    .reduce(unionPermissions, noPermissions);

/** Returns the users who have each role. A role that no user has is absent. */
export function holdersByRole({ users }: Pick<UsersAndRoles, 'users'>): ReadonlyMap<string, readonly string[]> {
  const holders = new Map<string, string[]>();
  for (const [user, roles] of users)
    for (const role of roles) if (holders.get(role)?.push(user) === undefined) holders.set(role, [user]);
  return holders;
}
