// The inputs of every decision about access.

import type { Permission } from '../../client/permissions.js';
import { rootUserAndRole, type SignInSettings, type User } from '../../plan/plan.js';
import { type AccessLog, accessLog } from '../history/log.js';
import type { PortalUser } from '../records/people.js';
import { type DeclaredAccess, toUsersAndRoles, type UsersAndRoles } from '../users-and-roles.js';

/** The last removal of a name. Whatever happened under that name until then concerns a former user. */
export interface Removal {
  readonly name: string;
  readonly at: string;
  /** The former user's roles. Only DIR knows this field and the next. */
  readonly roles?: readonly string[];
  /** Whether the user has to be deleted from the store. */
  readonly fromStore?: boolean;
}

export interface PlanFacts {
  /** Including root. */
  readonly users: ReadonlyMap<string, Pick<User, 'roles' | 'until'>>;
  readonly roles: ReadonlyMap<string, readonly Permission[]>;
  /** Everything that the plan has ever granted. It tells a narrowed plan from a direct grant. */
  readonly everDeclared: UsersAndRoles | undefined;
}

/** What decides access, as far as one party knows it. */
export interface Authorities {
  /** The portal and the hosts have no plan. */
  readonly plan: PlanFacts | undefined;
  readonly log: AccessLog;
  /** Whether the log has the portal's events. Otherwise a user of single sign-on may have left unnoticed. */
  readonly isLogCurrent: boolean;
  readonly removals: ReadonlyMap<string, Removal>;
  /**
   * If set, the plan can't postpone or delete an end date of the log, except for these roles, by user. A command that does
   * not apply the plan sets it, so that a pending edit extends no access.
   */
  readonly redated?: ReadonlyMap<string, readonly string[]> | undefined;
  /** If set, users of single sign-on get the roles that their last known groups have in these settings. */
  readonly groupRoles?: Pick<SignInSettings, 'roles' | 'blocked'> | undefined;
  /** The administrator who applies `groupRoles`, for the history. */
  readonly groupRolesAuthor?: string | undefined;
}

export interface AccessFacts extends Authorities {
  /** The users and roles in the store. */
  readonly store: UsersAndRoles;
  /**
   * The portal's records in the store; undefined without their key. A record has the roles that were last applied, and is
   * rolled back together with them. So a record that differs from the log reveals a restore or an interrupted change.
   */
  readonly records: ReadonlyMap<string, PortalUser> | undefined;
  readonly now: Date;
}

export const planFacts = (declared: DeclaredAccess, everDeclared?: UsersAndRoles): PlanFacts => ({
  users: new Map([
    [rootUserAndRole, { roles: [rootUserAndRole] }],
    ...declared.users.map((user): [string, Pick<User, 'roles' | 'until'>] => [user.name, user]),
  ]),
  roles: toUsersAndRoles({ roles: declared.roles, users: [] }).roles,
  everDeclared,
});

export const byName = <Item extends { readonly name: string }>(items: readonly Item[]): ReadonlyMap<string, Item> =>
  new Map(items.map((item) => [item.name, item]));

/** For a cluster that DIR has no records of. */
export const declarationOnly = (declared: DeclaredAccess): Authorities => ({
  plan: planFacts(declared),
  log: accessLog([]),
  isLogCurrent: false,
  removals: new Map(),
});

/** Every name that occurs in the facts, those of the plan first. */
export const allNames = ({ plan, store, records, log }: AccessFacts): readonly string[] => [
  ...new Set([...(plan?.users.keys() ?? []), ...store.users.keys(), ...(records?.keys() ?? []), ...log.users.keys()]),
];
