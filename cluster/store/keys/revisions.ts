import { readUint64, writeUint64 } from '../../bytes.ts';
import { noLease, type Revision, revision } from '../../numbers.ts';
import type { Table, TableSource } from '../../tables.ts';
import { Compaction, latestRevision, markCompacted } from './compaction.ts';
import { History, LeasedKeys } from './history.ts';
import { KeyTree } from './key-tree.ts';
import { type ChangeId, decodeKeyHead, encodeKeyHead, type KeyHead, type RevisionRecord } from './records.ts';

/** One change of one key, with its position. */
export interface Change {
  readonly changeId: ChangeId;
  readonly record: RevisionRecord;
}

/** The store as a sequence of changes, read from tables that do not change. */
export class Revisions {
  readonly #history: History;
  readonly #keys: KeyTree;
  readonly #compaction: Compaction;
  readonly latest: Revision;
  /** The revision to which a restore bumped the store, if any; everything up to it is compacted. */
  readonly raised: Revision | undefined;

  constructor(tables: TableSource) {
    const meta = tables('kv-meta');
    this.#history = new History(tables);
    this.#keys = new KeyTree(tables, meta);
    this.#compaction = new Compaction(meta, this.#keys, this.#history);
    this.latest = latestRevision(this.#history, this.#compaction);
    this.raised = readBumpedRevision(meta);
  }

  /** Undefined when nothing was ever compacted. */
  get compacted(): Revision | undefined {
    return this.#compaction.marked;
  }

  /** Whether rows are left that the compaction will remove. */
  get pending(): boolean {
    return this.#compaction.pending;
  }

  /**
   * All changes up to and including a revision, in batches of about a millisecond of work, so that the caller can let
   * other work run in between.
   */
  *portions(to: Revision): Generator<readonly Change[]> {
    let after: ChangeId | undefined = beforeAll;
    while (after !== undefined) {
      const portion = this.#portion(after, to);
      if (portion.length > 0) yield portion;
      after = portion.at(-1)?.changeId;
    }
  }

  /** Whether the change was its key's current value at a revision. */
  isCurrentAt({ changeId, record }: Change, at: Revision): boolean {
    if (record.tombstone) return false;
    const row = this.#keys.get(record.key);
    const mod = row && this.#history.versionAt(decodeKeyHead(row), at)?.mod;
    return mod !== undefined && mod.main === changeId.main && mod.sub === changeId.sub;
  }

  /** For each key in the store, whether it existed at a revision. */
  *existence(at: Revision): Generator<boolean> {
    for (const [, row] of this.#keys.range({})) yield this.#history.versionAt(decodeKeyHead(row), at) !== undefined;
  }

  #portion(after: ChangeId, to: Revision): readonly Change[] {
    const changes: Change[] = [];
    let bytes = 0;
    for (const [changeId, record] of this.#history.between(after, to)) {
      changes.push({ changeId, record });
      bytes += record.key.length + record.value.length;
      if (changes.length >= maxPortion || bytes >= maxPortionBytes) break;
    }
    return changes;
  }
}

const maxPortion = 250;
const maxPortionBytes = 256 * 1024;

const beforeAll: ChangeId = { main: 0 as Revision, sub: 0xfffffffe };

// The revision to which a restore bumped the store. etcdutl writes a row without a key at that revision, which stays in
// its store and its hashes permanently; here the revision is stored separately.

const raisedKey = Buffer.from('raised');

/** Undefined when the revision was never bumped. */
export function readBumpedRevision(meta: Table): Revision | undefined {
  const row = meta.get(raisedKey);
  return row === undefined ? undefined : revision(readUint64(Buffer.from(row), 0));
}

export function writeBumpedRevision(meta: Table, to: Revision): void {
  const value = Buffer.alloc(8);
  writeUint64(value, to, 0);
  meta.put(raisedKey, value);
}

/** How far another store had compacted its history. */
export interface CompactionState {
  /** The compacted revision; undefined when nothing was ever compacted. */
  readonly compacted: Revision | undefined;
  /** Compacted changes up to this revision are removed already, except for those of the revision itself. */
  readonly swept: Revision;
}

/** A change made by another store. */
export type ImportedChange = Pick<RevisionRecord, 'tombstone' | 'key' | 'value' | 'create' | 'version' | 'lease'>;

/**
 * Fills empty tables with another store's history, change by change and in order. A Kv on these tables then equals that
 * store.
 */
export class HistoryImporter {
  readonly #meta: Table;
  readonly #history: History;
  readonly #keys: KeyTree;
  readonly #leased: LeasedKeys;
  readonly #compacted: Revision;

  constructor(tables: TableSource, { compacted, swept }: CompactionState) {
    this.#meta = tables('kv-meta');
    this.#history = new History(tables);
    this.#keys = new KeyTree(tables, this.#meta);
    this.#leased = new LeasedKeys(tables);
    this.#compacted = compacted ?? revision(0);
    if (compacted !== undefined) markCompacted(this.#meta, compacted, swept);
  }

  /** Records that a restore bumped the revision to `to`, and that everything up to it is to be compacted. */
  raise(to: Revision): void {
    writeBumpedRevision(this.#meta, to);
  }

  add(changeId: ChangeId, change: ImportedChange): void {
    const { tombstone, key, create, version, lease } = change;
    const row = this.#keys.get(key);
    const old = row && decodeKeyHead(row);
    // As in Kv: a compacted deletion ends the chain.
    const before = old !== undefined && (old.live || old.mod.main > this.#compacted) ? old : undefined;
    const link = before === undefined ? { depth: 0, root: changeId } : { depth: before.depth + 1, root: before.root };
    const head: KeyHead = tombstone
      ? { live: false, mod: changeId, create: revision(0), version: 0, lease: noLease, ...link }
      : { live: true, mod: changeId, create, version, lease, ...link };
    this.#history.append(changeId, { before: before?.mod, ...change, ...link });
    this.#keys.put(key, encodeKeyHead(head), row);
    if (old?.live) this.#leased.detach(old, key);
    this.#leased.attach(head, key);
  }
}
