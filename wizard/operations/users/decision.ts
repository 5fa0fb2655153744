// Describes one command's change to users and roles as data. This module is pure; `commitDecision` applies the change.

import { isDeepStrictEqual } from 'node:util';
import { currentUsername } from '#pki';
import { byName } from '../../access/desired/facts.ts';
import { formatPermissions } from '../../access/format-keys.ts';
import type { NewAccessEvent } from '../../access/history/events.ts';
import type { RoleGrant } from '../../access/history/grants.ts';
import { unloggedUser } from '../../access/history/log.ts';
import type { PlanEdit } from '../../dir/plan-draft.ts';
import {
  coversPermissions,
  fromPlanPermission,
  mergePermissionsByRange,
  noPermissions,
  type Permission,
  subtractPermissions,
  toEffectivePermissions,
} from '../../members/client/permissions.ts';
import {
  withoutRoles,
  withoutUsers,
  withPermissions,
  withRole,
  withUserFields,
  withUsers,
} from '../../plan/edit-text.ts';
import type { PlanPermission } from '../../plan/permissions.ts';
import type { Role, User } from '../../plan/plan.ts';
import { endDatesOf, grantExpiry, toHistoryExpiry, toPlanExpiry } from '../../plan/until.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { rightsIn, withoutPermissions, withoutStoredPermissions, withPermission } from './prefixes.ts';
import { type AccessState, differsFromPlan, holdersOf } from './state.ts';

/**
 * A change to users and roles. It records the plan's change and the store's change separately, because a role may have been changed with etcdctl.
 */
export class AccessDecision {
  readonly state: AccessState;
  /** The plan's new and changed users, by name. An undefined value deletes the entry. `roles` works the same way. */
  readonly users = new Map<string, User | undefined>();
  readonly roles = new Map<string, Role | undefined>();
  /** The new permissions of roles in the store. An undefined value deletes the role. */
  readonly storedRoles = new Map<string, readonly Permission[] | undefined>();
  /** The roles to grant in the store, by user. `revoked` has the roles to revoke. */
  readonly granted = new Map<string, readonly string[]>();
  readonly revoked = new Map<string, readonly string[]>();
  /**
   * The access that the command's arguments ask for. `commitDecision` adds no other access, and none at all by default.
   */
  readonly allowed = { roles: new Set<string>(), permissions: [] as PlanPermission[] };
  /**
   * By user, the roles that the command names together with a date or `never`. `commitDecision` extends no other grant.
   * The list is empty if the command has a date, but names no role.
   */
  readonly redated = new Map<string, readonly string[]>();
  /** The users whose kits are created or completed, with the fields that the arguments set. */
  readonly kits = new Map<string, Partial<User>>();
  /** History events for the grants that are recorded in the access history instead of the plan. */
  readonly events: NewAccessEvent[] = [];
  /** Lines to print once the change is made. */
  readonly notes: string[] = [];
  /** What can't be revoked while the store is unreachable, because DIR has never granted it. */
  readonly unsaved: string[] = [];
  readonly #plannedUsers: ReadonlyMap<string, User>;
  readonly #plannedRoles: ReadonlyMap<string, Role>;

  constructor(state: AccessState) {
    this.state = state;
    this.#plannedUsers = byName(state.plan.access.users);
    this.#plannedRoles = byName(state.plan.access.roles);
  }

  allow(roles: readonly string[], permissions: readonly PlanPermission[] = []): void {
    for (const role of roles) this.allowed.roles.add(role);
    this.allowed.permissions.push(...permissions);
  }

