// What each role allowed when, and so who could access a key. Pure.

import { coversIntervals, type Interval } from '#cluster';
import { arePermissionsEqual, type Permission, toEffectivePermissions } from '../../client/permissions.js';
import { type Access, rootUserAndRole } from '../../plan/plan.js';
import { type AccessEvent, type AccessHistory, type NewAccessEvent, unknownAuthor } from './events.js';
import { grantsFromHistory, type RoleGrant } from './grants.js';
import type { AccessLog } from './log.js';

export const permissionEvent = (role: string, ranges: readonly Permission[], by: string): NewAccessEvent => ({
  kind: 'role-changed',
  user: '',
  role,
  ranges: [...ranges],
  by,
});

/** The event after which the log has what a role allows in the store. @param ranges undefined if the store has no such role */
export function unloggedPermissions(
  log: AccessLog,
  role: string,
  ranges: readonly Permission[] | undefined,
  by: string,
): NewAccessEvent[] {
  const logged = log.roles.get(role)?.permissions;
  const isLogged =
    logged === undefined ? ranges === undefined : arePermissionsEqual(logged, toEffectivePermissions(ranges ?? []));
  return isLogged || role === rootUserAndRole ? [] : [permissionEvent(role, ranges ?? [], by)];
}

interface RolePeriod {
  readonly from: string;
  /** `unknown` before the permissions of the role were first recorded. */
  readonly access: Access | 'unknown' | 'none';
  readonly allowedBy: string | undefined;
}

/** A period in which a role gave a user the same access to a key. */
export interface KeyAccess extends RoleGrant, Omit<RolePeriod, 'from'> {}

function accessTo(key: Interval, { ranges = [] }: AccessEvent): RolePeriod['access'] {
  const { read, write } = toEffectivePermissions(ranges);
  const reads = coversIntervals(read, [key]);
  const writes = coversIntervals(write, [key]);
  if (reads) return writes ? 'readwrite' : 'read';
  return writes ? 'write' : 'none';
}

const fromTheStart = (access: RolePeriod['access']): RolePeriod[] => [{ from: '', access, allowedBy: undefined }];

function periodsByRole(history: AccessHistory, key: Interval): ReadonlyMap<string, readonly RolePeriod[]> {
  const roles = new Map([[rootUserAndRole, fromTheStart('readwrite')]]);
  for (const event of history) {
    const { kind, role = '', at, by } = event;
    if (kind !== 'role-changed') continue;
    // A role's first event has an author only if it created the role.
    const periods = roles.get(role) ?? fromTheStart(by === unknownAuthor ? 'unknown' : 'none');
    const access = accessTo(key, event);
    if (access !== periods.at(-1)?.access) periods.push({ from: at, access, allowedBy: by });
    roles.set(role, periods);
  }
  return roles;
}

/** Divides each grant where its role's access to the key has changed, and omits the parts without access. */
export function keyAccessFromHistory(history: AccessHistory, key: Interval): readonly KeyAccess[] {
  const roles = periodsByRole(history, key);
  return grantsFromHistory(history).flatMap((grant) => {
    const periods = roles.get(grant.role) ?? fromTheStart('unknown');
    return periods.flatMap((period, index): KeyAccess[] => {
      const next = periods[index + 1];
      const { from } = period.from > grant.from ? period : grant;
      const changesFirst = next !== undefined && (grant.to === undefined || next.from < grant.to);
      const { to, endedBy } = changesFirst ? { to: next.from, endedBy: next.allowedBy } : grant;
      const isEmpty = period.access === 'none' || (to !== undefined && to <= from);
      return isEmpty ? [] : [{ ...grant, ...period, from, to, endedBy }];
    });
  });
}
