import type { Row } from '../bolt/index.ts';
import { encodeUint64 } from '../bytes.ts';
import { Leases } from '../lease/index.ts';
import { Members } from '../members/members.ts';
import { formatHexId, type Index, type MemberId, revision, type Term } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import { type Change, Revisions } from '../store/index.ts';
import type { Table } from '../tables.ts';
import { bigIntToLong } from '../wire/fields.ts';
import { leasepb } from '../wire/generated/messages.js';
import { encodeRevision, historyRows } from './key-value.ts';
import { type ReadView, yieldToEventLoop } from './view.ts';

// The state in etcd's format: buckets with keys and values, as in etcd 3.6. Version 3.4 accepts the file as well,
// because it ignores unknown keys.

type Lots = Iterable<readonly Row[]> | AsyncIterable<readonly Row[]>;

export interface Bucket {
  readonly name: string;
  readonly lots: Lots;
}

/** etcd's storage version of the file layout, introduced in 3.6 and unchanged since. */
export const storageVersion = '3.6.0';

const nothing = new Uint8Array();

/** Keys of the bucket `meta`. */
export const metaKeys = {
  index: 'consistent_index',
  term: 'term',
  confState: 'confState',
  scheduled: 'scheduledCompactRev',
  finished: 'finishedCompactRev',
  version: 'storageVersion',
} as const;

/**
 * All of etcd's buckets, including empty ones. `cluster` is always empty: its version would prevent older etcd versions
 * from starting on the file, and a new cluster determines its own. The raft membership (`confState`) is omitted,
 * because it must be that of the new cluster.
 */
export function toEtcdBuckets(view: ReadView, term: Term, signal?: AbortSignal): readonly Bucket[] {
  const tableRows = (name: string): Row[] => [...view.table(name).range()].map(([key, value]) => [key, value]);
  const members = new Members(view.table);
  return [
    { name: 'alarm', lots: [tableRows('alarms').map(([key]): Row => [key, nothing])] },
    { name: 'auth', lots: [authRows(view.table('auth'))] },
    { name: 'authRoles', lots: [tableRows('authRoles')] },
    { name: 'authUsers', lots: [tableRows('authUsers')] },
    { name: 'cluster', lots: [] },
    { name: 'key', lots: keyLots(view, signal) },
    { name: 'lease', lots: [leaseRows(view)] },
    { name: 'members', lots: [memberRows(members.list())] },
    { name: 'members_removed', lots: [removedRows(members.removed)] },
    { name: 'meta', lots: [metaRows(view, term)] },
  ];
}

const text = (value: string): Buffer => Buffer.from(value);

/**
 * The rows of the bucket `key`. A snapshot treats a running compaction as finished, so it has only the rows that the
 * compaction keeps. These include the deletions at the compacted revision.
 */
async function* keyLots(view: ReadView, signal: AbortSignal | undefined): AsyncGenerator<readonly Row[]> {
  const revisions = new Revisions(view.table);
  const { compacted = revision(0), latest } = revisions;
  const counts = (change: Change): boolean =>
    change.changeId.main >= compacted || !revisions.pending || revisions.isCurrentAt(change, compacted);
  for (const rows of historyRows(revisions, latest, counts)) {
    yield rows;
    await yieldToEventLoop(signal);
  }
}

/** The rows of the bucket `auth`, without the `bootstrapped` mark, which etcd does not know. */
function authRows(table: Table): readonly Row[] {
  const own = ['authEnabled', 'authRevision'].map(text);
  return own.flatMap((key) => {
    const value = table.get(key);
    return value === undefined ? [] : [[key, value] as const];
  });
}

function leaseRows({ table }: ReadView): readonly Row[] {
  return [...new Leases(table).list()]
    .map(({ id, seconds, remainingSeconds }): Row => {
      const lease = {
        ID: bigIntToLong(id),
        TTL: seconds,
        ...(remainingSeconds > 0 ? { RemainingTTL: remainingSeconds } : {}),
      };
      return [encodeUint64(id), leasepb.Lease.encode(lease).finish()];
    })
    .sort(byKey);
}

/** etcd stores members as JSON, with the id as a 64-bit number. */
export function memberJson({ id, name, peerUrls, clientUrls, isLearner }: Member): Buffer {
  const fields = {
    peerURLs: peerUrls,
    ...(isLearner ? { isLearner } : {}),
    ...(name === '' ? {} : { name }),
    ...(clientUrls.length === 0 ? {} : { clientURLs: clientUrls }),
  };
  return text(`{"id":${BigInt.asUintN(64, id)},${JSON.stringify(fields).slice(1)}`);
}

export const memberRows = (members: readonly Member[]): readonly Row[] =>
  members.map((member): Row => [text(formatHexId(member.id)), memberJson(member)]).sort(byKey);

/** Ids of removed members, which are never reused. */
export const removedRows = (ids: Iterable<MemberId>): readonly Row[] =>
  [...ids].map((id): Row => [text(formatHexId(id)), text('removed')]).sort(byKey);

function metaRows(view: ReadView, term: Term): readonly Row[] {
  const { compacted } = new Revisions(view.table);
  const compaction = compacted === undefined ? [] : [metaKeys.scheduled, metaKeys.finished];
  return [
    [text(metaKeys.index), encodeUint64(indexOf(view.index))] as const,
    [text(metaKeys.term), encodeUint64(term)] as const,
    [text(metaKeys.version), text(storageVersion)] as const,
    ...compaction.map((key) => [text(key), encodeRevision({ main: compacted ?? revision(0), sub: 0 }, false)] as const),
  ].sort(byKey);
}

/** The index is at least 1, because etcd treats 0 as unknown. */
const indexOf = (index: Index): number => Math.max(1, index);

export const byKey = ([a]: Row, [b]: Row): number => Buffer.compare(a, b);
