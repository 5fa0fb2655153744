import { coversIntervals, type Interval, type IntervalSet, subtractIntervals } from '#cluster';
import { type EffectivePermissions, toEffectivePermissions } from '../members/client/permissions.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { formatExactEndDate } from '../plan/until.ts';
import { formatKeyInterval } from './format-keys.ts';
import type { HistorySummary } from './history/log.ts';
import { effectiveRolePermissions, effectiveUserPermissions, type UsersAndRoles } from './users-and-roles.ts';

/** How much of a range a user can access; `part` means some of its keys. */
export type RangeCoverage = 'none' | 'part' | 'all';

export interface RangeCell {
  readonly read: RangeCoverage;
  readonly write: RangeCoverage;
}

export interface MatrixRow {
  readonly user: string;
  readonly roles: readonly string[];
  /** The end dates, by role. */
  readonly until: ReadonlyMap<string, string>;
  readonly rights: EffectivePermissions;
}

export interface AccessMatrix {
  /** The ranges that occur in permissions, sorted by key. */
  readonly ranges: readonly Interval[];
  readonly rows: readonly MatrixRow[];
}

/** Lists a user's roles with their end dates, such as `pay until 2027-03-31, reader`. */
export function formatRowRoles({ roles, until }: MatrixRow, quote: (role: string) => string = String): string {
  const format = (role: string): string => {
    const end = until.get(role);
    return end === undefined ? quote(role) : `${quote(role)} until ${formatExactEndDate(end)}`;
  };
  return roles.map(format).join(', ') || 'no role';
}

/**
 * Builds a table of which users can read and write which ranges of keys.
 * @param log - Supplies the end dates, which the store does not know.
 */
export function buildAccessMatrix(access: UsersAndRoles, log?: HistorySummary): AccessMatrix {
  const granted = [...access.roles.values()].flatMap((permissions) =>
    permissions.flatMap((permission) => toEffectivePermissions([{ ...permission, access: 'readwrite' }]).read),
  );
  const ranges = [...new Map(granted.map((interval) => [JSON.stringify(interval), interval])).values()].sort((a, b) =>
    a.from < b.from ? -1 : a.from > b.from ? 1 : 0,
  );
  const rows = [...access.users].sort().map(([user, roles]) => {
    const rights = effectiveUserPermissions(access, user);
    const grants = log?.users.get(user)?.open.filter(({ role }) => roles.includes(role)) ?? [];
    const until = new Map(grants.flatMap((grant) => (grant.until === undefined ? [] : [[grant.role, grant.until]])));
    return { user, roles, until, rights };
  });
  return { ranges, rows };
}

/** Returns a user's access to each range. Only the HTML page needs that, and it takes long for thousands of both. */
export const coverageOf = ({ rights }: MatrixRow, ranges: readonly Interval[]): readonly RangeCell[] =>
  ranges.map((range) => ({ read: extent(rights.read, range), write: extent(rights.write, range) }));

function extent(rights: EffectivePermissions['read'], range: Interval): RangeCoverage {
  if (coversIntervals(rights, [range])) return 'all';
  return coversIntervals(subtractIntervals([range], rights), [range]) ? 'none' : 'part';
}

export type AccessMode = 'read' | 'write';

/** Why a user can read or write some keys, or what is missing. */
export interface Explanation {
  readonly allowed: boolean;
  /** The permissions that contribute, each with its role. */
  readonly by: readonly { readonly role: string; readonly permission: string }[];
  /** The keys that no role of the user grants. */
  readonly missing: readonly string[];
  /** The roles that would allow the access, but that the user does not have. */
  readonly others: readonly string[];
}

/**
 * Explains whether a user may read or write these keys. All of the user's roles are considered together, because they
 * may cover a range that none of them covers alone.
 */
export function explainPermission(access: UsersAndRoles, user: string, asked: AccessMode, keys: Interval): Explanation {
  const wanted = [keys];
  const held = access.users.get(user) ?? [];
  const by = held.flatMap((role) => partsOf(access, role, asked, wanted));
  const missing = held.reduce(
    (left, role) => subtractIntervals(left, effectiveRolePermissions(access, role)[asked]),
    wanted as IntervalSet,
  );
  const others = [...access.roles.keys()].filter(
    (role) => !held.includes(role) && coversIntervals(effectiveRolePermissions(access, role)[asked], wanted),
  );
  return { allowed: missing.length === 0, by, missing: missing.map(formatKeyInterval), others };
}

function partsOf(access: UsersAndRoles, role: string, asked: AccessMode, wanted: IntervalSet): Explanation['by'] {
  if (role === rootUserAndRole) return [{ role, permission: 'readwrite every key' }];
  return (access.roles.get(role) ?? []).flatMap((permission) => {
    const rights = toEffectivePermissions([permission])[asked];
    if (coversIntervals(subtractIntervals(wanted, rights), wanted)) return [];
    return rights.map((interval) => ({ role, permission: `${permission.access} ${formatKeyInterval(interval)}` }));
  });
}
