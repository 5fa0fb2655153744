// Adds and removes permissions by their exact ranges, as the store does. Pure.

import { toPlanPermission } from '../../access/export.ts';
import { formatPermissions } from '../../access/format-keys.ts';
import {
  coversPermissions,
  type EffectivePermissions,
  fromPlanPermission,
  intersectPermissions,
  noPermissions,
  type Permission,
  toEffectivePermissions,
} from '../../members/client/permissions.ts';
import type { PlanPermission } from '../../plan/permissions.ts';
import type { Access } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteValue } from '../../util/format.ts';

export const rightsIn = (permissions: readonly PlanPermission[]): EffectivePermissions =>
  toEffectivePermissions(permissions.map(fromPlanPermission));

export const isSameRange = (a: Permission, b: Permission): boolean => a.key === b.key && a.end === b.end;

export const overlap = (a: EffectivePermissions, b: EffectivePermissions): boolean =>
  !coversPermissions(noPermissions, intersectPermissions(a, b));

/**
 * Adds a permission. It is recorded even if a wider permission covers it, because the wider permission may be revoked
 * next.
 */
export function withPermission(held: readonly PlanPermission[], added: PlanPermission): readonly PlanPermission[] {
  const same = held.find((each) => isSameRange(fromPlanPermission(each), fromPlanPermission(added)));
  if (same === undefined) return [...held, added];
  if (same.access.includes(added.access)) return held;
  return [...held.filter((each) => each !== same), { ...same, access: 'readwrite' }];
}

/** Removes the `revoked` access from the permissions in `held` that have exactly the same range. */
export function withoutPermissions<Item extends { readonly access: Access }>(
  held: readonly Item[],
  revoked: readonly PlanPermission[],
  rangeOf: (item: Item) => Permission,
): Item[] {
  return held.flatMap((item) => {
    const taken = revoked.filter((each) => isSameRange(fromPlanPermission(each), rangeOf(item)));
    const left = (['read', 'write'] as const).filter(
      (access) => item.access.includes(access) && !taken.some((each) => each.access.includes(access)),
    );
    return left.length === 2 ? [item] : left.map((access) => ({ ...item, access }));
  });
}

export const withoutStoredPermissions = (
  held: readonly Permission[],
  revoked: readonly PlanPermission[],
): Permission[] => withoutPermissions(held, revoked, (each) => each);

/**
 * Finds the permissions that would still give revoked access, since the store can't exclude keys from a range. Narrower
 * permissions within a revoked permission are no conflict, because they were granted separately.
 * @param all - The permissions in which to look for the revoked permissions.
 */
export function findConflicts(
  held: readonly Permission[],
  revoked: readonly PlanPermission[],
  all = held,
): readonly Permission[] {
  const conflicts = (left: Permission, taken: PlanPermission): boolean => {
    const gives = (each: Permission): boolean => overlap(toEffectivePermissions([each]), rightsIn([taken]));
    const isHeld = all.some((each) => gives(each) && isSameRange(each, fromPlanPermission(taken)));
    const isNarrower = coversPermissions(rightsIn([{ ...taken, access: 'readwrite' }]), toEffectivePermissions([left]));
    return gives(left) && !(isHeld && isNarrower);
  };
  return withoutStoredPermissions(held, revoked).filter((left) => revoked.some((taken) => conflicts(left, taken)));
}

export const describePermissions = (permissions: readonly Permission[]): string =>
  formatPermissions(toEffectivePermissions(permissions)).join(', ');

export function conflictHint(conflicts: readonly Permission[]): string {
  if (conflicts.every((each) => 'prefix' in (toPlanPermission(each) ?? {})))
    return 'a permission is revoked only by its exact prefix, including any final slash; to narrow one, first grant the prefixes to keep';
  return `these options take only prefixes: edit the role in the plan, then run ${command('apply --live')}`;
}

/**
 * Returns a warning for each prefix that is probably a mistake. For example, options take several prefixes, so a user
 * or role name that follows a prefix is read as another prefix.
 */
export function findDoubtfulPrefixes(permissions: readonly PlanPermission[]): readonly string[] {
  const prefixes = permissions.flatMap((each) => ('prefix' in each ? each.prefix : []));
  const hasPaths = prefixes.some((prefix) => prefix.includes('/'));
  return [...new Set(prefixes)].flatMap((prefix) => {
    const quoted = quoteValue(prefix);
    if (prefix === '') return 'the empty prefix covers every key';
    if (prefix === '/' && !prefixes.includes(''))
      return "the prefix / covers only keys that begin with a slash; the prefix '' covers every key";
    if (prefix.includes('*')) return `etcd has no wildcards, so the * in ${quoted} matches only itself`;
    if (prefix.includes(',')) return `${quoted} is one prefix, with a comma in it; separate several with spaces`;
    return hasPaths && !prefix.includes('/')
      ? `${quoted} is used as a prefix; put users and roles before the options`
      : [];
  });
}
