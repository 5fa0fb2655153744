// Finds the access that one plan declares and another does not. It compares single permissions, so it may name
// one that several others cover together, but misses none. Pure.

import { entryPath, itemsMissingFrom } from './differences.ts';
import { keyRange, type PlanPermission } from './permissions.ts';
import { type Plan, rootUserAndRole, type User } from './plan.ts';
import { endsBefore, grantExpiry } from './until.ts';

/** Returns the first key and the key after the last. The latter is undefined if the range has no end. */
function boundsOf(permission: PlanPermission): readonly [Uint8Array, Uint8Array | undefined] {
  const { key, end } = keyRange(permission);
  if (end === undefined) return [key, Uint8Array.of(...key, 0)];
  return [key, end.length === 1 && end[0] === 0 ? undefined : end];
}

function covers(outer: PlanPermission, inner: PlanPermission): boolean {
  const [[outerFrom, outerTo], [from, to]] = [boundsOf(outer), boundsOf(inner)];
  return (
    [inner.access, 'readwrite'].includes(outer.access) &&
    Buffer.compare(outerFrom, from) <= 0 &&
    (outerTo === undefined || (to !== undefined && Buffer.compare(to, outerTo) <= 0))
  );
}

type Roles = ReadonlyMap<string, readonly PlanPermission[]>;

const rolesOf = ({ access }: Plan): Roles => new Map(access.roles.map(({ name, permissions }) => [name, permissions]));

const coversAll = (held: readonly PlanPermission[], wanted: readonly PlanPermission[]): boolean =>
  wanted.every((permission) => held.some((each) => covers(each, permission)));

/** A new role gives nothing until a user or a group has it. */
const findWiderRoles = (before: Roles, after: Roles): string[] =>
  [...after]
    .filter(([name, permissions]) => !coversAll(before.get(name) ?? permissions, permissions))
    .map(([name]) => entryPath('access.roles', name));

function gainsAccess(
  before: User | undefined,
  user: User,
  roles: Readonly<Record<'before' | 'after', Roles>>,
): boolean {
  if (before === undefined) return true;
  const isGained = (role: string): boolean => {
    const lasting = before.roles.filter((held) => !endsBefore(grantExpiry(before, held), grantExpiry(user, role)));
    if (lasting.includes(role) || lasting.includes(rootUserAndRole)) return false;
    const held = lasting.flatMap((each) => roles.before.get(each) ?? []);
    return role === rootUserAndRole || !coversAll(held, roles.after.get(role) ?? []);
  };
  return (
    user.roles.some(isGained) ||
    (user.password && !before.password) ||
    (user.recipient !== undefined && user.recipient !== before.recipient)
  );
}

/** The other lists whose items admit a client or a member, by path. */
const admissionsOf = ({ admins = [], members, pki, portal }: Plan): Readonly<Record<string, readonly unknown[]>> => ({
  admins: admins.map(({ key }) => key),
  members: members.map(({ name }) => name),
  'pki.trustedCas': pki.trustedCas ?? [],
  'portal.jobs': portal?.jobs ?? [],
  'portal.requests': portal?.requests?.roles ?? [],
  'portal.signIn': Object.entries(portal?.signIn?.roles ?? {}).flatMap(([group, roles]) =>
    roles.map((role) => [portal?.signIn?.issuer, group, role]),
  ),
});

/** Returns the paths of the entries and fields with which `plan` gives more access than `base`. */
export function findAddedAccess(base: Plan, plan: Plan): readonly string[] {
  const users = new Map(base.access.users.map((user) => [user.name, user]));
  const roles = { before: rolesOf(base), after: rolesOf(plan) };
  const admitted = admissionsOf(base);
  const signIn = plan.portal?.signIn;
  const unblocked = signIn ? itemsMissingFrom(signIn.blocked ?? [], base.portal?.signIn?.blocked ?? []) : [];
  return [
    ...plan.access.users
      .filter((user) => gainsAccess(users.get(user.name), user, roles))
      .map(({ name }) => entryPath('access.users', name)),
    ...findWiderRoles(roles.before, roles.after),
    ...Object.entries(admissionsOf(plan))
      .filter(([path, items]) => itemsMissingFrom(admitted[path] ?? [], items).length > 0)
      .map(([path]) => path),
    ...(unblocked.length > 0 ? ['portal.signIn.blocked'] : []),
  ];
}
