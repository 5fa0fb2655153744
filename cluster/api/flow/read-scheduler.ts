import { ClusterError } from '../../errors.js';
import type { CallContext } from '../context.js';
import type { UnreadResponses } from './unread-responses.js';

/** How long small reads run before other work gets its turn. */
const turnMs = 10;
/** Longer reads count as large: one per event loop turn, followed by a pause. */
const largeMs = 0.5;
/** If more time passes between a large read and the end of that event loop turn, other work is active. */
const noticedMs = 0.05;
/** Pause for other work until the next large read. A put needs several event loop turns. */
const restMs = 1;

/**
 * Schedules reads, so that hundreds of them at once do not block other work. Large reads run one at a time, with pauses
 * while other work is active. Connections take turns, and each continues its started calls before new ones, so a client
 * with few requests does not wait behind one with many. Connections with too many unread responses must read them
 * first.
 */
export class ReadScheduler {
  readonly #now: () => number;
  /** Connections with waiting calls, by the size of their last read. Connections that are full are in neither set. */
  readonly #light = new Set<UnreadResponses>();
  readonly #heavy = new Set<UnreadResponses>();
  #spentMs = 0;
  #isScheduled = false;
  /** Whether the pause after a large read is in progress. */
  #isResting = false;
  #restingSince = 0;

  /** @param now a monotonic clock in milliseconds */
  constructor(now = (): number => performance.now()) {
    this.#now = now;
  }

  /**
   * Returns undefined when the read may run at once, which is the usual case. Call `take` directly afterwards.
   * Rejects with ClusterError cancelled when the client has disconnected.
   * @param hasBegun whether this continues an earlier read; it then waits for its turn, but not for unread responses
   */
  wait(context: CallContext, hasBegun = false): Promise<void> | undefined {
    const { unread } = context;
    if (this.#isFree(unread) && (hasBegun ? this.#heavy.size === 0 : mayBegin(unread))) return undefined;
    return new Promise((resolve, reject) => {
      const isOver = (): boolean => {
        if (context.over) reject(new ClusterError('cancelled', 'the client disconnected before its turn'));
        return context.over;
      };
      const call = { resume: resolve, isOver, hasBegun };
      if (hasBegun) unread.waiting.unshift(call);
      else unread.waiting.push(call);
      this.#enqueue(unread);
    });
  }

  /** Waits until the connection has read enough of its responses. */
  async waitForSpace(context: CallContext): Promise<void> {
    await this.wait(context);
    this.take(context, () => undefined);
  }

  take<Result>({ unread }: CallContext, read: () => Result): Result {
    const began = this.#now();
    try {
      return read();
    } finally {
      const ended = this.#now();
      const tookMs = ended - began;
      this.#spentMs += tookMs;
      unread.readsLarge = tookMs >= largeMs;
      if (unread.readsLarge) [this.#isResting, this.#restingSince] = [true, ended];
      if (this.#isResting || this.#spentMs >= turnMs) this.#schedule();
      else if (this.#light.size > 0 || this.#heavy.size > 0) this.#release();
    }
  }

  #isFree(unread: UnreadResponses): boolean {
    return this.#spentMs < turnMs && !(unread.readsLarge && this.#isResting);
  }

  /** Adds a connection with waiting calls to its set, or waits until it has read its responses. */
  #enqueue(unread: UnreadResponses): void {
    const [first] = unread.waiting;
    if (first === undefined) return;
    if (unread.isFull && !first.hasBegun) {
      unread.whenSpace(() => this.#enqueue(unread));
      return;
    }
    (unread.readsLarge ? this.#heavy : this.#light).add(unread);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(this.#next);
  }

  readonly #next = (): void => {
    this.#isScheduled = false;
    this.#spentMs = 0;
    if (this.#isResting && this.#now() - this.#restingSince < noticedMs) this.#isResting = false;
    else if (this.#isResting && this.#restingSince > 0) {
      this.#restingSince = 0;
      setTimeout(this.#rested, restMs);
    }
    this.#release();
  };

  readonly #rested = (): void => {
    this.#isResting = false;
    this.#release();
  };

  /**
   * Resumes a single call, which resumes the next one after its read. Starts with large reads, because only one runs
   * per turn.
   */
  #release(): void {
    while (this.#spentMs < turnMs) {
      const from = !this.#isResting && this.#heavy.size > 0 ? this.#heavy : this.#light;
      const [unread] = from;
      if (unread === undefined) return;
      from.delete(unread);
      if (this.#resume(unread)) return;
    }
  }

  #resume(unread: UnreadResponses): boolean {
    // The connection's state may have changed while it was waiting.
    const mayGoOn = this.#isFree(unread) && (!unread.isFull || unread.waiting[0]?.hasBegun === true);
    const call = mayGoOn ? unread.waiting.shift() : undefined;
    this.#enqueue(unread);
    if (call === undefined || call.isOver()) return false;
    call.resume();
    return true;
  }
}

const mayBegin = (unread: UnreadResponses): boolean => unread.waiting.length === 0 && !unread.isFull;
