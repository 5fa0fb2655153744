// Keeps pending edits of the plan file from giving back what a command has just revoked. The merge of both compares
// fields, so it misses a role that was renamed, or a permission that has moved to another role. Pure.

import { isDeepStrictEqual } from 'node:util';
import type { MergeGuard } from '../dir/plan-draft.ts';
import {
  coversPermissions,
  type EffectivePermissions,
  fromPlanPermission,
  intersectPermissions,
  noPermissions,
  subtractPermissions,
  toEffectivePermissions,
  unionPermissions,
} from '../members/client/permissions.ts';
import { entryPath, isMapping } from '../plan/differences.ts';
import { roleSchema } from '../plan/schema.ts';
import { endOf, endsBefore, grantExpiry, parseExpiry } from '../plan/until.ts';

// The plan file may have mistakes, so it is read as plain values, and what can't be understood is left as it is.

type Fields = Record<string, unknown>;

const fieldsOf = (value: unknown): Fields => (isMapping(value) ? value : {});
const itemsOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const entriesOf = (list: unknown) =>
  new Map(itemsOf(list).map((each) => [String(fieldsOf(each).name), fieldsOf(each)]));

const isEmpty = (permissions: EffectivePermissions): boolean => coversPermissions(noPermissions, permissions);

const rightsIn = (permission: unknown): EffectivePermissions =>
  toEffectivePermissions(roleSchema.shape.permissions.safeParse([permission]).data?.map(fromPlanPermission) ?? []);

const rolesOf = (holder: Fields | undefined): readonly string[] => itemsOf(holder?.roles).map(String);

const dateOf = (holder: Fields | undefined, role: string): string | undefined =>
  grantExpiry({ roles: [], until: fieldsOf(holder?.until) as Record<string, string> }, role);

/** The plan has not been validated, so an invalid date counts as none. */
const endOfRole = (holder: Fields | undefined, role: string): Temporal.Instant =>
  endOf(parseExpiry(String(dateOf(holder, role))));

/** The access of one version of the plan. Its entries are those of the plan's value, and edits change that value. */
class PlanAccess {
  readonly roles: ReadonlyMap<string, Fields>;
  /** By the path of their field: the users, the groups of single sign-on, and the roles that can be requested. */
  readonly holders: ReadonlyMap<string, Fields>;

  constructor(plan: unknown) {
    const [access, portal] = [fieldsOf(fieldsOf(plan).access), fieldsOf(fieldsOf(plan).portal)];
    this.roles = entriesOf(access.roles);
    this.holders = new Map([
      ...[...entriesOf(access.users)].map(([name, user]) => [entryPath('access.users', name), user] as const),
      ...Object.entries(fieldsOf(fieldsOf(portal.signIn).roles)).map(
        ([group, roles]) => [entryPath('portal.signIn.roles', group), { roles }] as const,
      ),
      ['portal.requests', { roles: fieldsOf(portal.requests).roles }],
    ]);
  }

  /** The role root has no entry, and can't be renamed, so it counts as empty. */
  rightsOf(role: string): EffectivePermissions {
    return itemsOf(this.roles.get(role)?.permissions).map(rightsIn).reduce(unionPermissions, noPermissions);
  }

  /** What a holder may do until at least `end`, without the role `except`. */
  rightsUntil(path: string, end: Temporal.Instant, except?: string): EffectivePermissions {
    const holder = this.holders.get(path);
    return rolesOf(holder)
      .filter((role) => role !== except && !endsBefore(endOfRole(holder, role), end))
      .map((role) => this.rightsOf(role))
      .reduce(unionPermissions, noPermissions);
  }
}

function setDate(user: Fields, role: string, date: string | undefined): void {
  const { [role]: _, ...others } = fieldsOf(user.until);
  const until = date === undefined ? others : { ...others, [role]: date };
  if (Object.keys(until).length > 0) user.until = until;
  else delete user.until;
}

class Withdrawal {
  readonly paths = new Set<string>();
  readonly #base: PlanAccess;
  readonly #ours: PlanAccess;
  readonly #merged: PlanAccess;
  readonly #now: number;

  constructor(base: unknown, ours: unknown, merged: unknown, now: Date) {
    this.#base = new PlanAccess(base);
    this.#ours = new PlanAccess(ours);
    this.#merged = new PlanAccess(merged);
    this.#now = now.getTime();
  }

