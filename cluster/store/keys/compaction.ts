import { readUint64, writeUint64 } from '../../bytes.ts';
import { ClusterError } from '../../errors.ts';
import { CompactionMetrics } from '../../metrics.ts';
import { type Revision, revision } from '../../numbers.ts';
import type { Table } from '../../tables.ts';
import { workOf } from '../../write-debt.ts';
import type { History } from './history.ts';
import type { KeyTree } from './key-tree.ts';
import {
  type ChangeId,
  changeIdKey,
  decodeKeyHead,
  type RevisionRecord,
  readChangeId,
  sameChangeId,
} from './records.ts';

const compactedKey = Buffer.from('compacted');
const sweptKey = Buffer.from('swept');
/** Marks a store that was never compacted. Not 0, because etcd accepts one compaction at revision 0. */
const never = -1;
/** Sorts after all changes of a revision. */
const lastSub = 0xfffffffe;

/**
 * Removes revisions that can no longer be read. For each key, it keeps the last change up to the compacted revision and
 * removes all earlier changes. If that last change is a tombstone from before the compacted revision, it is removed
 * too. The compacted revision is set at once. The rows are removed later, in slices, by walking over the changes since
 * the last compaction. Each record points to the record that it replaced.
 *
 *     compact(12):   9,0 /a=1    10,0 /a=2 (before 9,0)    11,0 /a deleted (before 10,0)    12,0 /b deleted    13,0 /b=1
 *     the walk       -           removes 9,0               removes 10,0, 11,0 and the head  removes the head   ends before it
 *
 * A watch may start at the compacted revision and must get all of its events, so tombstones there are kept until the
 * next compaction, whose walk starts with them (as etcd 3.6 does; earlier versions lost such a deletion). Their heads
 * are removed at once, because a full store accepts no write that would allow another compaction. Members progress at
 * different speeds, but responses and later records do not depend on that progress.
 */
export class Compaction {
  readonly #meta: Table;
  readonly #keys: KeyTree;
  readonly #history: History;
  readonly #metrics: CompactionMetrics;
  /** When the first slice of the current walk started. */
  #began: number | undefined;
  #compacted: Revision;
  #swept: ChangeId;
  /** The revision whose changes are visited a second time, because its tombstones had to be kept. */
  #again = revision(0);

  constructor(meta: Table, keys: KeyTree, history: History, metrics = new CompactionMetrics()) {
    this.#meta = meta;
    this.#keys = keys;
    this.#history = history;
    this.#metrics = metrics;
    const compacted = meta.get(compactedKey);
    const swept = meta.get(sweptKey);
    this.#compacted = revision(compacted === undefined ? never : readUint64(Buffer.from(compacted), 0));
    this.#swept = swept === undefined ? { main: revision(0), sub: lastSub } : readChangeId(swept);
  }

  /** 0 when nothing was compacted. */
  get revision(): Revision {
    return revision(Math.max(0, this.#compacted));
  }

  /** Undefined when nothing was ever compacted; 0 after a compaction at revision 0. */
  get marked(): Revision | undefined {
    return this.#compacted === never ? undefined : this.#compacted;
  }

  /** Whether rows are left that no read can see. */
  get pending(): boolean {
    const { main, sub } = this.#swept;
    return main < this.#compacted || (main === this.#compacted && sub < lastSub);
  }

  mark(to: Revision, latest: Revision): void {
    if (to <= this.#compacted) {
      throw new ClusterError(
        'compacted',
        `revision ${to} is already compacted; the compacted revision is ${this.revision}`,
        {
          revision: to,
          compacted: this.revision,
        },
      );
    }
    if (to > latest) {
      throw new ClusterError('future-revision', `revision ${to} does not exist yet; the latest is ${latest}`, {
        revision: to,
        latest,
      });
    }
    if (this.#swept.main > 0 && this.#swept.main === this.#compacted) {
      this.#again = this.#compacted;
      this.#sweepFrom(beforeAll(this.#compacted));
    }
    putCompacted(this.#meta, to);
    this.#compacted = to;
  }

  /** Processes up to `budget` changes, or fewer if they are large (see `workOf`). Returns whether rows are left. */
  step(budget: number): boolean {
    if (!this.pending) return false;
    const began = performance.now();
    const slice: (readonly [ChangeId, RevisionRecord])[] = [];
    let work = 0;
    for (const change of this.#history.between(this.#swept, this.#compacted)) {
      slice.push(change);
      work += workOf(change[1]);
      if (work >= budget) break;
    }
    for (const [changeId, record] of slice) this.#sweep(changeId, record);
    const last = slice.at(-1);
    const finished = work < budget || last === undefined;
    this.#sweepFrom(finished ? { main: this.#compacted, sub: lastSub } : last[0]);
    this.#note(began, finished);
    return !finished;
  }

  #note(began: number, finished: boolean): void {
    const ended = performance.now();
    this.#began ??= began;
    this.#metrics.sliceMs.observe(ended - began);
    if (!finished) return;
    this.#metrics.totalMs.observe(ended - this.#began);
    this.#metrics.lastSeconds = Math.floor(Date.now() / 1000);
    this.#began = undefined;
  }

  #sweepFrom(changeId: ChangeId): void {
    this.#swept = changeId;
    this.#meta.put(sweptKey, changeIdKey(changeId));
  }

  #sweep(changeId: ChangeId, record: RevisionRecord): void {
    // A key that was created again follows a tombstone, which is removed when the walk reaches it.
    const isMadeAnew = !record.tombstone && record.create === changeId.main;
    const hadOneBefore = this.#history.removeBefore(record);
    if (hadOneBefore && !isMadeAnew && changeId.main !== this.#again) this.#metrics.removed += 1;
    if (!record.tombstone) return;
    const row = this.#keys.get(record.key);
    if (row !== undefined && sameChangeId(decodeKeyHead(row).mod, changeId)) this.#keys.removeDead(record.key, row);
    if (changeId.main === this.#compacted) return;
    this.#history.remove(changeId, { depth: record.depth, root: record.root ?? changeId });
    this.#metrics.removed += 1;
  }
}

/** Marks an imported history as compacted. The walk will start with the changes of revision `swept`. */
export function markCompacted(meta: Table, compacted: Revision, swept: Revision): void {
  putCompacted(meta, compacted);
  meta.put(sweptKey, changeIdKey(beforeAll(swept)));
}

/** The id just before the first change of a revision. */
const beforeAll = (of: Revision): ChangeId => ({ main: revision(Math.max(0, of - 1)), sub: lastSub });

function putCompacted(meta: Table, to: Revision): void {
  const value = Buffer.alloc(8);
  writeUint64(value, to, 0);
  meta.put(compactedKey, value);
}

/** The store's current revision. Its record is missing from the history only if it was a deletion and is compacted. */
export const latestRevision = (history: History, compaction: Compaction): Revision =>
  revision(Math.max(1, history.latest(), compaction.revision));
