import { covers, type EtcdClient, type Interval, type Intervals, keyBytes, keyText, minus, union } from '#cluster';
import { keyRange, type PlanPermission } from '../plan/permissions.js';
import { type Access, root } from '../plan/plan.js';

/** The keys that a user or a role can read and write. */
export interface Rights {
  readonly read: Intervals;
  readonly write: Intervals;
}

/** A permission as in etcd's API: without `end` for one key, with the end "\0" for all keys from `key` on. */
export interface Permission {
  readonly access: Access;
  readonly key: string;
  readonly end?: string;
}

export const noRights: Rights = { read: [], write: [] };
export const everyKey: Intervals = [{ from: '', to: undefined }];
export const allRights: Rights = { read: everyKey, write: everyKey };

export function permissionOf(permission: PlanPermission): Permission {
  const { key, end } = keyRange(permission);
  return { access: permission.access, key: keyText(key), ...(end === undefined ? {} : { end: keyText(end) }) };
}

/** Keys are never empty, so a range from the lowest key is the same as one from the beginning. */
const intervalOf = ({ key, end }: Permission): Interval => ({
  from: key === '\0' && end !== undefined ? '' : key,
  to: end === undefined ? `${key}\0` : end === '\0' ? undefined : end,
});

export function rightsOf(permissions: Iterable<Permission>): Rights {
  const all = [...permissions];
  const of = (kind: Access): Intervals =>
    union(all.filter(({ access }) => access === kind || access === 'readwrite').map(intervalOf));
  return { read: of('read'), write: of('write') };
}

export const bothOf = (a: Rights, b: Rights): Rights => ({
  read: union([...a.read, ...b.read]),
  write: union([...a.write, ...b.write]),
});

export const rightsWithout = (a: Rights, b: Rights): Rights => ({
  read: minus(a.read, b.read),
  write: minus(a.write, b.write),
});

/** Whether `a` includes all of `b`. */
export const allows = (a: Rights, b: Rights): boolean => covers(a.read, b.read) && covers(a.write, b.write);

export const sameRights = (a: Rights, b: Rights): boolean => allows(a, b) && allows(b, a);

/** A permission in the client's requests and responses. */
interface StoredPermission {
  readonly access: Permission['access'];
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

export const fromStore = ({ access, key, end }: StoredPermission): Permission => ({
  ...{ access, key: keyText(key) },
  ...(end === undefined ? {} : { end: keyText(end) }),
});

export const toStore = ({ access, key, end }: Permission): StoredPermission => ({
  ...{ access, key: keyBytes(key) },
  ...(end === undefined ? {} : { end: keyBytes(end) }),
});

/** Reads the permissions of roles from the store. Users can read those of their own roles. */
export async function rightsOfRoles(
  { auth }: Pick<EtcdClient, 'auth'>,
  roles: readonly string[],
  signal: AbortSignal,
): Promise<Rights> {
  if (roles.includes(root)) return allRights;
  const all = await Promise.all(
    roles.map(async (role) => rightsOf((await auth.roleGet(role, { signal })).map(fromStore))),
  );
  return all.reduce(bothOf, noRights);
}
