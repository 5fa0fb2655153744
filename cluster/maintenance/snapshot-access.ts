// Reads the users, roles and passwords of a snapshot, and builds the rows that replace them in a restore.

import assert from 'node:assert/strict';
import { AuthStore, type Role, type User } from '../auth/directory.ts';
import type { Row } from '../bolt/index.ts';
import { authRevision, noLease, type Revision, revision } from '../numbers.ts';
import type { ImportedChange } from '../store/index.ts';
import type { Table } from '../tables.ts';
import { byKey } from './buckets.ts';
import { changeRow } from './key-value.ts';
import { type SnapshotAmendment, SnapshotReader, type SnapshotReadOptions } from './snapshot-reader.ts';

export const authBuckets = ['auth', 'authRoles', 'authUsers'] as const;

export interface StoredAccess {
  readonly enabled: boolean;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
}

export interface SnapshotAccess extends StoredAccess {
  readonly authRevision: number;
  readonly revision: Revision;
  /** The keys with the requested prefix. */
  readonly keys: ReadonlyMap<string, Pick<ImportedChange, 'value' | 'create' | 'version'>>;
}

/** A table over rows in memory, which is enough for an `AuthStore` that is either read or filled. */
const tableOf = (rows: Row[]): Table => ({
  get: (key) => rows.find(([each]) => Buffer.compare(each, key) === 0)?.[1],
  range: () => rows,
  put: (key, value) => void rows.push([key, value]),
  delete: () => assert.fail('nothing is deleted from new tables'),
});

/** Returns the rows of each auth bucket, after `fill` has written to an empty store. */
export function authRowsOf(fill: (store: AuthStore) => void): ReadonlyMap<string, readonly Row[]> {
  const tables = new Map(authBuckets.map((name): [string, Row[]] => [name, []]));
  fill(new AuthStore((name) => tableOf(tables.get(name) ?? [])));
  for (const rows of tables.values()) rows.sort(byKey);
  return tables;
}

/**
 * Does not verify the file's checksum.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`, `cancelled`
 */
export async function readSnapshotAccess(
  path: string,
  prefix: string,
  { signal }: SnapshotReadOptions = {},
): Promise<SnapshotAccess> {
  using snapshot = SnapshotReader.open(path);
  const tables = new Map<string, Row[]>(authBuckets.map((name) => [name, [...snapshot.rows(name)]]));
  const store = snapshot.decoded('a user or role', () => new AuthStore((name) => tableOf(tables.get(name) ?? [])));
  const wanted = Buffer.from(prefix);
  const keys = new Map<string, Pick<ImportedChange, 'value' | 'create' | 'version'>>();
  let latest = Math.max(1, snapshot.compaction.compacted ?? 0);
  await snapshot.scanChanges(({ changeId, key, value, create, version, tombstone }) => {
    latest = Math.max(latest, changeId.main);
    if (!wanted.equals(key.subarray(0, wanted.length))) return;
    const name = Buffer.from(key).toString();
    if (tombstone) keys.delete(name);
    else keys.set(name, { value: Buffer.from(value), create, version });
  }, signal);
  const access = { enabled: store.enabled, users: store.users(), roles: store.roles() };
  return { ...access, authRevision: store.revision, revision: revision(latest), keys };
}

/**
 * Reads only the names of the roles, and does not verify the file's checksum.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`
 */
export function readSnapshotRoleNames(path: string): readonly string[] {
  using snapshot = SnapshotReader.open(path);
  return [...snapshot.rows('authRoles')].map(([name]) => Buffer.from(name).toString());
}

export interface AccessReplacement extends StoredAccess {
  /** Signed tokens with a lower auth revision are rejected. */
  readonly authRevision: number;
  /** New values for keys with the prefix that was read. Undefined deletes a key. */
  readonly values: ReadonlyMap<string, Uint8Array | undefined>;
}

/** Replaces a snapshot's access. Changed keys take one further revision. */
export function amendAccess(snapshot: SnapshotAccess, replacement: AccessReplacement): SnapshotAmendment {
  const main = revision(snapshot.revision + 1);
  const changes = [...replacement.values].map(([name, value], sub) => {
    const { create = main, version = 0 } = snapshot.keys.get(name) ?? {};
    const change = { key: Buffer.from(name), value: value ?? new Uint8Array(), tombstone: value === undefined };
    return changeRow({ main, sub }, { ...change, create, version: version + 1, lease: noLease });
  });
  const buckets = authRowsOf((store) => {
    for (const role of replacement.roles) store.saveRole(role);
    for (const user of replacement.users) store.saveUser(user);
    store.setEnabled(replacement.enabled);
    store.raiseRevision(authRevision(replacement.authRevision));
  });
  return { buckets, changes };
}
