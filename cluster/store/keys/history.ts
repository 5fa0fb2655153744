import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type LeaseId, noLease, type Revision, revision } from '../../numbers.ts';
import type { Table, TableSource } from '../../tables.ts';
import {
  type ChainPosition,
  type ChangeId,
  changeIdBytes,
  changeIdKey,
  decodeRecord,
  encodeRecord,
  type KeyHead,
  type KeyVersion,
  type RevisionRecord,
  readChangeId,
  valueOfRecord,
  writeChangeId,
} from './records.ts';

export interface FoundKey extends KeyVersion {
  readonly key: Uint8Array;
  /** Set only when the value was already loaded. */
  readonly value: Uint8Array | undefined;
}

/**
 * Every n-th record of a chain is listed in `milestones`, so that reads at old revisions start close to their record.
 */
const milestoneEvery = 16;
const mark = new Uint8Array([1]);
const lastSub = 0xffffffff;
/** Reused, because a range looks up one record for each key. */
const lookupKey = Buffer.alloc(changeIdBytes);

/**
 * The records of all changes by their id, oldest first, with links back along each key's chain. Example: a read at
 * revision 41 of a key with 60 changes, the last one at revision 90:
 *
 *     milestones of the chain   … 30   45   62   78        first one after 41: 45
 *     records                   45 -> 44 -> 43 -> 40       the result
 */
export class History {
  readonly #records: Table;
  readonly #milestones: Table;

  constructor(tables: TableSource) {
    this.#records = tables('revisions');
    this.#milestones = tables('milestones');
  }

  append(changeId: ChangeId, record: RevisionRecord): void {
    this.#records.put(changeIdKey(changeId), encodeRecord(record));
    if (isMilestone(record.depth) && record.root !== undefined) {
      this.#milestones.put(milestoneKey(record.root, changeId), mark);
    }
  }

  /** Undefined when it was compacted or never existed. */
  record(changeId: ChangeId): RevisionRecord | undefined {
    const row = this.#records.get(changeIdKey(changeId));
    return row && decodeRecord(row);
  }

  valueAt(changeId: ChangeId): Uint8Array {
    writeChangeId(lookupKey, changeId, 0);
    const row = this.#records.get(lookupKey);
    if (row === undefined) assert.fail(`no record of revision ${changeId.main}`);
    return valueOfRecord(row);
  }

  /** All records from a revision on, in order. */
  *since(from: Revision): Generator<readonly [ChangeId, RevisionRecord]> {
    for (const [key, row] of this.#records.range({ from: changeIdKey({ main: from, sub: 0 }) })) {
      yield [readChangeId(key), decodeRecord(row)];
    }
  }

  /** The records after `after`, up to and including revision `to`. */
  *between(after: ChangeId, to: Revision): Generator<readonly [ChangeId, RevisionRecord]> {
    const from = changeIdKey({ main: after.main, sub: after.sub + 1 });
    for (const [key, row] of this.#records.range({ from, to: changeIdKey({ main: revision(to + 1), sub: 0 }) })) {
      yield [readChangeId(key), decodeRecord(row)];
    }
  }

  latest(): Revision {
    for (const [key] of this.#records.range({ reverse: true })) return readChangeId(key).main;
    return revision(0);
  }

  /** The key at a revision; undefined when it did not exist then. */
  versionAt(head: KeyHead, at: Revision): (KeyVersion & { readonly value?: Uint8Array }) | undefined {
    if (head.mod.main <= at) return head.live ? head : undefined;
    let changeId: ChangeId | undefined = this.#startOf(head, at);
    while (changeId !== undefined) {
      const record = this.record(changeId);
      // A missing record was a compacted tombstone. Otherwise the compaction would have kept it as the key's newest
      // record.
      if (record === undefined) return undefined;
      if (changeId.main <= at) return record.tombstone ? undefined : { mod: changeId, ...record };
      changeId = record.before;
    }
    return undefined;
  }

  /** Removes the record before `record` in its chain. Returns whether there was one. */
  removeBefore(record: RevisionRecord): boolean {
    if (record.before === undefined || record.root === undefined) return false;
    this.remove(record.before, { depth: record.depth - 1, root: record.root });
    return true;
  }

  remove(changeId: ChangeId, { depth, root }: ChainPosition): void {
    this.#records.delete(changeIdKey(changeId));
    if (isMilestone(depth)) this.#milestones.delete(milestoneKey(root, changeId));
  }

  #startOf({ root, depth, mod }: KeyHead, at: Revision): ChangeId {
    if (depth < milestoneEvery) return mod;
    const from = milestoneKey(root, { main: revision(at + 1), sub: 0 });
    const to = milestoneKey(root, { main: mod.main, sub: lastSub });
    for (const [key] of this.#milestones.range({ from, to })) return readChangeId(key, key.length / 2);
    return mod;
  }
}

const isMilestone = (depth: number): boolean => depth > 0 && depth % milestoneEvery === 0;

const milestoneKey = (root: ChangeId, changeId: ChangeId): Buffer =>
  Buffer.concat([changeIdKey(root), changeIdKey(changeId)]);

type Attached = Pick<KeyVersion, 'lease' | 'mod'>;

/**
 * The keys attached to each lease. A row is named by the lease and the id of the key's latest record, and contains the
 * key. The length of the key therefore does not matter, and the key's head determines its row.
 *
 *     put a (lease 5) at 9,0   put b (lease 5) at 10,0   put a (lease 5) at 11,0
 *     5·9,0 = a                5·9,0 = a  5·10,0 = b     5·10,0 = b  5·11,0 = a
 */
export class LeasedKeys {
  readonly #rows: Table;

  constructor(tables: TableSource) {
    this.#rows = tables('leased-keys');
  }

  attach({ lease, mod }: Attached, key: Uint8Array): void {
    // The key is copied, because a view would keep the whole log entry in memory until the row is committed.
    if (lease !== noLease) this.#rows.put(rowKey(lease, mod), Buffer.from(key), null);
  }

  detach({ lease, mod }: Attached, key: Uint8Array): void {
    if (lease !== noLease) this.#rows.delete(rowKey(lease, mod), key);
  }

  /** In key order, because all members must delete them in the same order. */
  of(lease: LeaseId): readonly Uint8Array[] {
    const keys = Array.from(this.#rows.range(rowsOf(lease)), ([, key]) => key);
    return keys.sort(Buffer.compare);
  }

  count(lease: LeaseId, max: number): number {
    let count = 0;
    for (const _ of this.#rows.range(rowsOf(lease))) if (++count >= max) break;
    return count;
  }
}

const leaseBytes = 8;

function rowKey(lease: LeaseId, changeId: ChangeId): Buffer {
  const row = Buffer.allocUnsafe(leaseBytes + changeIdBytes);
  row.writeBigInt64BE(lease);
  writeChangeId(row, changeId, leaseBytes);
  return row;
}

function rowsOf(lease: LeaseId): { readonly from: Buffer; readonly to: Buffer } {
  const from = Buffer.alloc(leaseBytes);
  from.writeBigInt64BE(lease);
  const to = Buffer.alloc(leaseBytes + changeIdBytes, 0xff);
  to.writeBigInt64BE(lease);
  return { from, to };
}
