import { type Plan, root } from '../plan/plan.js';
import { activeRoles } from '../plan/until.js';
import { allRights, bothOf, noRights, type Permission, permissionOf, type Rights, rightsOf } from './rights.js';

/** Users, roles and permissions, of a running cluster or as declared in a plan. */
export interface UsersAndRoles {
  readonly roles: ReadonlyMap<string, readonly Permission[]>;
  /** Each user's roles. */
  readonly users: ReadonlyMap<string, readonly string[]>;
  /** The roles of users whom the portal manages. Only of a running cluster. */
  readonly people?: ReadonlyMap<string, readonly string[]>;
}

export type Declared = Plan['access'];

/** The declared access without expired grants. It has the user and the role root, which always exist. */
export const accessOf = ({ roles, users }: Declared, now = new Date()): UsersAndRoles => ({
  roles: new Map([[root, []], ...roles.map(({ name, permissions }) => [name, permissions.map(permissionOf)] as const)]),
  users: new Map([[root, [root]], ...users.map((user) => [user.name, activeRoles(user, now)] as const)]),
});

/** The declared access, and that of the users whom the portal manages, unless they are declared. */
export function withPeople(declared: UsersAndRoles, { people = new Map(), users }: UsersAndRoles): UsersAndRoles {
  const known = [...people].filter(([name]) => users.has(name) && !declared.users.has(name));
  const given = known.map(([name, roles]) => [name, roles.filter((role) => declared.roles.has(role))] as const);
  return { ...declared, users: new Map([...declared.users, ...given]) };
}

/** The permissions of a role. The role root has all of them, whatever it was granted. */
export const roleRights = ({ roles }: UsersAndRoles, role: string): Rights =>
  role === root ? allRights : rightsOf(roles.get(role) ?? []);

export const userRights = (access: UsersAndRoles, user: string): Rights =>
  (access.users.get(user) ?? []).map((role) => roleRights(access, role)).reduce(bothOf, noRights);
