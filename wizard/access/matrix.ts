import { covers, type Interval, type Intervals, minus } from '#cluster';
import { root } from '../plan/plan.js';
import { type Rights, rightsOf } from './rights.js';
import { roleRights, type UsersAndRoles, userRights } from './users-and-roles.js';
import { intervalWords } from './words.js';

/** How much of a range a user can access; `part` means some of its keys. */
export type Extent = 'none' | 'part' | 'all';

export interface MatrixRow {
  readonly user: string;
  readonly roles: readonly string[];
  readonly rights: Rights;
  /** One for each range of the matrix. */
  readonly cells: readonly { readonly read: Extent; readonly write: Extent }[];
}

export interface Matrix {
  /** The ranges that occur in permissions, sorted by key. */
  readonly ranges: readonly Interval[];
  readonly rows: readonly MatrixRow[];
}

export function accessMatrix(access: UsersAndRoles): Matrix {
  const granted = [...access.roles.values()].flatMap((permissions) =>
    permissions.flatMap((permission) => rightsOf([{ ...permission, access: 'readwrite' }]).read),
  );
  const ranges = [...new Map(granted.map((interval) => [JSON.stringify(interval), interval])).values()].sort((a, b) =>
    a.from < b.from ? -1 : a.from > b.from ? 1 : 0,
  );
  const rows = [...access.users].sort().map(([user, roles]) => {
    const rights = userRights(access, user);
    const cells = ranges.map((range) => ({ read: extent(rights.read, range), write: extent(rights.write, range) }));
    return { user, roles, rights, cells };
  });
  return { ranges, rows };
}

function extent(rights: Rights['read'], range: Interval): Extent {
  if (covers(rights, [range])) return 'all';
  return covers(minus([range], rights), [range]) ? 'none' : 'part';
}

export type Asked = 'read' | 'write';

/** Why a user can read or write some keys, or what is missing. */
interface Explanation {
  readonly allowed: boolean;
  /** The permissions that contribute, each with its role. */
  readonly by: readonly { readonly role: string; readonly permission: string }[];
  /** The keys that no role of the user grants. */
  readonly missing: readonly string[];
  /** Roles that would grant it, but that the user does not have. */
  readonly others: readonly string[];
}

/** Checks all roles of the user together: they may grant what none of them grants alone. */
export function explain(access: UsersAndRoles, user: string, asked: Asked, keys: Interval): Explanation {
  const wanted = [keys];
  const held = access.users.get(user) ?? [];
  const by = held.flatMap((role) => partsOf(access, role, asked, wanted));
  const missing = held.reduce((left, role) => minus(left, roleRights(access, role)[asked]), wanted as Intervals);
  const others = [...access.roles.keys()].filter(
    (role) => !held.includes(role) && covers(roleRights(access, role)[asked], wanted),
  );
  return { allowed: missing.length === 0, by, missing: missing.map(intervalWords), others };
}

function partsOf(access: UsersAndRoles, role: string, asked: Asked, wanted: Intervals): Explanation['by'] {
  if (role === root) return [{ role, permission: 'readwrite every key' }];
  return (access.roles.get(role) ?? []).flatMap((permission) => {
    const rights = rightsOf([permission])[asked];
    if (covers(minus(wanted, rights), wanted)) return [];
    return rights.map((interval) => ({ role, permission: `${permission.access} ${intervalWords(interval)}` }));
  });
}
