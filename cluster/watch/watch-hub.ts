import { keyToLatin1 } from '../bytes.ts';
import type { Clock } from '../clock.ts';
import { type Revision, revision } from '../numbers.ts';
import type { Change } from '../operations/kv.ts';
import { type WatchAuthorizer, WatcherRecheck } from './authorization.ts';
import { type CatchUpBatchLimits, type History, UnsyncedWatchers } from './catch-up.ts';
import { type WatchEventSource, type WatchQueueLimits, WatchStream } from './watch-stream.ts';
import type { Event, Watcher } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

export interface WatchHubOptions {
  readonly history: History;
  readonly grants: WatchAuthorizer;
  readonly clock: Pick<Clock, 'immediate' | 'paced'>;
  readonly limits?: WatchLimits;
}

interface WatchLimits {
  /** Limit for responses waiting for a slow client. Further events are read from the history later. */
  readonly unsent: WatchQueueLimits;
  /** How much history is read before other work runs. A revision is never split. */
  readonly slice: CatchUpBatchLimits;
}

const defaultLimits: WatchLimits = {
  unsent: { maxBytes: 1 << 20, maxItems: 16_384 },
  slice: { maxChanges: 100, maxBytes: 256 << 10 },
};

/**
 * Distributes changes to watchers. At the end of each event loop turn, a synced watcher gets that turn's changes in one
 * response. Unsynced watchers are handled by `UnsyncedWatchers`.
 *
 * ```text
 *   apply 7, 8, 9 ──note──▶ watchers of these keys collect ──end of the turn──▶ one response each, revision 9
 *                                                                no room ──▶ unsynced, from its first event on
 * ```
 */
export class WatchHub implements WatchEventSource {
  readonly #options: WatchHubOptions;
  readonly #synced = new WatcherIndex();
  readonly #unsynced: UnsyncedWatchers;
  readonly #recheck: WatcherRecheck;
  readonly #streams = new Set<WatchStream>();
  readonly #unsentLimits: WatchQueueLimits;
  #revision: Revision;
  #grantsVersion: number;
  /** Watchers that have collected events in this turn. */
  #touched: Watcher[] = [];

  constructor(options: WatchHubOptions) {
    this.#options = options;
    const { history, grants, clock, limits = defaultLimits } = options;
    this.#unsentLimits = limits.unsent;
    this.#grantsVersion = grants.version;
    this.#recheck = new WatcherRecheck(grants);
    this.#revision = history.revision;
    this.#unsynced = new UnsyncedWatchers({
      history,
      clock,
      slice: limits.slice,
      onSynced: (watcher) => this.#join(watcher),
    });
  }

  /** The revision of the latest change passed to watchers. */
  get revision(): Revision {
    return this.#revision;
  }

  /** Number of streams, of watchers, and of unsynced watchers. */
  get size(): { readonly streams: number; readonly watchers: number; readonly unsynced: number } {
    return {
      streams: this.#streams.size,
      watchers: this.#synced.size + this.#unsynced.size,
      unsynced: this.#unsynced.size,
    };
  }

  /** Number of events waiting for slow clients; computed on each call. */
  get pendingEvents(): number {
    return [...this.#streams].reduce((sum, { pendingEvents }) => sum + pendingEvents, 0);
  }

  open(): WatchStream {
    const stream = new WatchStream(this, this.#unsentLimits);
    this.#streams.add(stream);
    return stream;
  }

  /** Call for every change, in order, while it is applied. */
  note(at: Revision, change: Change): void {
    this.#revision = at;
    if (this.#synced.size === 0) return;
    const event: Event = { revision: at, change };
    this.#synced.visit(keyToLatin1(change.key), (watcher) => {
      if (!watcher.wants(event) || !watcher.collect(event)) return;
      if (this.#touched.length === 0) queueMicrotask(() => this.flush());
      this.#touched.push(watcher);
    });
  }

  /** Call with the work of each applied write, so that unsynced watchers keep pace with writes (see `WriteDebt`). */
  charge(work: number): void {
    this.#unsynced.charge(work);
  }

  flush(): void {
    if (this.#touched.length === 0) return;
    const touched = this.#touched;
    this.#touched = [];
    for (const watcher of touched) this.#tell(watcher, watcher.take());
  }

  /** Call after every entry, so that no watcher gets a change made after its user lost the permission. */
  checkGrants(): void {
    const { grants } = this.#options;
    if (grants.version === this.#grantsVersion) return;
    this.#grantsVersion = grants.version;
    this.flush();
    for (const watcher of this.#recheck.findDenied(this.#streams)) watcher.stream.denied(watcher);
  }

  /** Call after a snapshot has replaced the store. Changes in between are in the new history, or compacted. */
  reset(): void {
    this.flush();
    const from = revision(this.#revision + 1);
    for (const watcher of [...this.#synced]) {
      this.#synced.delete(watcher);
      if (watcher.next < from) watcher.next = from;
      this.#admit(watcher);
    }
    this.#revision = this.#options.history.revision;
    this.checkGrants();
  }

  add(watcher: Watcher): void {
    if (watcher.next === 0) watcher.next = revision(this.#revision + 1);
    this.#admit(watcher);
  }

  remove(watcher: Watcher): void {
    watcher.state = 'gone';
    this.#synced.delete(watcher);
    this.#unsynced.delete(watcher);
  }

  resume(): void {
    this.#unsynced.wake();
  }

  closed(stream: WatchStream): void {
    this.#streams.delete(stream);
  }

  #admit(watcher: Watcher): void {
    if (watcher.next > this.#options.history.revision) {
      this.#join(watcher);
    } else {
      watcher.state = 'lagging';
      this.#unsynced.add(watcher);
    }
  }

  #join(watcher: Watcher): void {
    watcher.state = 'synced';
    this.#synced.add(watcher);
  }

  #tell(watcher: Watcher, events: readonly Event[]): void {
    const [first] = events;
    if (first === undefined || watcher.state !== 'synced') return;
    if (watcher.stream.offer(watcher, events, this.#revision)) return;
    this.#synced.delete(watcher);
    watcher.next = first.revision;
    watcher.state = 'lagging';
    this.#unsynced.add(watcher);
  }
}
