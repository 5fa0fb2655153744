import { keyToLatin1 } from '../bytes.js';
import { type Revision, revision } from '../numbers.js';
import type { Change } from '../operations/kv.js';
import type { Event, Watcher } from './watcher.js';
import { WatcherIndex } from './watcher-index.js';

export interface History {
  readonly revision: Revision;
  /** Older revisions are removed. */
  readonly compactedRevision: Revision;
  /** Changes from a revision on, in order. The store must not change during the iteration. */
  changes(from: Revision): Iterable<Event>;
}

export interface CatchUpBatchLimits {
  readonly changesMax: number;
  readonly bytesMax: number;
}

interface CatchUpOptions {
  readonly slice: CatchUpBatchLimits;
  readonly history: History;
  /** Calls back in a later event loop turn. */
  readonly immediate: (callback: () => void) => void;
  /** Called for each watcher that has received all changes. */
  readonly onSynced: (watcher: Watcher) => void;
}

/** A watcher is near the end if about this many slices bring it there. */
const nearSlices = 10;

/**
 * Unsynced watchers: they started in the past, or their client did not read for a while. They get their events from the history,
 * in slices between which other work runs. Watchers at the same position share a slice:
 *
 *     history      1 ──────────── 40 ──────────────── 90
 *     watchers     A from 1       B from 35        C from 88
 *     slices       [1..20] A   [88..90] C   [21..40] A B   [41..60] A B   …
 *
 * Every other slice is for the watchers near the end, so that a client that reconnects need not wait for one that reads all.
 */
export class UnsyncedWatchers {
  readonly #options: CatchUpOptions;
  readonly #index = new WatcherIndex();
  #due = false;
  #nearFirst = true;

  constructor(options: CatchUpOptions) {
    this.#options = options;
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
    this.#options.immediate(() => {
      this.#due = false;
      this.#slice();
    });
  }

  #slice(): void {
    this.#endCompacted();
    const readers = [...this.#index].filter(({ stream }) => stream.hasRoom);
    if (readers.length === 0) return;
    const start = this.#startOf(readers);
    const sharing = new Set(readers.filter(({ next }) => next >= start));
    const end = this.#collect(start, sharing);
    for (const watcher of sharing) if (watcher.next <= end) this.#deliver(watcher, end);
    this.wake();
  }

  #endCompacted(): void {
    const { compactedRevision } = this.#options.history;
    for (const watcher of this.#index) {
      if (watcher.next < compactedRevision) watcher.stream.compacted(watcher, compactedRevision);
    }
  }

  #startOf(readers: readonly Watcher[]): Revision {
    const { history, slice } = this.#options;
    const near = readers.filter(({ next }) => next > history.revision - nearSlices * slice.changesMax);
    this.#nearFirst = !this.#nearFirst;
    const group = this.#nearFirst || near.length === 0 ? readers : near;
    return revision(group.reduce((first, { next }) => Math.min(first, next), history.revision as number));
  }

  /** Reads one slice and distributes its events. Returns the last revision in it. */
  #collect(start: Revision, sharing: ReadonlySet<Watcher>): Revision {
    const { history, slice } = this.#options;
    let [changes, bytes, end] = [0, 0, start];
    for (const event of history.changes(start)) {
      if (event.revision > end && (changes >= slice.changesMax || bytes >= slice.bytesMax)) return end;
      end = event.revision;
      changes += 1;
      bytes += sizeOf(event.change);
      this.#index.visit(keyToLatin1(event.change.key), (watcher) => {
        if (sharing.has(watcher) && watcher.wants(event)) watcher.collect(event);
      });
    }
    return history.revision;
  }

  #deliver(watcher: Watcher, end: Revision): void {
    const events = watcher.take();
    const [first] = events;
    if (first !== undefined && !watcher.stream.offer(watcher, events, end)) {
      watcher.next = first.revision;
      return;
    }
    watcher.next = revision(end + 1);
    if (end < this.#options.history.revision) return;
    this.#index.delete(watcher);
    this.#options.onSynced(watcher);
  }
}

const sizeOf = ({ key, value }: Change): number => key.length + value.length;
