import { encodeUint64 } from '../bytes.ts';
import { type Index, type MemberId, memberId } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import type { Membership } from '../raft/types.ts';
import type { Table, TableSource } from '../tables.ts';
import { bigIntToLong, int64ToBigInt, type ProtoInt64, toMemberId } from '../wire/fields.ts';
import { etcdserverpb, quorate } from '../wire/generated/messages.js';

export function membershipOf(members: readonly Member[]): Membership {
  const idsOf = (some: readonly Member[]) => some.map(({ id }) => id);
  return {
    voters: idsOf(members.filter(({ isLearner }) => !isLearner)),
    outgoing: [],
    learners: idsOf(members.filter(({ isLearner }) => isLearner)),
  };
}

/**
 * The membership history: table `memberships`, index -> membership from that entry on. A snapshot or a compacted log
 * carries the membership of its last entry. Rows are never removed; there is one per change.
 */
export class MembershipHistory {
  #table: Table;

  constructor(tables: TableSource) {
    this.#table = tables('memberships');
  }

  /** The membership at an index. Undefined if the state predates this table, and the members have not changed since. */
  at(index: Index): Membership | undefined {
    for (const [, row] of this.#table.range({ to: encodeUint64(index + 1), reverse: true }))
      return decodeMembership(row);
    return undefined;
  }

  note(from: Index, membership: Membership): void {
    this.#table.put(encodeUint64(from), encodeMembership(membership));
  }

  reload(tables: TableSource): void {
    this.#table = tables('memberships');
  }
}

// Rows of the member tables. Keys are ids or indexes, 8 bytes, big-endian.

export const decodeMemberKey = (key: Uint8Array): MemberId => memberId(Buffer.from(key).readBigUInt64BE());

export const encodeMember = ({ id, name, peerUrls, clientUrls, isLearner }: Member): Uint8Array =>
  etcdserverpb.Member.encode({
    ID: bigIntToLong(id),
    name,
    peerURLs: [...peerUrls],
    clientURLs: [...clientUrls],
    isLearner,
  }).finish();

export function decodeMember(bytes: Uint8Array): Member {
  const { ID, name, peerURLs, clientURLs, isLearner } = etcdserverpb.Member.decode(bytes);
  return { id: memberId(int64ToBigInt(ID)), name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner };
}

const encodeMembership = ({ voters, outgoing, learners }: Membership): Uint8Array =>
  quorate.PeerMark.encode({
    voters: voters.map(bigIntToLong),
    outgoing: outgoing.map(bigIntToLong),
    learners: learners.map(bigIntToLong),
  }).finish();

function decodeMembership(bytes: Uint8Array): Membership {
  const { voters, outgoing, learners } = quorate.PeerMark.decode(bytes);
  return { voters: ids(voters), outgoing: ids(outgoing), learners: ids(learners) };
}

const ids = (wide: readonly ProtoInt64[]): readonly MemberId[] => wide.map((id) => toMemberId(id));