  run(): void {
    const isEdited = (role: string): boolean =>
      !isDeepStrictEqual(this.#base.roles.get(role), this.#ours.roles.get(role));
    for (const [path, holder] of this.#merged.holders) {
      const [before, after] = [this.#base.holders.get(path), this.#ours.holders.get(path)];
      if (isDeepStrictEqual(before, after) && !rolesOf(before).some(isEdited)) continue;
      const taken = rolesOf(before).filter((role) => !rolesOf(after).includes(role));
      for (const role of taken) if (dateOf(holder, role) !== undefined) setDate(holder, role, undefined);
      const lost = rolesOf(before)
        .filter((role) => endsBefore(this.#now, endOfRole(before, role)))
        .map((role) => this.#beyondOurs(this.#base.rightsOf(role), path, endOfRole(before, role)))
        .reduce(unionPermissions, noPermissions);
      for (const role of rolesOf(holder)) this.#withdraw(path, holder, role, lost, taken.length > 0);
    }
  }

  /** The part of these permissions that the command does not leave to the holder until `end`. */
  #beyondOurs(permissions: EffectivePermissions, path: string, end: Temporal.Instant): EffectivePermissions {
    return subtractPermissions(permissions, this.#ours.rightsUntil(path, end));
  }

  /**
   * Undoes as little as possible. A holder who has lost a role loses its successor too, whereas a role that has lost a
   * permission loses it under its new name too.
   */
  #withdraw(path: string, holder: Fields, role: string, lost: EffectivePermissions, hasLostRole: boolean): void {
    const findReturning = (): EffectivePermissions =>
      this.#beyondOurs(intersectPermissions(this.#merged.rightsOf(role), lost), path, endOfRole(holder, role));
    const returning = findReturning();
    if (isEmpty(returning)) return;
    const applied = this.#ours.holders.get(path);
    const isHeld = rolesOf(applied).includes(role);
    const keepsRole = !hasLostRole || this.#givesKeptAccess(path, holder, role);
    if (isHeld || (keepsRole && this.#isOnlyPending(role, returning))) this.#narrow(role, returning);
    // A group that a pending edit gives an existing role is no successor of anything.
    if (isEmpty(findReturning()) || holder.name === undefined) return;
    if (!isHeld) holder.roles = itemsOf(holder.roles).filter((each) => each !== role);
    setDate(holder, role, isHeld ? dateOf(applied, role) : undefined);
    this.paths.add(`${path}.${isHeld ? 'until' : 'roles'}`);
  }

  /** Whether only this role gives some of the access that the command leaves to the holder, as a renamed one does. */
  #givesKeptAccess(path: string, holder: Fields, role: string): boolean {
    const kept = intersectPermissions(this.#merged.rightsOf(role), this.#ours.rightsUntil(path, endOf(this.#now)));
    const others = rolesOf(holder).flatMap((other) => (other === role ? [] : [this.#merged.rightsOf(other)]));
    return !coversPermissions(others.reduce(unionPermissions, noPermissions), kept);
  }

  /** Whether the role is new, and none of its holders would lose applied access together with these permissions. */
  #isOnlyPending(role: string, permissions: EffectivePermissions): boolean {
    const needsThem = ([path, holder]: readonly [string, Fields]): boolean => {
      if (!rolesOf(holder).includes(role)) return false;
      const end = endOfRole(holder, role);
      const applied = intersectPermissions(this.#ours.rightsUntil(path, end), permissions);
      return !coversPermissions(this.#merged.rightsUntil(path, end, role), applied);
    };
    return !this.#ours.roles.has(role) && ![...this.#merged.holders].some(needsThem);
  }

  /** Removes the role's pending permissions that give any of this access. */
  #narrow(name: string, access: EffectivePermissions): void {
    const role = this.#merged.roles.get(name) ?? {};
    const pending = subtractPermissions(access, this.#ours.rightsOf(name));
    const permissions = itemsOf(role.permissions).flatMap((permission) => {
      const rights = rightsIn(permission);
      const common = intersectPermissions(rights, pending);
      if (isEmpty(common)) return [permission];
      const left = (['read', 'write'] as const).filter((each) => rights[each].length > 0 && common[each].length === 0);
      return left.map((each) => ({ ...fieldsOf(permission), access: each }));
    });
    if (isDeepStrictEqual(permissions, role.permissions)) return;
    role.permissions = permissions;
    this.paths.add(`${entryPath('access.roles', name)}.permissions`);
  }
}

/** Undoes the pending edits that would give a holder access back, and deletes the pending dates of revoked roles. */
export const keepRevokedAccess =
  (now: Date): MergeGuard =>
  ({ base, ours, merged }) => {
    // Unlike structuredClone, this separates the values that YAML's aliases share.
    const value: unknown = JSON.parse(JSON.stringify(merged));
    const withdrawal = new Withdrawal(base, ours, value, now);
    withdrawal.run();
    return { value, undone: [...withdrawal.paths] };
  };
