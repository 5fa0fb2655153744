// Converts between the access in a snapshot and the form in which it is decided.

import { isDeepStrictEqual } from 'node:util';
import { endDateRole, parseEndDateRole } from '#cluster';
import type { AccessReplacement, SnapshotAccess } from '#cluster/snapshots';
import { byName } from '../../access/desired/facts.ts';
import type { AccessCopy } from '../../access/desired/restored.ts';
import { type AccessHistory, eventSchema } from '../../access/history/events.ts';
import { isIdentityRole } from '../../access/identity.ts';
import { historyPrefix } from '../../access/records/history.ts';
import { peoplePrefix, portalUserSchema } from '../../access/records/people.ts';
import { decryptValue, encryptValue } from '../../access/records/sealed.ts';
import { fromStoredPermission, mergePermissionsByRange, toStoredPermission } from '../../members/client/permissions.ts';

/** The prefix of the portal's records, the store's copy of the history, and the hosts' reports. */
export const recordsPrefix = '/quorate/';

/** The key that encrypts the portal's records. Undefined without a portal. */
type Seal = Uint8Array | undefined;

const decryptAll = ({ keys }: SnapshotAccess, prefix: string, seal: Seal): readonly unknown[] =>
  [...keys].flatMap(([key, { value }]) => (seal && key.startsWith(prefix) && decryptValue(seal, key, value)) || []);

export const historyIn = (stored: SnapshotAccess, seal: Seal): AccessHistory =>
  decryptAll(stored, historyPrefix, seal).map((value) => eventSchema.parse(value));

export function toAccessCopy(stored: SnapshotAccess, seal: Seal): AccessCopy {
  const roles = stored.roles.filter(({ name }) => parseEndDateRole(name) === undefined && !isIdentityRole(name));
  const withPassword = stored.users.filter(({ noPassword, passwordHash }) => !noPassword && passwordHash !== '');
  return {
    users: new Map(stored.users.map(({ name, roles: held }) => [name, held])),
    roles: new Map(roles.map(({ name, permissions }) => [name, permissions.map(fromStoredPermission)])),
    dates: stored.roles.flatMap(({ name }) => parseEndDateRole(name) ?? []),
    passwords: new Map(withPassword.map(({ name, passwordHash }) => [name, passwordHash])),
    records: seal && byName(decryptAll(stored, peoplePrefix, seal).map((value) => portalUserSchema.parse(value))),
  };
}

/** etcd finds a user's roles and a role's permissions by binary search, so both are sorted by their bytes. */
const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

/**
 * Returns what to write over the snapshot's access.
 * @param sources - The copies that `access` was taken from. A user who could have a password there still can.
 */
export function toReplacement(
  access: AccessCopy,
  snapshot: AccessCopy,
  sources: readonly SnapshotAccess[],
  seal: Seal,
): Pick<AccessReplacement, 'users' | 'roles' | 'values'> {
  const before = byName(sources.flatMap(({ users }) => users));
  const users = [...access.users].map(([name, roles]) => {
    const passwordHash = access.passwords.get(name) ?? '';
    const noPassword = passwordHash === '' && (before.get(name)?.noPassword ?? true);
    return { name, passwordHash, noPassword, roles: roles.toSorted(byBytes) };
  });
  const roles = [...access.roles].map(([name, permissions]) => ({
    name,
    permissions: mergePermissionsByRange(permissions)
      .toSorted((a, b) => byBytes(a.key, b.key))
      .map(toStoredPermission),
  }));
  const dates = [...new Set(access.dates?.map(endDateRole))].map((name) => ({ name, permissions: [] }));
  const values = new Map<string, Uint8Array | undefined>();
  for (const name of new Set([...(snapshot.records?.keys() ?? []), ...(access.records?.keys() ?? [])])) {
    const record = access.records?.get(name);
    if (!isDeepStrictEqual(record, snapshot.records?.get(name)))
      values.set(peoplePrefix + name, record && seal && encryptValue(seal, peoplePrefix + name, record));
  }
  return { users, roles: [...roles, ...dates], values };
}
