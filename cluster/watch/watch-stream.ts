import type { Revision } from '../numbers.ts';
import type { KeyRange } from '../operations/kv.ts';
import { type Event, type WatchEventSink, Watcher, type WatchOptions } from './watcher.ts';

export type WatchRejectionReason = 'duplicate-id' | 'empty-range';

/**
 * Messages for the client, in order. `revision`: the store's revision up to which the watcher has received all changes.
 */
export type WatchMessage =
  | { readonly kind: 'created'; readonly id: bigint; readonly revision: Revision }
  | { readonly kind: 'refused'; readonly reason: string; readonly revision: Revision }
  | { readonly kind: 'cancelled'; readonly id: bigint; readonly revision: Revision }
  | { readonly kind: 'denied'; readonly id: bigint; readonly revision: Revision }
  | { readonly kind: 'compacted'; readonly id: bigint; readonly compacted: Revision }
  /** Without id: applies to all watchers of the stream. */
  | { readonly kind: 'progress'; readonly id: bigint | undefined; readonly revision: Revision }
  | {
      readonly kind: 'events';
      readonly watcher: Watcher;
      readonly events: readonly Event[];
      readonly revision: Revision;
    };

export interface WatchEventSource {
  readonly revision: Revision;
  add(watcher: Watcher): void;
  remove(watcher: Watcher): void;
  /** Sends the events collected so far. */
  flush(): void;
  /** Called when a stream can accept responses again. */
  resume(): void;
  closed(stream: WatchStream): void;
}

/** Limits for waiting responses. Both are soft: a queue with room accepts a response of any size. */
export interface WatchQueueLimits {
  readonly maxBytes: number;
  readonly maxItems: number;
}

/** Estimated size of a response without its events. */
const answerBytes = 100;

/** A request with this id lets the server assign one. Assigned ids also start at 0. */
const anyId = 0n;

interface Taker {
  /** Returns undefined when it can take the next response at once, otherwise a promise that resolves when it can. */
  take(answer: WatchMessage): Promise<unknown> | undefined;
  /** Called at the end of the stream, with `failure` if it failed. */
  end(failure: { readonly error: unknown } | undefined): void;
}

/** The watchers of one client stream, and the bounded queue of responses for the client. */
export class WatchStream implements WatchEventSink, AsyncIterableIterator<WatchMessage> {
  readonly #feed: WatchEventSource;
  readonly #watchers = new Map<bigint, Watcher>();
  readonly #limits: WatchQueueLimits;
  readonly #waiting: { readonly answer: WatchMessage; readonly bytes: number }[] = [];
  /**
   * Number of queued messages already sent. They are removed in bulk, because `shift` copies a long array each time.
   */
  #sent = 0;
  #waitingBytes = 0;
  #nextId = 0n;
  #taker: Taker | undefined;
  #failure: { readonly error: unknown } | undefined;
  #closed = false;
  #onRoom: (() => void)[] = [];

  constructor(feed: WatchEventSource, limits: WatchQueueLimits) {
    this.#feed = feed;
    this.#limits = limits;
  }

  get watchers(): Iterable<Watcher> {
    return this.#watchers.values();
  }

  get hasRoom(): boolean {
    return this.#waitingBytes < this.#limits.maxBytes && this.#waitingCount < this.#limits.maxItems;
  }

