// The facts on which every decision about access is based: the plan, the access history, removals, and the store.

import type { Permission } from '../../members/client/permissions.ts';
import { rootUserAndRole, type SignInSettings, type User } from '../../plan/plan.ts';
import { type HistorySummary, summarizeHistory } from '../history/log.ts';
import type { PortalUser } from '../records/people.ts';
import { type DeclaredAccess, toUsersAndRoles, type UsersAndRoles } from '../users-and-roles.ts';

/** The last removal of a user name. Anything that happened under that name up to this time concerns the former user. */
export interface Removal {
  readonly name: string;
  readonly at: string;
  /** The former user's roles. Only DIR knows this field and `fromStore`; the portal and the hosts do not. */
  readonly roles?: readonly string[];
  /** Whether the user has to be deleted from the store. */
  readonly fromStore?: boolean;
}

export interface PlanFacts {
  /** The users of the plan, including root. */
  readonly users: ReadonlyMap<string, Pick<User, 'roles' | 'until'>>;
  readonly roles: ReadonlyMap<string, readonly Permission[]>;
  /**
   * Everything that the plan has ever granted. It distinguishes access that was removed from the plan from access that
   * was granted directly in the store.
   */
  readonly everDeclared: UsersAndRoles | undefined;
}

/** The sources that decide who has access, as far as a site can read them. A site is DIR, the portal or a host. */
export interface SiteFacts {
  /** Undefined on the portal and on the hosts, which do not have the plan. */
  readonly plan: PlanFacts | undefined;
  /** The roles that have left the plan. Applying the plan deletes them, also if users outside the plan hold them. */
  readonly formerRoles?: readonly string[] | undefined;
  readonly log: HistorySummary;
  /**
   * Whether the log includes the portal's latest events. If not, it may miss that a single sign-on user has lost
   * access.
   */
  readonly isLogCurrent: boolean;
  readonly removals: ReadonlyMap<string, Removal>;
  /**
   * If this is set, the plan can't postpone or remove a role's end date that the access history has recorded. The map
   * lists each user's roles that are exempt. Commands that don't apply the plan set it, so that they extend no access
   * after an interrupted command, or in a DIR without a record.
   */
  readonly redated?: ReadonlyMap<string, readonly string[]> | undefined;
  /** If set, single sign-on users get the roles that these settings assign to their last known groups. */
  readonly groupRoles?: Pick<SignInSettings, 'roles' | 'blocked'> | undefined;
  /** The administrator who applies `groupRoles`, for the history. */
  readonly groupRolesAuthor?: string | undefined;
}

/** A site's facts, together with what the store has. */
export interface AccessFacts extends SiteFacts {
  /** The users and roles in the store. */
  readonly store: UsersAndRoles;
  /**
   * The portal's user records in the store, or undefined if the caller lacks their encryption key. A record lists the
   * roles that were last applied, and a restore rolls it back together with those roles. A record that differs from the
   * log therefore reveals a restore or an interrupted change.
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

/** Returns facts that consist of a declaration alone, without history or removals, for a cluster unknown to DIR. */
export const declarationOnly = (declared: DeclaredAccess): SiteFacts => ({
  plan: planFacts(declared),
  log: summarizeHistory([]),
  isLogCurrent: false,
  removals: new Map(),
});

/** Returns every user name that occurs in the facts, starting with the plan's users. */
export const allNames = ({ plan, store, records, log }: AccessFacts): readonly string[] => [
  ...new Set([...(plan?.users.keys() ?? []), ...store.users.keys(), ...(records?.keys() ?? []), ...log.users.keys()]),
];
