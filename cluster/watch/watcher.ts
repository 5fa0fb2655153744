import { keyToLatin1 } from '../bytes.ts';
import type { Revision } from '../numbers.ts';
import type { Change, KeyRange } from '../operations/kv.ts';
import { unboundedEnd } from './interval-index.ts';

export interface WatchOptions {
  readonly range: KeyRange;
  /** The first revision to report; 0 for changes from now on. */
  readonly from: Revision;
  /** 0n: the stream chooses an id. */
  readonly id: bigint;
  readonly puts: boolean;
  readonly deletions: boolean;
  /** Whether events include the key's previous value (prev_kv). */
  readonly previous: boolean;
  /** Whether large responses may be split into several messages. */
  readonly fragments: boolean;
  /** Whether to report the current revision when there are no events. */
  readonly progress: boolean;
  /** The authenticated user, if any. The watch ends when the user may no longer read the range. */
  readonly user: string | undefined;
  /** Set if the user signed in with a password. The watch also ends when the password changes. */
  readonly passwordHash?: string | undefined;
}

/** A change and its revision, shared by all watchers that receive it. */
export interface Event {
  readonly revision: Revision;
  readonly change: Change;
}

export interface WatchEventSink {
  readonly hasRoom: boolean;
  /** Returns false when the queue is full; the events must then be offered again later. */
  offer(watcher: Watcher, events: readonly Event[], revision: Revision): boolean;
  /** Ends a watcher whose missing changes were compacted. */
  compacted(watcher: Watcher, compacted: Revision): void;
  /** Ends a watcher whose user may no longer read its range. */
  denied(watcher: Watcher): void;
}

const none: readonly Event[] = [];

/** One watch of a stream. There may be many thousands, so it stores as little as possible. */
export class Watcher {
  readonly id: bigint;
  readonly stream: WatchEventSink;
  /** The key, or the start of the range, as a string. */
  readonly from: string;
  /** The end of the range (exclusive); undefined for a single key. */
  readonly to: string | undefined;
  readonly user: string | undefined;
  readonly passwordHash: string | undefined;
  readonly previous: boolean;
  readonly fragments: boolean;
  readonly progress: boolean;
  readonly #puts: boolean;
  readonly #deletions: boolean;
  /**
   * The first revision that the watcher has not received yet. It is kept up to date while the watcher is unsynced. For
   * a synced watcher, it matters only if it is a future revision.
   */
  next: Revision;
  state: 'synced' | 'lagging' | 'gone' = 'lagging';
  /** Whether nothing was sent since the last progress notification was due. */
  quiet = true;
  #collected: Event[] | undefined;

  constructor(stream: WatchEventSink, watch: WatchOptions, id: bigint, next: Revision) {
    const { key, end } = watch.range;
    this.id = id;
    this.stream = stream;
    this.from = keyToLatin1(key);
    this.to =
      end === undefined || end.length === 0
        ? undefined
        : end.length === 1 && end[0] === 0
          ? unboundedEnd
          : keyToLatin1(end);
    this.user = watch.user;
    this.passwordHash = watch.passwordHash;
    this.previous = watch.previous;
    this.fragments = watch.fragments;
    this.progress = watch.progress;
    this.#puts = watch.puts;
    this.#deletions = watch.deletions;
    this.next = next;
  }

  get range(): KeyRange {
    const key = Buffer.from(this.from, 'latin1');
    if (this.to === undefined) return { key };
    return { key, end: this.to === unboundedEnd ? Buffer.of(0) : Buffer.from(this.to, 'latin1') };
  }

  /** Whether the watcher must receive this change of its keys. */
  wants(event: Event): boolean {
    return event.revision >= this.next && (event.change.tombstone ? this.#deletions : this.#puts);
  }

  /** Whether the watcher has received everything up to the latest revision and does not start later. */
  isSyncedTo(revision: Revision): boolean {
    return this.state === 'synced' && this.next <= revision + 1;
  }

  /** Adds an event to the next response. Returns whether it is the first one. */
  collect(event: Event): boolean {
    if (this.#collected !== undefined) {
      this.#collected.push(event);
      return false;
    }
    this.#collected = [event];
    return true;
  }

  take(): readonly Event[] {
    const events = this.#collected ?? none;
    this.#collected = undefined;
    return events;
  }
}
