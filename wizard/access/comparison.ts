// The one comparison of access. A preview compares what is in effect with what is desired, and a report compares what
// was in effect before and after a command. `preview.ts` lists the result by user and role, and `difference.ts` by
// what each user can do. The functions are pure.

import { type EffectivePermissions, noPermissions, subtractPermissions } from '../members/client/permissions.ts';
import { type Plan, rootUserAndRole } from '../plan/plan.ts';
import { type Expiry, earlierEndDate, toPlanExpiry } from '../plan/until.ts';
import type { DesiredAccess } from './desired/desired.ts';
import { type AccessFacts, byName } from './desired/facts.ts';
import { groupByUser } from './history/grants.ts';
import { effectiveRolePermissions, toUsersAndRoles, type UsersAndRoles } from './users-and-roles.ts';

/** A role that a user has. */
export interface DatedRole {
  readonly role: string;
  /** The end date in the plan's format, or undefined if there is none. */
  readonly until: string | undefined;
  readonly allowed: EffectivePermissions;
}

/** Users and roles together with the end dates. */
export interface DatedAccess {
  /** All roles except root, whose permissions can't change. */
  readonly roles: ReadonlyMap<string, EffectivePermissions>;
  readonly users: ReadonlyMap<string, readonly DatedRole[]>;
}

interface Dated {
  readonly role: string;
  readonly until: string | undefined;
}

/** @param datesOf - Returns a user's grants. If several are for one role, the first counts, unless `access` has an earlier date. */
function withEndDates(access: UsersAndRoles, datesOf: (user: string) => readonly Dated[]): DatedAccess {
  const names = [...access.roles.keys()].filter((role) => role !== rootUserAndRole);
  const roles = new Map(names.map((role) => [role, effectiveRolePermissions(access, role)]));
  const stored = groupByUser(access.dates ?? []);
  const rolesOf = (user: string, held: readonly string[]): DatedRole[] => {
    const dates = datesOf(user);
    return held.map((role) => {
      const granted = dates.find((grant) => grant.role === role)?.until;
      const ends = (stored.get(user) ?? []).flatMap((date) => (date.role === role ? date.endsAt : []));
      const until = earlierEndDate<Expiry>(granted, ...ends);
      const allowed = roles.get(role) ?? effectiveRolePermissions(access, role);
      return { role, until: until === undefined ? undefined : toPlanExpiry(until), allowed };
    });
  };
  return { roles, users: new Map([...access.users].map(([user, held]) => [user, rolesOf(user, held)])) };
}

const loggedGrants = ({ log }: AccessFacts, user: string): readonly Dated[] => log.users.get(user)?.open ?? [];

/** Returns the access that the store gives. A date in the history counts too, because the next update stores it. */
export const accessInEffect = (facts: AccessFacts): DatedAccess =>
  withEndDates(facts.store, (user) => loggedGrants(facts, user));

/** Predicts what `accessInEffect` returns once the desired access is applied and recorded. */
export function accessAfter(facts: AccessFacts, { target, users }: DesiredAccess): DatedAccess {
  const resolved = byName(users);
  return withEndDates(target, (user) => [...(resolved.get(user)?.grants ?? []), ...loggedGrants(facts, user)]);
}

/** Returns the access that a plan declares. It includes grants that have ended, so that it does not depend on the time. */
export function declaredAccess({ access }: Plan): DatedAccess {
  const users = byName(access.users);
  return withEndDates(toUsersAndRoles(access, new Date(0)), (user) =>
    Object.entries(users.get(user)?.until ?? {}).map(([role, until]) => ({ role, until })),
  );
}

/** A user or role. `before` is undefined if it is added, and `after` if it is deleted. */
interface Compared<State> {
  readonly name: string;
  readonly before: State | undefined;
  readonly after: State | undefined;
  readonly gained: State;
  readonly lost: State;
}

export type RoleComparison = Compared<EffectivePermissions>;

/** A role that a user keeps, with another end date. */
export interface RedatedRole extends DatedRole {
  readonly previousUntil: string | undefined;
}

/** The store reveals no passwords, so the caller has to say which of them change. */
export type PasswordChanges = ReadonlyMap<string, 'set' | 'removed'>;

export interface UserComparison extends Compared<readonly DatedRole[]> {
  readonly redated: readonly RedatedRole[];
  readonly password: 'set' | 'removed' | undefined;
}

/** Has an entry for every user and role of either side, including those that stay the same. */
export interface AccessComparison {
  readonly roles: readonly RoleComparison[];
  readonly users: readonly UserComparison[];
}

function compareRole(name: string, before?: EffectivePermissions, after?: EffectivePermissions): RoleComparison {
  const [had, has] = [before ?? noPermissions, after ?? noPermissions];
  return { name, before, after, gained: subtractPermissions(has, had), lost: subtractPermissions(had, has) };
}

function compareUser(name: string, before?: readonly DatedRole[], after?: readonly DatedRole[]) {
  const [had, has] = [before ?? [], after ?? []];
  const find = (among: readonly DatedRole[], { role }: DatedRole) => among.find((each) => each.role === role);
  const redated = has.flatMap((held): RedatedRole[] => {
    const previous = find(had, held) ?? held;
    return previous.until === held.until ? [] : [{ ...held, previousUntil: previous.until }];
  });
  const gained = has.filter((held) => find(had, held) === undefined);
  const lost = had.filter((held) => find(has, held) === undefined);
  return { name, before, after, gained, lost, redated };
}

export function compareAccess(
  before: DatedAccess,
  after: DatedAccess,
  passwords: PasswordChanges = new Map(),
): AccessComparison {
  const namesOf = (kind: keyof DatedAccess): string[] => [...new Set([...before[kind].keys(), ...after[kind].keys()])];
  return {
    roles: namesOf('roles').map((name) => compareRole(name, before.roles.get(name), after.roles.get(name))),
    users: namesOf('users').map((name) => ({
      ...compareUser(name, before.users.get(name), after.users.get(name)),
      password: passwords.get(name),
    })),
  };
}