  get #waitingCount(): number {
    return this.#waiting.length - this.#sent;
  }

  get #isHalfEmpty(): boolean {
    return 2 * this.#waitingBytes <= this.#limits.maxBytes && 2 * this.#waitingCount <= this.#limits.maxItems;
  }

  /** Number of events in the queue; computed on each call. */
  get pendingEvents(): number {
    return this.#waiting
      .slice(this.#sent)
      .reduce((sum, { answer }) => sum + (answer.kind === 'events' ? answer.events.length : 0), 0);
  }

  /** Creates a watch. The client gets `created` before anything else about it. */
  watch(watch: WatchOptions): WatchRejectionReason | undefined {
    if (isEmpty(watch.range)) return 'empty-range';
    if (watch.id !== anyId && this.#watchers.has(watch.id)) return 'duplicate-id';
    const watcher = new Watcher(this, watch, this.#idFor(watch), watch.from);
    this.#watchers.set(watcher.id, watcher);
    this.#push({ kind: 'created', id: watcher.id, revision: this.#feed.revision });
    this.#feed.add(watcher);
    return undefined;
  }

  /** Reports that a watch was not created. */
  refuse(reason: string): void {
    this.#push({ kind: 'refused', reason, revision: this.#feed.revision });
  }

  /** Cancels a watch for the client. Ignores unknown ids. */
  cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher !== undefined) this.#end(watcher, { kind: 'cancelled', id, revision: this.#feed.revision });
  }

  /** Reports the current revision if all watchers have received all changes up to it. */
  requestProgress(): void {
    this.#feed.flush();
    const { revision } = this.#feed;
    if (this.#watchers.size === 0) return;
    for (const watcher of this.#watchers.values()) if (!watcher.isSyncedTo(revision)) return;
    this.#push({ kind: 'progress', id: undefined, revision });
  }

  /**
   * Call periodically: reports the current revision to watchers that requested progress notifications and got no events
   * since the last call.
   */
  noticeProgress(): void {
    this.#feed.flush();
    const { revision } = this.#feed;
    for (const watcher of this.#watchers.values()) {
      if (watcher.progress && watcher.quiet && watcher.isSyncedTo(revision)) {
        this.#push({ kind: 'progress', id: watcher.id, revision });
      }
      watcher.quiet = true;
    }
  }

  offer(watcher: Watcher, events: readonly Event[], revision: Revision): boolean {
    if (!this.hasRoom) return false;
    watcher.quiet = false;
    this.#push({ kind: 'events', watcher, events, revision });
    return true;
  }

  compacted(watcher: Watcher, compacted: Revision): void {
    this.#end(watcher, { kind: 'compacted', id: watcher.id, compacted });
  }

  denied(watcher: Watcher): void {
    this.#end(watcher, { kind: 'denied', id: watcher.id, revision: this.#feed.revision });
  }

  /** Resolves when the queue has room again, or when the stream has ended. */
  async room(): Promise<void> {
    if (!this.#closed && !this.hasRoom) await new Promise<void>((resolve) => this.#onRoom.push(resolve));
  }

  /**
   * Passes each response to `take` as soon as there is one and `take` is ready. Resolves at the end of the stream.
   * @param take - returns undefined when it is ready for the next response, otherwise a promise that resolves when it
   * is
   * @throws the error passed to `fail`, and what `take` rejects with
   */
  async deliver(take: (answer: WatchMessage) => Promise<unknown> | undefined): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#read({ take, end: (failure) => (failure === undefined ? resolve() : reject(failure.error)) });
    });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** The next response; only one call at a time. Rejects with the error passed to `fail`. */
  next(): Promise<IteratorResult<WatchMessage, undefined>> {
    return new Promise((resolve, reject) => {
      this.#read({
        take: (value) => {
          this.#taker = undefined;
          resolve({ value, done: false });
          return undefined;
        },
        end: (failure) => (failure === undefined ? resolve({ value: undefined, done: true }) : reject(failure.error)),
      });
    });
  }

  fail(error: unknown): void {
    this.#failure ??= { error };
    this.close();
  }

  /** Ends the stream and all of its watchers without a message. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const watcher of this.#watchers.values()) this.#feed.remove(watcher);
    this.#watchers.clear();
    this.#feed.closed(this);
    this.#releaseRoom();
    this.#endReading();
  }

  #end(watcher: Watcher, last: WatchMessage): void {
    this.#watchers.delete(watcher.id);
    this.#feed.remove(watcher);
    this.#push(last);
  }

  #push(answer: WatchMessage): void {
    if (this.#closed) return;
    if (this.#taker !== undefined) {
      this.#give(this.#taker, answer);
      return;
    }
    const bytes = bytesOf(answer, this.#waiting.at(-1)?.answer);
    this.#waiting.push({ answer, bytes });
    this.#waitingBytes += bytes;
  }

  #read(taker: Taker): void {
    this.#taker = taker;
    while (this.#taker !== undefined && !this.#closed) {
      const wasHalfEmpty = this.#isHalfEmpty;
      const next = this.#waiting[this.#sent];
      if (next === undefined) return;
      this.#sent += 1;
      if (64 * this.#sent >= this.#waiting.length) this.#sent -= this.#waiting.splice(0, this.#sent).length;
      this.#waitingBytes -= next.bytes;
      this.#give(this.#taker, next.answer);
      if (!wasHalfEmpty && this.#isHalfEmpty) this.#releaseRoom();
    }
    if (this.#closed) this.#endReading();
  }

  /**
   * Passes a response to a waiting consumer. A consumer waits only while the queue is empty, so responses stay in
   * order.
   */
  #give(taker: Taker, answer: WatchMessage): void {
    const fail = (error: unknown): void => {
      this.#taker = undefined;
      taker.end({ error });
    };
    try {
      const room = taker.take(answer);
      if (room === undefined) return;
      this.#taker = undefined;
      room.then(() => this.#read(taker), fail);
    } catch (error) {
      // An error of one client must not reach the caller that changed the key.
      fail(error);
    }
  }

  #endReading(): void {
    const taker = this.#taker;
    this.#taker = undefined;
    taker?.end(this.#failure);
  }

  #releaseRoom(): void {
    for (const resolve of this.#onRoom.splice(0)) resolve();
    this.#feed.resume();
  }

  #idFor({ id }: WatchOptions): bigint {
    if (id !== anyId) return id;
    while (this.#watchers.has(this.#nextId)) this.#nextId += 1n;
    const picked = this.#nextId;
    this.#nextId += 1n;
    return picked;
  }
}

/** Events shared with the previous response take no additional memory. */
function bytesOf(answer: WatchMessage, before: WatchMessage | undefined): number {
  if (answer.kind !== 'events') return answerBytes;
  if (before?.kind === 'events' && before.events[0] === answer.events[0]) return answerBytes;
  return answer.events.reduce((sum, { change }) => sum + change.key.length + change.value.length, answerBytes);
}

const isEmpty = ({ key, end }: KeyRange): boolean =>
  end !== undefined && end.length > 0 && !(end.length === 1 && end[0] === 0) && Buffer.compare(key, end) >= 0;
