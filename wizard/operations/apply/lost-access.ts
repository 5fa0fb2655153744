// Finds the access that the edits of a plan take away, and what their users keep. Pure.

import { isDeepStrictEqual } from 'node:util';
import { byName } from '../../access/desired/facts.ts';
import { effectiveRolePermissions, effectiveUserPermissions, toUsersAndRoles } from '../../access/users-and-roles.ts';
import { coversPermissions, intersectPermissions } from '../../members/client/permissions.ts';
import type { Plan, User } from '../../plan/plan.ts';
import { endsBefore, grantExpiry } from '../../plan/until.ts';
import { replaceAt, withValue } from '../../plan/yaml-edit.ts';
import { readYamlValue } from '../../plan/yaml-text.ts';
import { valueAt } from '../../util/input.ts';

/** Returns the users who may do less, or for a shorter time, with the second plan. */
export function findLosers(applied: Plan, plan: Plan, now: Date): readonly string[] {
  const [before, after] = [toUsersAndRoles(applied.access, now), toUsersAndRoles(plan.access, now)];
  const planned = byName(plan.access.users);
  const loses = (user: User): boolean => {
    const entry = planned.get(user.name);
    if (entry === undefined || (user.password && !entry.password)) return true;
    if (user.roles.some((role) => endsBefore(grantExpiry(entry, role), grantExpiry(user, role)))) return true;
    return !coversPermissions(effectiveUserPermissions(after, user.name), effectiveUserPermissions(before, user.name));
  };
  return applied.access.users.filter(loses).map(({ name }) => name);
}

/** Returns the roles that allow less with the second plan. Users outside the plan may have them. */
export function findNarrowedRoles(applied: Plan, plan: Plan): readonly string[] {
  const [before, after] = [toUsersAndRoles(applied.access), toUsersAndRoles(plan.access)];
  return [...before.roles.keys()].filter(
    (role) => !coversPermissions(effectiveRolePermissions(after, role), effectiveRolePermissions(before, role)),
  );
}

const lacksAny = <Item>(before: readonly Item[] = [], after: readonly Item[] = []): boolean =>
  before.some((item) => !after.some((each) => isDeepStrictEqual(each, item)));

/** Whether a client that the applied plan admits may be refused, or may do less, with the second plan. */
export function withdrawsAccess(applied: Plan, plan: Plan, now: Date): boolean {
  const signInBefore = applied.portal?.signIn;
  return (
    findLosers(applied, plan, now).length + findNarrowedRoles(applied, plan).length > 0 ||
    lacksAny(applied.pki.trustedCas, plan.pki.trustedCas) ||
    lacksAny(applied.portal?.jobs, plan.portal?.jobs) ||
    (signInBefore !== undefined && !isDeepStrictEqual(signInBefore, plan.portal?.signIn))
  );
}

type Grants = Pick<User, 'roles' | 'until' | 'password'>;

/**
 * Returns what each user of the applied plan keeps. A user gets their new roles already only if they would otherwise
 * lose something that both plans allow, as when a permission moves to another role.
 */
export function findKeptGrants(applied: Plan, plan: Plan, now: Date): ReadonlyMap<string, Grants> {
  const [before, after] = [toUsersAndRoles(applied.access, now), toUsersAndRoles(plan.access, now)];
  const planned = byName(plan.access.users);
  const keptBy = (user: User): Grants => {
    const { name } = user;
    const entry = planned.get(name);
    if (entry === undefined) return { roles: [], password: user.password };
    const isHeld = (role: string): boolean => before.users.get(name)?.includes(role) === true;
    const withHeld = { ...after, users: new Map([[name, after.users.get(name)?.filter(isHeld) ?? []]]) };
    const lasting = intersectPermissions(effectiveUserPermissions(before, name), effectiveUserPermissions(after, name));
    const needsNewRoles = !coversPermissions(effectiveUserPermissions(withHeld, name), lasting);
    const roles = needsNewRoles ? entry.roles : entry.roles.filter((role) => user.roles.includes(role));
    const dates = roles.flatMap((role) => {
      const [old, wanted] = [grantExpiry(user, role), grantExpiry(entry, role)];
      const until = !needsNewRoles && endsBefore(old, wanted) ? old : wanted;
      return until === undefined ? [] : [[role, until] as const];
    });
    const password = user.password && entry.password;
    return { roles, password, ...(dates.length > 0 && { until: Object.fromEntries(dates) }) };
  };
  return new Map(applied.access.users.map((user) => [user.name, keptBy(user)]));
}

function entriesOf(value: unknown, list: 'roles' | 'users'): readonly object[] {
  const entries = valueAt(value, 'access', list);
  return Array.isArray(entries) ? entries : [];
}

const nameOf = (entry: object): string => String(valueAt(entry, 'name'));

/**
 * Returns the record with the edited roles, and with what its users keep. A deleted role stays without permissions,
 * because the applied settings of the portal may name it.
 */
export function withWithdrawals(record: string, edited: string, kept: ReadonlyMap<string, Grants>): string {
  const applied = readYamlValue(record);
  const users = entriesOf(applied, 'users').map((entry) => {
    const { roles, until, password } = kept.get(nameOf(entry)) ?? {};
    const fields = { roles, until, ...(!password && { password: undefined, needsPassword: undefined }) };
    return Object.entries(fields).reduce<unknown>((all, [field, value]) => replaceAt(all, [field], value), entry);
  });
  const planned = entriesOf(readYamlValue(edited), 'roles');
  const names = new Set(planned.map(nameOf));
  const roles = [
    ...planned.map((role) => (kept.has(String(valueAt(role, 'owner'))) ? role : replaceAt(role, ['owner'], undefined))),
    ...entriesOf(applied, 'roles').flatMap((role) => (names.has(nameOf(role)) ? [] : { ...role, permissions: [] })),
  ];
  return withValue(record, replaceAt(applied, ['access'], { roles, users }));
}
