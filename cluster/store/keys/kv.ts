import assert from 'node:assert/strict';
import { nextKeyAfter } from '../../bytes.ts';
import { ClusterError } from '../../errors.ts';
import { KeyMetrics } from '../../metrics.ts';
import { type LeaseId, noLease, type Revision, revision } from '../../numbers.ts';
import type {
  Change,
  Compare,
  DeleteRange,
  DeleteRangeResult,
  KeyRange,
  KeyValue,
  Operation,
  OperationResult,
  Put,
  PutResult,
  Range,
  RangeResult,
  Txn,
  TxnResult,
} from '../../operations/kv.ts';
import type { TableSource } from '../../tables.ts';
import { Compaction, latestRevision } from './compaction.ts';
import { DeletedRuns } from './deleted-runs.ts';
import { type FoundKey, History, LeasedKeys } from './history.ts';
import { boundsOf, type KeyEntry, KeyTree } from './key-tree.ts';
import {
  type ChangeId,
  decodeKeyHead,
  encodeKeyHead,
  isLive,
  type KeyHead,
  type RevisionRecord,
  tombstone,
} from './records.ts';
import { type ComparedPage, checkRevision, KvReader, type ScannedPage } from './view.ts';

export interface KvOptions {
  /** Whether the lease exists and may be attached to keys. Default: no lease does. */
  readonly leaseExists?: (lease: LeaseId) => boolean;
  readonly metrics?: KeyMetrics;
  /** Called for every change as it is made, in order. */
  readonly onChange?: (at: Revision, change: Change) => void;
}

/** A txn with its branches chosen. All compares, including nested ones, see the state before the first write. */
interface Plan {
  readonly succeeded: boolean;
  readonly steps: readonly (Exclude<Operation, Txn> | Plan)[];
}

const deletionBatchKeys = 1000;

/** The key-value store with every revision of every key, back to the compacted one. An empty store is at revision 1. */
export class Kv {
  readonly #history: History;
  readonly #keys: KeyTree;
  readonly #deleted: DeletedRuns;
  readonly #view: KvReader;
  readonly #compaction: Compaction;
  readonly #leased: LeasedKeys;
  readonly #leaseExists: (lease: LeaseId) => boolean;
  readonly #metrics: KeyMetrics;
  readonly #onChange: KvOptions['onChange'];
  #revision: Revision;
  /** Number of changes made by the current operation. */
  #changes = 0;

  constructor(tables: TableSource, options: KvOptions = {}) {
    const meta = tables('kv-meta');
    this.#history = new History(tables);
    this.#keys = new KeyTree(tables, meta);
    this.#deleted = new DeletedRuns(this.#keys);
    this.#view = new KvReader(this.#keys, this.#history, this.#deleted);
    this.#metrics = options.metrics ?? new KeyMetrics();
    this.#compaction = new Compaction(meta, this.#keys, this.#history, this.#metrics.compaction);
    this.#leased = new LeasedKeys(tables);
    this.#leaseExists = options.leaseExists ?? (() => false);
    this.#revision = latestRevision(this.#history, this.#compaction);
    this.#onChange = options.onChange;
  }

  /** The revision of the latest change. */
  get revision(): Revision {
    return this.#revision;
  }

  /** The oldest readable revision; 0 when nothing was compacted. */
  get compactedRevision(): Revision {
    return this.#compaction.revision;
  }