  user(name: string): User | undefined {
    return (this.users.has(name) ? this.users : this.#plannedUsers).get(name);
  }

  role(name: string): Role | undefined {
    return (this.roles.has(name) ? this.roles : this.#plannedRoles).get(name);
  }

  /** Whether a role is granted with an end date. */
  get grantsTemporarily(): boolean {
    const isDated = (name: string, role: string): boolean =>
      grantExpiry(this.user(name) ?? { roles: [] }, role) !== undefined;
    return (
      [...this.granted].some(([name, roles]) => roles.some((role) => isDated(name, role))) ||
      this.events.some(({ until }) => until !== undefined)
    );
  }

  /** Whether the role exists in the plan or in the store. */
  hasRole(name: string): boolean {
    return (this.role(name) ?? this.#storedRole(name)) !== undefined;
  }

  plannedPermissions(role: string): readonly Permission[] {
    return this.role(role)?.permissions.map(fromPlanPermission) ?? [];
  }

  /**
   * Returns the role's permissions in the store, plus the planned permissions that the store omits because wider ones
   * cover them. If the store lacks the role, it returns the planned permissions.
   */
  permissionsInEffect(role: string): readonly Permission[] {
    const stored = this.#storedRole(role);
    const planned = this.plannedPermissions(role);
    if (stored === undefined) return planned;
    const allowed = toEffectivePermissions(stored);
    const covered = planned.filter((each) => coversPermissions(allowed, toEffectivePermissions([each])));
    return mergePermissionsByRange([...covered, ...stored]);
  }

  /** Gives the role exactly these permissions. */
  createRole(role: Role): void {
    if (this.role(role.name) === undefined) this.roles.set(role.name, role);
    this.storedRoles.set(role.name, role.permissions.map(fromPlanPermission));
  }

  deleteRole(name: string): void {
    this.roles.set(name, undefined);
    this.storedRoles.set(name, undefined);
  }

  widenRole(name: string, added: readonly PlanPermission[]): void {
    this.storedRoles.set(name, [...this.permissionsInEffect(name), ...added.map(fromPlanPermission)]);
    this.#editRole(name, (planned) => added.reduce(withPermission, planned));
  }

  /** Removes the permissions for exactly these ranges, even if others cover them. */
  narrowRole(name: string, revoked: readonly PlanPermission[]): void {
    if (this.#storedRole(name) !== undefined || this.state.unreachable !== undefined)
      this.storedRoles.set(name, withoutStoredPermissions(this.permissionsInEffect(name), revoked));
    const { plan } = this.state.facts;
    const declared = [...(plan?.roles.get(name) ?? []), ...(plan?.everDeclared?.roles.get(name) ?? [])];
    const others = subtractPermissions(rightsIn(revoked), toEffectivePermissions(declared));
    if (this.state.unreachable !== undefined) this.unsaved.push(...formatPermissions(others));
    this.#editRole(name, (planned) => withoutPermissions(planned, revoked, fromPlanPermission));
  }

  /**
   * Sets the user's entry in the plan, and grants the `named` roles in the store. These default to all of the entry's
   * roles.
   */
  putUser(user: User, named: readonly string[] = user.roles): void {
    this.users.set(user.name, user);
    this.allow(named);
    this.granted.set(user.name, named);
    for (const role of named) this.#completeRole(role, user.name);
  }

  grantRole(user: string, role: string, until: string | undefined): void {
    this.granted.set(user, [...(this.granted.get(user) ?? []), role]);
    this.#completeRole(role, user);
    this.setEndDate(user, role, until);
  }

  /** Returns the end date with which the decision leaves a granted role, or undefined if it has none. */
  endDateOf(user: string, role: string): string | undefined {
    const planned = this.user(user);
    if (planned !== undefined) return grantExpiry(planned, role);
    const { until } = this.#grantEvent(user, role) ?? this.#loggedGrant(user, role, 'request') ?? {};
    return until && toPlanExpiry(until);
  }

  /** Records a grant with this end date: in the user's entry or, for a user outside the plan, in the history. */
  setEndDate(user: string, role: string, until: string | undefined): void {
    const planned = this.user(user);
    if (planned !== undefined) {
      const { [role]: _, ...otherDates } = planned.until ?? {};
      const roles = [...new Set([...planned.roles, role])];
      this.users.set(user, { ...planned, roles, until: { ...otherDates, ...endDatesOf([role], until) } });
      return;
    }
    const replaced = this.#grantEvent(user, role);
    if (replaced !== undefined) this.events.splice(this.events.indexOf(replaced), 1);
    const end = until && toHistoryExpiry(until);
    const present = this.#loggedGrant(user, role, 'request');
    if (present === undefined || present.until !== end)
      this.events.push({ kind: 'granted', user, role, until: end, by: currentUsername(), source: 'request' });
  }

  revokeRole(user: string, role: string): void {
    const planned = this.user(user);
    this.revoked.set(user, [...(this.revoked.get(user) ?? []), role]);
    if (this.state.unreachable !== undefined && !this.#wasGranted(user, role))
      this.unsaved.push(`the role ${quoteIfNeeded(role)}`);
    if (this.#loggedGrant(user, role, 'request') !== undefined)
      this.events.push({ kind: 'revoked', user, role, by: currentUsername(), source: 'request' });
    // The history may grant roles to a user whose entry is gone, as in a DIR without a record.
    else if (planned === undefined && this.#loggedGrant(user, role, 'plan') !== undefined)
      this.events.push({ kind: 'revoked', user, role, by: currentUsername() });
    if (planned === undefined) return;
    const { [role]: _, ...until } = planned.until ?? {};
    this.users.set(user, { ...planned, roles: planned.roles.filter((name) => name !== role), until });
  }

  /** Whether Quorate has ever given the user this role. Members start only once they have lost it. */
  #wasGranted(user: string, role: string): boolean {
    const { plan, log } = this.state.facts;
    const { open, ended } = log.users.get(user) ?? unloggedUser;
    const declared = [...(plan?.users.get(user)?.roles ?? []), ...(plan?.everDeclared?.users.get(user) ?? [])];
    const last = open.find((grant) => grant.role === role) ?? ended.get(role);
    return declared.includes(role) || (last !== undefined && last.source !== 'store');
  }

  #storedRole(name: string): readonly Permission[] | undefined {
    return (this.storedRoles.has(name) ? this.storedRoles : this.state.facts.store.roles).get(name);
  }

  #grantEvent(user: string, role: string): NewAccessEvent | undefined {
    return this.events.find((event) => event.kind === 'granted' && event.user === user && event.role === role);
  }

  #loggedGrant(user: string, role: string, source: 'plan' | 'request'): RoleGrant | undefined {
    return this.state.facts.log.users.get(user)?.open.find((grant) => grant.role === role && grant.source === source);
  }

  #editRole(name: string, change: (planned: readonly PlanPermission[]) => readonly PlanPermission[]): void {
    const role = this.role(name);
    if (role !== undefined) this.roles.set(name, { ...role, permissions: change(role.permissions) });
  }

  /**
   * Adds the planned permissions to a role that an interrupted command created with only some of them. Such a role has
   * no permissions in the history, and no other holder.
   */
  #completeRole(role: string, user: string): void {
    const { facts } = this.state;
    if (this.storedRoles.has(role) || !differsFromPlan(facts, role)) return;
    const isLogged = !coversPermissions(noPermissions, facts.log.roles.get(role)?.permissions ?? noPermissions);
    if (!isLogged && holdersOf(facts, role).every((holder) => holder === user))
      this.storedRoles.set(role, [...this.permissionsInEffect(role), ...this.plannedPermissions(role)]);
  }
}

/** Returns the fields that differ, with their new values. An empty `until` counts as unset. */
function changedFields(before: User, after: User): Record<string, unknown> {
  const fieldsOf = ({ until = {}, ...others }: User): Record<string, unknown> =>
    Object.keys(until).length === 0 ? others : { ...others, until };
  const [old, wanted] = [fieldsOf(before), fieldsOf(after)];
  const names = Object.keys({ ...old, ...wanted }).filter((name) => !isDeepStrictEqual(old[name], wanted[name]));
  return Object.fromEntries(names.map((name) => [name, wanted[name]]));
}

function editRole(text: string, before: Role | undefined, after: Role): string {
  if (before === undefined) return withRole(text, after);
  return isDeepStrictEqual(before.permissions, after.permissions) ? text : withPermissions(text, after);
}

const deletedNames = (entries: ReadonlyMap<string, unknown>): readonly string[] =>
  [...entries].flatMap(([name, entry]) => (entry === undefined ? name : []));

export function planEditOf({ state, users, roles }: AccessDecision): PlanEdit {
  const [knownUsers, knownRoles] = [byName(state.plan.access.users), byName(state.plan.access.roles)];
  return (original) => {
    let text = withoutUsers(withoutRoles(original, deletedNames(roles)), deletedNames(users));
    for (const [name, role] of roles) if (role !== undefined) text = editRole(text, knownRoles.get(name), role);
    const added: User[] = [];
    for (const [name, user] of users) {
      if (user === undefined) continue;
      const known = knownUsers.get(name);
      if (known === undefined) added.push(user);
      else text = withUserFields(text, name, changedFields(known, user));
    }
    return withUsers(text, added);
  };
}
