import { keyToLatin1 } from '../bytes.ts';
import type { Clock } from '../clock.ts';
import { type Revision, revision } from '../numbers.ts';
import type { Change } from '../operations/kv.ts';
import { WriteDebt, workOf } from '../write-debt.ts';
import type { Event, Watcher } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

export interface History {
  readonly revision: Revision;
  /** Older revisions are removed. */
  readonly compactedRevision: Revision;
  /** Changes from a revision on, in order. The store must not change during the iteration. */
  changes(from: Revision): Iterable<Event>;
}

export interface CatchUpBatchLimits {
  readonly maxChanges: number;
  readonly maxBytes: number;
}

interface CatchUpOptions {
  readonly slice: CatchUpBatchLimits;
  readonly history: History;
  readonly clock: Pick<Clock, 'immediate' | 'paced'>;
  /** Called for each watcher that has received all changes. */
  readonly onSynced: (watcher: Watcher) => void;
}

/** A watcher is near the end of the history if it can catch up within about this many slices. */
const nearSlices = 10;

/**
 * Slices that pay off write debt (see `WriteDebt`) are larger, so they need fewer passes over the watchers and fewer
 * responses.
 */
const maxPaidSlice: CatchUpBatchLimits = { maxChanges: 10_000, maxBytes: 1 << 20 };

/**
 * Serving a put takes a member about as long as reading and sending 30 events. So a write pays for this much work in
 * addition to its changes, and a watcher that is behind gets at most about half of the time beside single puts.
 */
const workPerRequest = 7;

/** A part of the history that was read. */
interface Slice {
  /** The last revision in it. */
  readonly end: Revision;
  readonly work: number;
}

/**
 * Serves unsynced watchers, which started at a past revision or whose client did not read for a while. They get their
 * events from the history, in slices between which other work runs. Watchers at the same position share a slice:
 *
 *     history      1 ──────────── 40 ──────────────── 90
 *     watchers     A from 1       B from 35        C from 88
 *     slices       [1..20] A   [88..90] C   [21..40] A B   [41..60] A B   …
 *
 * Every other slice is for the watchers near the end, so that a client that reconnects need not wait for a client that
 * reads the whole history.
 */
export class UnsyncedWatchers {
  readonly #options: CatchUpOptions;
  readonly #index = new WatcherIndex();
  readonly #debt: WriteDebt;
  #due = false;
  #nearFirst = true;
  /** How many events the last slice produced for each unit of work; at least 1. */
  #fanOut = 1;

  constructor(options: CatchUpOptions) {
    this.#options = options;
    this.#debt = new WriteDebt(options.clock, (work) => this.#pay(work));
  }

  get size(): number {
    return this.#index.size;
  }

  add(watcher: Watcher): void {
    this.#index.add(watcher);
    this.wake();
  }

  delete(watcher: Watcher): void {
    this.#index.delete(watcher);
  }

  /** Call when a stream can accept responses again. */
  wake(): void {
    if (this.#due || this.#index.size === 0) return;
    this.#due = true;
    this.#options.clock.paced(() => {
      this.#due = false;
      this.#step();
    });
  }

  /**
   * Call with the work of each applied write, so that catching up keeps pace with writes (see `WriteDebt`). The charge
   * for the request is shared among the watchers that get each change, so that many of them do not starve the writers.
   */
  charge(work: number): void {
    if (this.#index.size > 0) this.#debt.charge(work + workPerRequest / this.#fanOut);
  }

  #step(): void {
    const readers = this.#readers();
    if (readers.length === 0) return;
    const near = this.#nearTheEnd(readers);
    this.#nearFirst = !this.#nearFirst;
    const group = this.#nearFirst || near.length === 0 ? readers : near;
    const work = this.#read(group, this.#options.slice);
    if (group.length === readers.length) this.#debt.credit(work);
    this.wake();
  }

  /**
   * Pays off write debt by reading history. Only the reads for the oldest watchers count as payment. Otherwise clients
   * that keep reconnecting could use up the whole payment.
   */
  #pay(work: number): number {
    const limits = (left: number): CatchUpBatchLimits => ({
      maxChanges: Math.min(left, maxPaidSlice.maxChanges),
      maxBytes: maxPaidSlice.maxBytes,
    });
    const near = this.#nearTheEnd(this.#readers());
    if (near.length > 0) this.#read(near, limits(work));
    let done = 0;
    while (done < work) {
      const readers = this.#readers();
      if (readers.length === 0) break;
      done += this.#read(readers, limits(work - done));
    }
    return done;
  }

  /** The watchers that can continue now. */
  #readers(): readonly Watcher[] {
    this.#endCompacted();
    return [...this.#index].filter(({ stream }) => stream.hasRoom);
  }

  #endCompacted(): void {
    const { compactedRevision } = this.#options.history;
    for (const watcher of this.#index) {
      if (watcher.next < compactedRevision) watcher.stream.compacted(watcher, compactedRevision);
    }
  }

  #nearTheEnd(readers: readonly Watcher[]): readonly Watcher[] {
    const { history, slice } = this.#options;
    return readers.filter(({ next }) => next > history.revision - nearSlices * slice.maxChanges);
  }

  /** Reads one slice from the position of the oldest reader, and sends its events. Returns the work done. */
  #read(readers: readonly Watcher[], limits: CatchUpBatchLimits): number {
    const latest: number = this.#options.history.revision;
    const start = revision(readers.reduce((first, { next }) => Math.min(first, next), latest));
    const { end, work } = this.#collect(start, new Set(readers), limits);
    let events = 0;
    for (const watcher of readers) if (watcher.next <= end) events += this.#deliver(watcher, end);
    this.#fanOut = Math.max(1, events / work);
    return work;
  }

  #collect(start: Revision, readers: ReadonlySet<Watcher>, { maxChanges, maxBytes }: CatchUpBatchLimits): Slice {
    const { history } = this.#options;
    let work = 0;
    let bytes = 0;
    let end = start;
    for (const event of history.changes(start)) {
      if (event.revision > end && (work >= maxChanges || bytes >= maxBytes)) return { end, work };
      end = event.revision;
      work += workOf(event.change);
      bytes += sizeOf(event.change);
      this.#index.visit(keyToLatin1(event.change.key), (watcher) => {
        if (readers.has(watcher) && watcher.wants(event)) watcher.collect(event);
      });
    }
    // At least 1, so that a payment always ends.
    return { end: history.revision, work: Math.max(1, work) };
  }

  /** Returns the number of events that the watcher had collected. */
  #deliver(watcher: Watcher, end: Revision): number {
    const events = watcher.take();
    const [first] = events;
    const isRefused = first !== undefined && !watcher.stream.offer(watcher, events, end);
    watcher.next = isRefused ? first.revision : revision(end + 1);
    if (!isRefused && end >= this.#options.history.revision) {
      this.#index.delete(watcher);
      this.#options.onSynced(watcher);
    }
    return events.length;
  }
}

const sizeOf = ({ key, value }: Change): number => key.length + value.length;
