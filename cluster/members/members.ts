import { createHash } from 'node:crypto';
import { encodeUint64 } from '../bytes.ts';
import { type ClusterId, clusterId, type Index, index, type MemberId, memberId } from '../numbers.ts';
import type { Action, Member, MemberChange } from '../operations/action.ts';
import type { Membership } from '../raft/types.ts';
import type { Table, TableSource } from '../tables.ts';
import { decodeMember, decodeMemberKey, encodeMember, MembershipHistory, membershipOf } from './memberships.ts';
import { applyMemberChange, requireMember } from './reconfiguration.ts';

export type MemberAttributes = Extract<Action, { kind: 'member-attributes' }>;

/** The members in `--initial-cluster`, with their computed ids. */
export const initialMembers = (
  servers: readonly { readonly name: string; readonly peerUrls: readonly string[] }[],
  token: string,
): readonly Member[] =>
  servers.map(({ name, peerUrls }) => {
    return { id: initialMemberId(peerUrls, token), name, peerUrls, clientUrls: [], isLearner: false };
  });

/**
 * The cluster's members as replicated state: table `members` (id -> etcd's Member message), table `members-removed`
 * (ids that must not return), and the membership history.
 */
export class Members {
  #table: Table;
  #removed: Table;
  readonly #memberships: MembershipHistory;
  readonly #members = new Map<MemberId, Member>();
  readonly #removedIds = new Set<MemberId>();
  #membership: Membership = membershipOf([]);
  #version = 0;

  constructor(tables: TableSource) {
    this.#table = tables('members');
    this.#removed = tables('members-removed');
    this.#memberships = new MembershipHistory(tables);
    this.#read();
  }

  /** A counter that increases with every change of the members. */
  get version(): number {
    return this.#version;
  }

  /** Sorted by id. */
  list(): readonly Member[] {
    return [...this.#members.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  member(id: MemberId): Member | undefined {
    return this.#members.get(id);
  }

  /** Ids of removed members, which can never become members again. */
  get removed(): ReadonlySet<MemberId> {
    return this.#removedIds;
  }

  /** The current membership. Empty on a joining member that has not received the cluster's state yet. */
  get membership(): Membership {
    return this.#membership;
  }

  /** The membership after the entry at `at` was applied. */
  membershipAt(at: Index): Membership {
    return this.#memberships.at(at) ?? this.#membership;
  }

  /** Stores the initial cluster before the first entry is applied. Does nothing later. */
  initialise(members: readonly Member[], removed: readonly MemberId[] = []): void {
    if (this.#members.size > 0) return;
    for (const id of removed) this.#forget(id);
    for (const member of members) this.#save(member);
    // Sorted by id, because two members' flags may list the members in different orders.
    this.#setMembership(index(0), membershipOf(this.list()));
  }

  /** Stores the members of a cluster to be joined, until that cluster's state replaces this one. */
  initialiseJoining(members: readonly Member[]): void {
    // Removes members stored by an earlier attempt.
    for (const id of [...this.#members.keys()]) {
      this.#table.delete(encodeUint64(id));
      this.#members.delete(id);
    }
    for (const member of members) this.#save(member);
    this.#setMembership(index(0), membershipOf([]));
  }

  /**
   * Records the name and client URLs that a member announces when it starts.
   * @throws {@link ClusterError} `member-not-found`
   */
  apply({ id, name, clientUrls }: MemberAttributes): void {
    this.#save({ ...requireMember(this.list(), id), name, clientUrls });
  }

  /**
   * Applies a membership change from the entry at `at`.
   * @throws {@link ClusterError} `member-exists`, `member-not-found`, `peer-url-exists`, `too-many-learners`,
   * `not-learner`, `not-enough-started`
   */
  change(change: MemberChange, at: Index): readonly Member[] {
    const before = this.list();
    const after = applyMemberChange(before, this.#removedIds, change);
    for (const { id } of before) if (!after.some((member) => member.id === id)) this.#forget(id);
    for (const member of after) if (!before.includes(member)) this.#save(member);
    this.#setMembership(at, membershipOf(this.list()));
    return this.list();
  }

  reload(tables: TableSource): void {
    this.#table = tables('members');
    this.#removed = tables('members-removed');
    this.#memberships.reload(tables);
    this.#read();
  }

  #read(): void {
    this.#version += 1;
    this.#members.clear();
    this.#removedIds.clear();
    for (const [, row] of this.#table.range()) this.#remember(decodeMember(row));
    for (const [key] of this.#removed.range()) this.#removedIds.add(decodeMemberKey(key));
    this.#membership = this.#memberships.at(index(Number.MAX_SAFE_INTEGER)) ?? membershipOf(this.list());
  }

  #save(member: Member): void {
    this.#version += 1;
    this.#table.put(encodeUint64(member.id), encodeMember(member));
    this.#remember(member);
  }

  #forget(id: MemberId): void {
    this.#version += 1;
    this.#table.delete(encodeUint64(id));
    this.#removed.put(encodeUint64(id), new Uint8Array());
    this.#members.delete(id);
    this.#removedIds.add(id);
  }

  #setMembership(from: Index, membership: Membership): void {
    // If the state was written before the history table existed, the current membership applies from the log's start.
    if (this.#memberships.at(from) === undefined && from > 0) this.#memberships.note(index(0), this.#membership);
    this.#memberships.note(from, membership);
    this.#membership = membership;
  }

  #remember(member: Member): void {
    this.#members.set(member.id, member);
  }
}

// Computes ids like etcd, so that all members of a new cluster derive the same ids independently.

const firstEightBytes = (data: Uint8Array): bigint => createHash('sha1').update(data).digest().readBigUInt64BE();

export function initialMemberId(peerUrls: readonly string[], token: string): MemberId {
  const urls = peerUrls.map((url) => Buffer.from(url)).sort(Buffer.compare);
  return memberId(firstEightBytes(Buffer.concat([...urls, Buffer.from(token)])));
}

/** The id of a member added to a running cluster, from its peer URLs and the time of the request in seconds. */
export function addedMemberId(peerUrls: readonly string[], seconds: number): MemberId {
  return initialMemberId(peerUrls, `${seconds}`);
}

export function initialClusterId(members: readonly MemberId[]): ClusterId {
  const ids = Buffer.alloc(8 * members.length);
  for (const [position, id] of BigUint64Array.from(members).sort().entries()) ids.writeBigUInt64BE(id, 8 * position);
  return clusterId(firstEightBytes(ids));
}