  /**
   * @param maxBytes - like a limit, ends the result after the key that brings it to this size
   * @param knownCount - the number of keys in the range, if known from the previous page at the same revision
   * @throws {@link ClusterError} `compacted`, `future-revision`
   */
  range(op: Range, maxBytes?: number, knownCount?: number): RangeResult {
    checkRevision(op.revision, this.#revision, this.compactedRevision);
    this.#metrics.ranges += 1;
    return this.#view.range(op, this.#revision, true, maxBytes, knownCount);
  }

  /**
   * Filters and sorts the first `op.limit` keys of a range at `op.revision`, or fewer if they exceed `maxBytes`. Values
   * are read only to sort by them.
   * @throws {@link ClusterError} `compacted`
   */
  scan(op: Range, maxBytes: number): ScannedPage {
    checkRevision(op.revision, this.#revision, this.compactedRevision);
    return this.#view.scan(op, this.#revision, maxBytes);
  }

  /**
   * Reads the values of keys that `scan` found at `op.revision`, within the same limits.
   * @throws {@link ClusterError} `compacted`
   */
  load(found: Iterable<FoundKey>, op: Range, maxBytes: number): KeyValue[] {
    checkRevision(op.revision, this.#revision, this.compactedRevision);
    return this.#view.load(found, op, maxBytes);
  }

  /**
   * Evaluates a compare for up to `maxKeys` keys at a revision.
   * @throws {@link ClusterError} `compacted`
   */
  compare(compare: Compare, at: Revision, maxKeys: number): ComparedPage {
    checkRevision(at, this.#revision, this.compactedRevision);
    return this.#view.compare(compare, at, this.#revision, maxKeys);
  }

  /**
   * Counts the keys in the range. `at` <= 0 means the latest revision.
   * @throws {@link ClusterError} `compacted`, `future-revision`
   */
  count(range: KeyRange, at: Revision = this.#revision): number {
    checkRevision(at, this.#revision, this.compactedRevision);
    return this.#view.count(range, at > 0 ? at : this.#revision, this.#revision);
  }

  /**
   * Applies an operation. All of its changes get the same new revision. Everything is checked before the first write.
   * @throws {@link ClusterError} `key-not-found`, `lease-not-found`, `compacted`, `future-revision`
   */
  apply(op: Put): PutResult;
  apply(op: DeleteRange): DeleteRangeResult;
  apply(op: Txn): TxnResult;
  apply(op: Put | DeleteRange | Txn): PutResult | DeleteRangeResult | TxnResult;
  apply(op: Put | DeleteRange | Txn): PutResult | DeleteRangeResult | TxnResult {
    if (op.kind === 'txn') {
      this.#metrics.txns += 1;
      const plan = this.#plan(op);
      return this.#atOneRevision(() => this.#run(plan));
    }
    this.#check(op);
    return this.#atOneRevision(() => (op.kind === 'put' ? this.#put(op) : this.#deleteRange(op)));
  }

  /** The keys attached to a lease, in order. */
  keysOf(lease: LeaseId): readonly Uint8Array[] {
    return this.#leased.of(lease);
  }

  /** Number of keys attached to a lease; stops counting at `max`. */
  countKeysOf(lease: LeaseId, max: number): number {
    return this.#leased.count(lease, max);
  }

  /** Deletes the keys attached to a lease at one new revision, in key order. Returns their number. */
  deleteKeysOf(lease: LeaseId): number {
    const keys = this.#leased.of(lease);
    this.#atOneRevision(() => {
      for (const key of keys) this.#delete(key, this.#keys.get(key));
    });
    return keys.length;
  }

  /**
   * Compacts up to a revision. Reads below it fail from now on, and `compactStep` removes the rows later.
   * @throws {@link ClusterError} `compacted` if the store is already compacted that far, `future-revision`
   */
  compact(to: Revision): void {
    this.#compaction.mark(to, this.#revision);
  }

  /**
   * All changes from a revision on, in order. The revision must not be compacted, otherwise changes are missing. The
   * store must not change during the iteration.
   */
  *changes(from: Revision): Generator<{ readonly revision: Revision; readonly change: Change }> {
    for (const [{ main }, change] of this.#history.since(from)) yield { revision: main, change };
  }

  /** Whether rows of compacted revisions are left. */
  get compactionPending(): boolean {
    return this.#compaction.pending;
  }

  /** Removes rows of compacted revisions, processing up to `budget` changes. Returns whether rows are left. */
  compactStep(budget: number): boolean {
    assert(budget > 0);
    return this.#compaction.step(budget);
  }

  #plan(txn: Txn): Plan {
    const succeeded = txn.compare.every((compare) => this.#view.compare(compare, this.#revision, this.#revision).holds);
    const branch = succeeded ? txn.success : txn.failure;
    const steps = branch.map((op) => {
      if (op.kind === 'txn') return this.#plan(op);
      this.#check(op);
      return op;
    });
    return { succeeded, steps };
  }

  #check(op: Exclude<Operation, Txn>): void {
    if (op.kind === 'range') checkRevision(op.revision, this.#revision, this.compactedRevision);
    if (op.kind !== 'put') return;
    if (!op.ignoreLease && op.lease !== noLease && !this.#leaseExists(op.lease)) {
      throw new ClusterError('lease-not-found', `lease ${op.lease} does not exist`, { lease: op.lease });
    }
    if ((op.ignoreValue || op.ignoreLease) && this.#head(op.key)?.live !== true) {
      throw new ClusterError('key-not-found', 'the key does not exist, so it has no value or lease to keep', {
        key: Buffer.from(op.key).toString(),
      });
    }
  }

  #atOneRevision<T>(change: () => T): T {
    this.#changes = 0;
    const result = change();
    this.#revision = this.#latest;
    this.#changes = 0;
    return result;
  }

  /** The revision that reads inside the current operation see. */
  get #latest(): Revision {
    return revision(this.#changes > 0 ? this.#revision + 1 : this.#revision);
  }

  #nextChangeId(): ChangeId {
    return { main: revision(this.#revision + 1), sub: this.#changes++ };
  }

  #run(plan: Plan): TxnResult {
    return { kind: 'txn', succeeded: plan.succeeded, results: plan.steps.map((step) => this.#runStep(step)) };
  }

  #runStep(step: Plan['steps'][number]): OperationResult {
    if ('steps' in step) return this.#run(step);
    switch (step.kind) {
      case 'range':
        this.#metrics.ranges += 1;
        return this.#view.range(step, this.#latest, this.#changes === 0);
      case 'put':
        return this.#put(step);
      case 'delete-range':
        return this.#deleteRange(step);
    }
  }

  #put(op: Put): PutResult {
    this.#metrics.puts += 1;
    this.#metrics.putBytes += op.key.length + op.value.length;
    const row = this.#keys.get(op.key);
    const old = row && decodeKeyHead(row);
    const live = old?.live === true;
    const changeId = this.#nextChangeId();
    const create = live ? old.create : changeId.main;
    const version = live ? old.version + 1 : 1;
    const lease = op.ignoreLease && live ? old.lease : op.lease;
    const { depth, root } = this.#link(old, changeId);
    const head: KeyHead = { live: true, mod: changeId, create, version, lease, depth, root };
    const prevKv = op.prevKv && live ? this.#view.keyValue({ key: op.key, value: undefined, ...old }) : undefined;
    // ignore_value keeps the old value, unless the same txn has deleted the key before (etcd panics in that case).
    const value = op.ignoreValue && live ? this.#history.valueAt(old.mod) : op.value;
    const before = this.#chained(old)?.mod;
    this.#append(changeId, { tombstone: false, key: op.key, value, create, version, lease, before, depth, root });
    this.#keys.put(op.key, encodeKeyHead(head), row);
    if (live) this.#leased.detach(old, op.key);
    else this.#deleted.noteCreated(op.key);
    this.#leased.attach(head, op.key);
    return prevKv === undefined ? { kind: 'put' } : { kind: 'put', prevKv };
  }

  #deleteRange(op: DeleteRange): DeleteRangeResult {
    const versions = op.prevKv ? this.#view.versions(op, this.#latest, this.#latest) : [];
    const prevKvs = Array.from(versions, (version) => this.#view.keyValue(version));
    const changesBefore = this.#changes;
    for (const [key, row] of this.#liveHeads(op)) this.#delete(key, row);
    return { kind: 'delete-range', deleted: this.#changes - changesBefore, prevKvs };
  }

  /**
   * Yields the live keys of a range with their heads. The caller may delete each key. The keys are read in batches,
   * because no range of a table may be open during a write, and a list of all keys would keep the garbage collector
   * busy.
   */
  *#liveHeads(range: KeyRange): Generator<KeyEntry> {
    if (!range.end?.length) {
      const row = this.#keys.get(range.key);
      if (row !== undefined && isLive(row)) yield [range.key, row];
      return;
    }
    for (let rest = boundsOf(range); ;) {
      const batch = take(this.#deleted.range(rest, this.#latest), deletionBatchKeys);
      yield* batch;
      const last = batch[deletionBatchKeys - 1];
      if (last === undefined) return;
      rest = { ...rest, from: nextKeyAfter(last[0]) };
    }
  }

  #delete(key: Uint8Array, row: Uint8Array | undefined): void {
    assert(row !== undefined);
    const old = decodeKeyHead(row);
    this.#leased.detach(old, key);
    this.#metrics.deletes += 1;
    const mod = this.#nextChangeId();
    const { depth, root } = this.#link(old, mod);
    const dead: KeyHead = { live: false, mod, create: revision(0), version: 0, lease: noLease, depth, root };
    this.#append(mod, tombstone(key, old.mod, dead));
    this.#keys.put(key, encodeKeyHead(dead), row);
  }

  #append(changeId: ChangeId, record: RevisionRecord): void {
    this.#history.append(changeId, record);
    this.#onChange?.(changeId.main, record);
  }

  #head(key: Uint8Array): KeyHead | undefined {
    const row = this.#keys.get(key);
    return row && decodeKeyHead(row);
  }

  /**
   * Returns the head whose chain a new change continues. A compacted deletion ends the chain even if its rows still
   * exist, because members remove rows at different times.
   */
  #chained(old: KeyHead | undefined): KeyHead | undefined {
    return old !== undefined && (old.live || old.mod.main > this.compactedRevision) ? old : undefined;
  }

  #link(old: KeyHead | undefined, changeId: ChangeId): Pick<KeyHead, 'depth' | 'root'> {
    const chained = this.#chained(old);
    return chained === undefined ? { depth: 0, root: changeId } : { depth: chained.depth + 1, root: chained.root };
  }
}

function take<Item>(items: Iterable<Item>, count: number): Item[] {
  const taken: Item[] = [];
  for (const item of items) if (taken.push(item) === count) break;
  return taken;
}
