import {
  arePermissionsEqual,
  coversPermissions,
  type EffectivePermissions,
  mergePermissionsByRange,
  type Permission,
  rangeOf,
  toEffectivePermissions,
  unionPermissions,
  widened,
} from '../members/client/permissions.ts';
import { type Access as Kind, rootUserAndRole } from '../plan/plan.ts';
import { effectiveRolePermissions, effectiveUserPermissions, type UsersAndRoles } from './users-and-roles.ts';

interface Membership {
  readonly user: string;
  readonly role: string;
}

/** The roles that users have in `a` but not in `b`. */
const membershipsOnlyIn = (a: UsersAndRoles, b: UsersAndRoles): Membership[] =>
  [...a.users].flatMap(([user, roles]) => {
    const others = new Set(b.users.get(user));
    return roles.filter((role) => !others.has(role)).map((role) => ({ user, role }));
  });

/**
 * Returns the steps from `live` to `wanted`, in phases that run in order. At no point does a user have a permission
 * that they have neither before nor after the change:
 * - A user gets a role before its permissions change only if the user may have its old permissions.
 * - A user keeps a role until after its permissions change only if the user may have its new permissions.
 * - Users are deleted before any role gets more permissions, and roles are deleted last.
 */
export function orderSteps(live: UsersAndRoles, wanted: UsersAndRoles): AccessPhase[] {
  const allowed = rightsBeforeOrAfter(live, wanted);
  const may =
    (rights: (role: string) => EffectivePermissions) =>
    ({ user, role }: Membership): boolean =>
      coversPermissions(allowed(user), rights(role));
  // etcd lets users have the role root even if that role was never created.
  const hasRoot = [...live.users.values()].some((roles) => roles.includes(rootUserAndRole));
  const newRoles = onlyIn(wanted.roles, live.roles).filter((role) => role !== rootUserAndRole || !hasRoot);
  const oldRoles = onlyIn(live.roles, wanted.roles);
  const oldUsers = new Set(onlyIn(live.users, wanted.users));
  const gains = split(
    membershipsOnlyIn(wanted, live),
    may((role) => effectiveRolePermissions(live, role)),
  );
  const losses = split(
    membershipsOnlyIn(live, wanted).filter(({ user, role }) => !oldUsers.has(user) && wanted.roles.has(role)),
    may((role) => effectiveRolePermissions(wanted, role)),
  );
  const each = <T>(items: Iterable<T>, step: (item: T) => AccessStep): AccessPhase =>
    [...items].map((item) => [step(item)]);
  const give = (membership: Membership): AccessStep => ({ does: 'give-role', ...membership });
  const takeAway = (membership: Membership): AccessStep => ({ does: 'take-role', ...membership });
  return [
    [
      ...each(newRoles, (role) => ({ does: 'add-role', role })),
      ...each(onlyIn(wanted.users, live.users), (user) => ({ does: 'add-user', user })),
    ],
    each(gains.passing, give),
    [...each(losses.failing, takeAway), ...each(oldUsers, (user) => ({ does: 'delete-user', user }))],
    [...wanted.roles].map(([role, permissions]) => planRoleSteps(role, live.roles.get(role) ?? [], permissions)),
    each(gains.failing, give),
    each(losses.passing, takeAway),
    each(oldRoles, (role) => ({ does: 'delete-role', role })),
  ]
    .map((phase) => phase.filter((chain) => chain.length > 0))
    .filter((phase) => phase.length > 0);
}

function rightsBeforeOrAfter(live: UsersAndRoles, wanted: UsersAndRoles): (user: string) => EffectivePermissions {
  const known = new Map<string, EffectivePermissions>();
  return (user) => {
    const rights =
      known.get(user) ?? unionPermissions(effectiveUserPermissions(live, user), effectiveUserPermissions(wanted, user));
    known.set(user, rights);
    return rights;
  };
}

const onlyIn = (a: ReadonlyMap<string, unknown>, b: ReadonlyMap<string, unknown>): string[] =>
  [...a.keys()].filter((name) => !b.has(name));

function split<T>(items: readonly T[], test: (item: T) => boolean): { passing: T[]; failing: T[] } {
  const [passing, failing]: [T[], T[]] = [[], []];
  for (const item of items) (test(item) ? passing : failing).push(item);
  return { passing, failing };
}

/** One request to the store. */
export type AccessStep =
  | { readonly does: 'add-role' | 'delete-role'; readonly role: string }
  | { readonly does: 'grant' | 'revoke'; readonly role: string; readonly permission: Permission }
  | { readonly does: 'add-user' | 'delete-user'; readonly user: string }
  | { readonly does: 'give-role' | 'take-role'; readonly user: string; readonly role: string };

/** A phase consists of chains of steps. The chains run in parallel, and the steps of each chain run in order. */
export type AccessPhase = readonly (readonly AccessStep[])[];

export const flattenPhases = (phases: readonly AccessPhase[]): AccessStep[] => phases.flat(2);

/**
 * Returns the steps that change a role's permissions, or none if both sets allow the same. Missing permissions are
 * granted before excess ones are revoked, so the role never lacks a permission that it keeps. The store has only one
 * permission per range. To change its type, the range is first granted as `readwrite`, and is narrowed at the end.
 */
export function planRoleSteps(role: string, has: readonly Permission[], wanted: readonly Permission[]): AccessStep[] {
  const goal = toEffectivePermissions(wanted);
  if (arePermissionsEqual(toEffectivePermissions(has), goal)) return [];
  const kept = has.filter((permission) => coversPermissions(goal, toEffectivePermissions([permission])));
  const keptRights = toEffectivePermissions(kept);
  const missing = wanted.filter((permission) => !coversPermissions(keptRights, toEffectivePermissions([permission])));
  const heldAt = kindAtRange(has);
  const keptAt = kindAtRange(kept);
  const grants = mergePermissionsByRange(missing).map((permission) =>
    widened(permission, keptAt.get(rangeOf(permission))),
  );
  const first = grants.map((permission) => widened(permission, heldAt.get(rangeOf(permission))));
  const granted = new Set(grants.map(rangeOf));
  const excess = has.filter((permission) => !kept.includes(permission) && !granted.has(rangeOf(permission)));
  // etcd can hold two permissions for one range, and revoking either removes both. Grant the wanted one again.
  const twins = kept.filter((permission) => excess.some((each) => rangeOf(each) === rangeOf(permission)));
  const narrowed = grants.filter(({ access }, at) => access !== first[at]?.access);
  return [
    ...first.map((permission) => ({ does: 'grant', role, permission }) as const),
    ...excess.map((permission) => ({ does: 'revoke', role, permission }) as const),
    ...[...twins, ...narrowed].map((permission) => ({ does: 'grant', role, permission }) as const),
  ];
}

/**
 * Returns the steps that change a user's roles. Revocations come first, so the user never has both sets of roles.
 * @param held - The user's current roles, or undefined for a new user.
 */
export function planUserSteps(
  user: string,
  held: readonly string[] | undefined,
  wanted: readonly string[],
): AccessStep[] {
  return [
    ...(held === undefined ? [{ does: 'add-user', user } as const] : []),
    ...(held ?? [])
      .filter((role) => !wanted.includes(role))
      .map((role) => ({ does: 'take-role', user, role }) as const),
    ...wanted.filter((role) => !held?.includes(role)).map((role) => ({ does: 'give-role', user, role }) as const),
  ];
}

const kindAtRange = (permissions: readonly Permission[]): ReadonlyMap<string, Kind> =>
  new Map(permissions.map((permission) => [rangeOf(permission), permission.access]));
