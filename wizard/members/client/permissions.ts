import {
  type CallOptions,
  coversIntervals,
  type EtcdClient,
  type Interval,
  type IntervalSet,
  keyFromLatin1,
  keyToLatin1,
  subtractIntervals,
  union,
} from '#cluster';
import { keyRange, type PlanPermission } from '../../plan/permissions.ts';
import { type Access, rootUserAndRole } from '../../plan/plan.ts';

/** The keys that a user or a role can read and write. */
export interface EffectivePermissions {
  readonly read: IntervalSet;
  readonly write: IntervalSet;
}

/** A permission as in etcd's API: without `end` for one key, with the end "\0" for all keys from `key` on. */
export interface Permission {
  readonly access: Access;
  readonly key: string;
  readonly end?: string;
}

export const noPermissions: EffectivePermissions = { read: [], write: [] };
export const everyKey: IntervalSet = [{ from: '', to: undefined }];
export const fullPermissions: EffectivePermissions = { read: everyKey, write: everyKey };

export function fromPlanPermission(permission: PlanPermission): Permission {
  const { key, end } = keyRange(permission);
  return { access: permission.access, key: keyToLatin1(key), ...(end === undefined ? {} : { end: keyToLatin1(end) }) };
}

/** Keys are never empty, so a range from the lowest key is the same as one from the beginning. */
const intervalOf = ({ key, end }: Permission): Interval => ({
  from: key === '\0' && end !== undefined ? '' : key,
  to: end === undefined ? `${key}\0` : end === '\0' ? undefined : end,
});

export function toEffectivePermissions(permissions: Iterable<Permission>): EffectivePermissions {
  const all = [...permissions];
  const of = (kind: Access): IntervalSet =>
    union(all.filter(({ access }) => access === kind || access === 'readwrite').map(intervalOf));
  return { read: of('read'), write: of('write') };
}

export const unionPermissions = (a: EffectivePermissions, b: EffectivePermissions): EffectivePermissions => ({
  read: union([...a.read, ...b.read]),
  write: union([...a.write, ...b.write]),
});

export const intersectPermissions = (a: EffectivePermissions, b: EffectivePermissions): EffectivePermissions =>
  subtractPermissions(a, subtractPermissions(a, b));

export const subtractPermissions = (a: EffectivePermissions, b: EffectivePermissions): EffectivePermissions => ({
  read: subtractIntervals(a.read, b.read),
  write: subtractIntervals(a.write, b.write),
});

/** Whether `a` includes all of `b`. */
export const coversPermissions = (a: EffectivePermissions, b: EffectivePermissions): boolean =>
  coversIntervals(a.read, b.read) && coversIntervals(a.write, b.write);

export const arePermissionsEqual = (a: EffectivePermissions, b: EffectivePermissions): boolean =>
  coversPermissions(a, b) && coversPermissions(b, a);

/** A permission in the client's requests and responses. */
interface StoredPermission {
  readonly access: Permission['access'];
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

export const fromStoredPermission = ({ access, key, end }: StoredPermission): Permission => ({
  access,
  key: keyToLatin1(key),
  ...(end === undefined ? {} : { end: keyToLatin1(end) }),
});

export const toStoredPermission = ({ access, key, end }: Permission): StoredPermission => ({
  access,
  key: keyFromLatin1(key),
  ...(end === undefined ? {} : { end: keyFromLatin1(end) }),
});

/** Reads the permissions of roles from the store. Users can read those of their own roles. */
export async function readRolePermissions(
  { auth }: Pick<EtcdClient, 'auth'>,
  roles: readonly string[],
  signal: AbortSignal,
): Promise<EffectivePermissions> {
  if (roles.includes(rootUserAndRole)) return fullPermissions;
  const all = await Promise.all(
    roles.map(async (role) => toEffectivePermissions((await auth.roleGet(role, { signal })).map(fromStoredPermission))),
  );
  return all.reduce(unionPermissions, noPermissions);
}

/** Reads at most one key of the interval, and discards it. */
export async function readFirstKey(client: EtcdClient, { from, to }: Interval, options: CallOptions): Promise<void> {
  const key = from === '' ? Buffer.of(0) : keyFromLatin1(from);
  const end = to === undefined ? Buffer.of(0) : keyFromLatin1(to);
  await client.range({ key, end, limit: 1, keysOnly: true, serializable: true }, options);
}

export const rangeOf = ({ key, end }: Permission): string => JSON.stringify([key, end]);

export const widened = (permission: Permission, kept: Access | undefined): Permission =>
  kept === undefined || kept === permission.access ? permission : { ...permission, access: 'readwrite' };

/** Merges permissions for the same range into one, because the store keeps only one per range. */
export function mergePermissionsByRange(permissions: readonly Permission[]): Permission[] {
  const byRange = new Map<string, Permission>();
  for (const permission of permissions) {
    byRange.set(rangeOf(permission), widened(permission, byRange.get(rangeOf(permission))?.access));
  }
  return [...byRange.values()];
}
