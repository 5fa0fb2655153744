import { type AccessDeclaration, endDateRole } from '#cluster';
import { type Plan, usersOf } from '../../plan/plan.ts';
import { plannedEndDates } from '../../plan/until.ts';
import { fromPlanPermission, mergePermissionsByRange, toStoredPermission } from './permissions.ts';

/** The users, roles and end dates with which a new cluster starts, without password hashes. */
export const declareAccess = (plan: Plan): AccessDeclaration => ({
  roles: [
    ...plan.access.roles.map(({ name, permissions }) => ({
      name,
      permissions: mergePermissionsByRange(permissions.map(fromPlanPermission)).map(toStoredPermission),
    })),
    ...plannedEndDates(plan.access.users).map((date) => ({ name: endDateRole(date), permissions: [] })),
  ],
  users: usersOf(plan).map(({ name, roles }) => ({ name, roles, passwordHash: '' })),
  enable: true,
});
