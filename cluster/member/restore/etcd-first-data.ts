// Creates the data on which a new etcd cluster starts: no keys, but its users and roles, and auth enabled. Without
// data, etcd would serve every client until someone enables auth.

import { hash } from 'node:crypto';
import { applyAccessDeclaration } from '../../auth/declaration.ts';
import { authRowsOf, type EtcdContents } from '../../maintenance/index.ts';
import { initialClusterId } from '../../members/members.ts';
import { type ClusterId, type MemberId, memberId } from '../../numbers.ts';
import type { AccessDeclaration } from '../../operations/action.ts';
import { sortedMembers, writeDataDirs } from './etcd.ts';
import { checkTargetsEmpty } from './folders.ts';
import type { SnapshotRestoreOptions } from './restore.ts';

interface FirstDataOptions extends Pick<SnapshotRestoreOptions, 'members' | 'token' | 'targets'> {
  readonly access: AccessDeclaration;
  /**
   * Becomes part of the cluster ID, so that members with different marks reject each other. Set it unless the data of
   * all members is created at once: etcd compares only log positions, and would not notice different users.
   */
  readonly mark?: string | undefined;
}

export interface FirstDataIds {
  readonly clusterId: ClusterId;
  /** By name. */
  readonly memberIds: ReadonlyMap<string, MemberId>;
}

function contentsOf(access: AccessDeclaration): EtcdContents {
  const tables = authRowsOf((store) => applyAccessDeclaration(store, access));
  return { buckets: [...tables.keys(), 'lease'], bytes: 0, rows: (name) => tables.get(name) ?? [] };
}

/** @throws {@link ClusterError} `data-dir-refused` (a folder is not empty), `disk-full`, or for invalid `access` */
export async function createEtcdFirstData(options: FirstDataOptions): Promise<FirstDataIds> {
  const { targets, access, mark } = options;
  await checkTargetsEmpty(targets);
  const members = sortedMembers(options);
  const marks = mark === undefined ? [] : [memberId(hash('sha256', mark, 'buffer').readBigUInt64BE())];
  const clusterId = initialClusterId([...members.map(({ id }) => id), ...marks]);
  // A member that starts without data has one log entry per member. This position is beyond that, so that the leader
  // sends it the whole database, and not only the later entries.
  const state = { clusterId, members, index: members.length + 1, term: 2 };
  await writeDataDirs(targets, contentsOf(access), state, { raiseTo: undefined });
  return { clusterId, memberIds: new Map(members.map(({ name, id }) => [name, id])) };
}
