import { strict as assert } from 'node:assert';
import { type Index, index, type Term, term } from '../numbers.ts';
import type { Entry, LogView, SnapshotMetadata } from './types.ts';

const nothing: readonly Entry[] = [];

/**
 * The log as raft sees it: the stored entries, then a tail that no Ready has taken yet.
 *
 *     stored   … 4 5 6 7
 *     tail         5 6        replaced after a conflict: 7 is gone, lastIndex() is 6
 *
 * While a snapshot is being installed, the stored entries are ignored: the log is the snapshot's mark and the tail.
 */
export class RaftLog {
  readonly #stored: LogView;
  readonly #durability: DurableIndexTracker;
  #tail: Entry[] = [];
  #installing: SnapshotMetadata | undefined;
  #snapshotTaken = true;

  constructor(stored: LogView) {
    this.#stored = stored;
    this.#durability = new DurableIndexTracker(stored.lastIndex());
  }

  get durableIndex(): Index {
    return this.#durability.index;
  }

  get hasTail(): boolean {
    return this.#tail.length > 0;
  }

  get hasSnapshot(): boolean {
    return this.#installing !== undefined && !this.#snapshotTaken;
  }

  /** The snapshot being installed: set by `install`, cleared by `installed`. */
  get installing(): SnapshotMetadata | undefined {
    return this.#installing;
  }

  mark(): SnapshotMetadata {
    return this.#installing ?? this.#stored.mark();
  }

  firstIndex(): Index {
    return this.#installing === undefined ? this.#stored.firstIndex() : index(this.#installing.index + 1);
  }

  lastIndex(): Index {
    return this.#tail.at(-1)?.index ?? this.#installing?.index ?? this.#stored.lastIndex();
  }

  lastTerm(): Term {
    return this.term(this.lastIndex()) ?? term(0);
  }

  /** Undefined for entries that are compacted or not there yet. */
  term(at: Index): Term | undefined {
    const first = this.#tail[0]?.index;
    if (first !== undefined && at >= first) return this.#tail[at - first]?.term;
    if (this.#installing !== undefined) return at === this.#installing.index ? this.#installing.term : undefined;
    return this.#stored.term(at);
  }

  /**
   * Returns the entries with from <= index < to, limited to `maxBytes`. A result that starts in the stored entries ends
   * before the tail. Returns undefined if `from` is compacted.
   */
  entries(from: Index, to: Index, maxBytes: number): readonly Entry[] | undefined {
    if (from >= to) return nothing;
    const first = this.#tail[0]?.index;
    if (first !== undefined && from >= first) return cut(this.#tail, from - first, to - first, maxBytes);
    if (this.#installing !== undefined) return undefined;
    return this.#stored.entries(from, first !== undefined && first < to ? first : to, maxBytes);
  }

  /** Raft §5.3: the log with the higher last term is more up to date; with equal terms, the longer one. */
  isUpToDate(lastIndex: Index, lastTerm: Term): boolean {
    const own = this.lastTerm();
    return lastTerm > own || (lastTerm === own && lastIndex >= this.lastIndex());
  }

  /**
   * Returns the index of the last entry at or before `from` whose term is at most `atTerm`. If another log has `atTerm`
   * at `from`, the two logs cannot agree after that index (thesis 5.3).
   */
  lastNotAfter(from: Index, atTerm: Term): Index {
    let at = from;
    for (let own = this.term(at); at > 0 && own !== undefined && own > atTerm; own = this.term(at)) at = index(at - 1);
    return at;
  }

  push(entry: Entry): void {
    assert(entry.index === this.lastIndex() + 1, `entry ${entry.index} does not follow ${this.lastIndex()}`);
    this.#tail.push(entry);
  }

  /** Replaces the log from the first of `entries` on. */
  replaceFrom(entries: readonly Entry[]): void {
    const from = entries[0]?.index;
    if (from === undefined) return;
    assert(from <= this.lastIndex() + 1, `entries from ${from} leave a gap after ${this.lastIndex()}`);
    this.#durability.overwritten(from);
    const kept = this.#tail[0] === undefined ? 0 : Math.max(0, from - this.#tail[0].index);
    this.#tail = kept === 0 ? entries.slice() : [...this.#tail.slice(0, kept), ...entries];
  }

  /** Hands the tail over for storing; from now on it counts as stored. */
  takeTail(): readonly Entry[] {
    const first = this.#tail[0];
    const last = this.#tail.at(-1);
    if (first === undefined || last === undefined) return nothing;
    const taken = this.#tail;
    this.#tail = [];
    this.#durability.taken(first.index, last.index, last.term);
    return taken;
  }

  durable(last: Index, lastTerm: Term): void {
    if (this.#installing !== undefined) return;
    this.#durability.finished(last, lastTerm);
    const tailFirst = this.#tail[0]?.index;
    if (tailFirst !== undefined) this.#durability.overwritten(tailFirst);
  }

  install(mark: SnapshotMetadata): void {
    this.#tail = [];
    this.#installing = mark;
    this.#snapshotTaken = false;
    this.#durability.restart(index(0));
  }

  takeSnapshot(): SnapshotMetadata | undefined {
    if (this.#snapshotTaken) return undefined;
    this.#snapshotTaken = true;
    return this.#installing;
  }

  installed(mark: SnapshotMetadata): void {
    assert(
      this.#stored.lastIndex() >= mark.index,
      `the stored log ends before the installed snapshot at ${mark.index}`,
    );
    this.#installing = undefined;
    this.#durability.restart(mark.index);
  }
}

function cut(entries: Entry[], from: number, to: number, maxBytes: number): readonly Entry[] {
  let bytes = 0;
  let end = from;
  while (end < to && end < entries.length) {
    bytes += entries[end]?.data.length ?? 0;
    if (bytes > maxBytes && end > from) break;
    end += 1;
  }
  // A whole tail is returned without a copy: `takeTail` replaces the array and never modifies it afterwards.
  return from === 0 && end === entries.length ? entries : entries.slice(from, end);
}

interface Write {
  readonly first: Index;
  readonly last: Index;
  readonly term: Term;
}

/**
 * Tracks up to which index the log is durable while several writes are in flight. Writes finish in the order they were
 * taken.
 *
 * Example:
 *
 *     writes taken   3..5 of term 2      4..4 of term 3 (overwrites)
 *     first finishes     → durable up to 3: 4 and 5 are about to be overwritten
 *     second finishes                        → durable up to 4
 */
export class DurableIndexTracker {
  #index: Index;
  #writes: Write[] = [];

  constructor(last: Index) {
    this.#index = last;
  }

  get index(): Index {
    return this.#index;
  }

  taken(first: Index, last: Index, term: Term): void {
    this.overwritten(first);
    this.#writes.push({ first, last, term });
  }

  overwritten(from: Index): void {
    this.#index = lower(this.#index, from);
  }

  /** Marks the write that ended at `last`, and all earlier ones, as finished. Ignores unknown writes. */
  finished(last: Index, term: Term): void {
    const at = this.#writes.findIndex((write) => write.last === last && write.term === term);
    if (at < 0) return;
    this.#writes.splice(0, at + 1);
    let reached = last;
    for (const write of this.#writes) reached = lower(reached, write.first);
    if (reached > this.#index) this.#index = reached;
  }

  /** Continues after an installed snapshot. Writes in flight belong to the replaced log. */
  restart(after: Index): void {
    this.#writes = [];
    this.#index = after;
  }
}

const lower = (reached: Index, overwrittenFrom: Index): Index =>
  reached < overwrittenFrom ? reached : index(overwrittenFrom - 1);
