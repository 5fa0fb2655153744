import { ClusterError } from '../../errors.ts';
import { maxTurnMs, type TurnBudget, turnBudget } from '../../turn-budget.ts';
import type { CallContext } from '../context.ts';
import { type ReadQueue, UnreadResponses } from './unread-responses.ts';

/** After a read that takes at least this long, the next read of the same queue waits for the turn budget. */
const largeMs = 0.25;

/**
 * Schedules reads, so that hundreds of them at once do not block other work. Large reads wait for the turn budget;
 * small ones run at once, for up to `maxTurnMs` in a turn. Connections take turns, so a client with few requests does
 * not wait behind one with many, and a connection's new calls alternate with the pages of its started ranges.
 * Connections with too many unread responses must read them first.
 */
export class ReadScheduler {
  readonly #now: () => number;
  readonly #budget: TurnBudget;
  /**
   * Queues with waiting calls, by the duration of their last read. A connection with too many unread responses is in
   * neither set.
   */
  readonly #light = new Set<ReadQueue>();
  readonly #heavy = new Set<ReadQueue>();
  #spentMs = 0;
  #isScheduled = false;
  #awaitsBudget = false;

  /** @param now - a monotonic clock in milliseconds */
  constructor(now = (): number => performance.now(), budget: TurnBudget = turnBudget) {
    this.#now = now;
    this.#budget = budget;
  }

  /**
   * Returns undefined when the read may run at once, which is the usual case. Call `take` directly afterwards. Rejects
   * with the ClusterError `cancelled` if the client has disconnected.
   * @param hasBegun - whether this continues an earlier read; it then waits for its turn, but not for unread responses
   */
  wait(context: CallContext, hasBegun = false): Promise<void> | undefined {
    const queue = queueOf(context, hasBegun);
    const isFree = this.#spentMs < maxTurnMs && !queue.readsLarge && queue.waiting.length === 0;
    if (isFree && (hasBegun ? this.#heavy.size === 0 : !isFull(queue))) return undefined;
    return new Promise((resolve, reject) => {
      const isOver = (): boolean => {
        if (context.over) reject(new ClusterError('cancelled', 'the client disconnected before its turn'));
        return context.over;
      };
      queue.waiting.push({ resume: resolve, isOver });
      this.#enqueue(queue);
    });
  }

  /** Waits until the connection has read enough of its responses. */
  async waitForSpace(context: CallContext): Promise<void> {
    await this.wait(context);
    this.take(context, () => undefined);
  }

  take<Result>(context: CallContext, read: () => Result, hasBegun = false): Result {
    const queue = queueOf(context, hasBegun);
    const began = this.#now();
    try {
      return read();
    } finally {
      const tookMs = this.#now() - began;
      this.#spentMs += tookMs;
      queue.readsLarge = tookMs >= largeMs;
      if (!queue.readsLarge && this.#heavy.delete(queue)) this.#enqueue(queue);
      if (this.#spentMs >= maxTurnMs) this.#scheduleLight();
      else this.#releaseLight();
    }
  }

  /** Adds a queue with waiting calls to its set, or waits until its connection has read its responses. */
  #enqueue(queue: ReadQueue): void {
    if (queue.waiting.length === 0) return;
    if (queue instanceof UnreadResponses && queue.isFull) {
      queue.whenSpace(() => this.#enqueue(queue));
      return;
    }
    if (queue.readsLarge) {
      this.#heavy.add(queue);
      this.#scheduleHeavy();
    } else {
      this.#light.add(queue);
      this.#scheduleLight();
    }
  }

  #scheduleLight(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#spentMs = 0;
      this.#releaseLight();
    });
  }

  /** Resumes one waiting call. That call resumes the next when its read is done. */
  #releaseLight(): void {
    if (this.#light.size === 0) return;
    for (const queue of this.#light) {
      this.#light.delete(queue);
      if (queue.readsLarge) this.#enqueue(queue);
      else if (this.#resume(queue)) return;
    }
  }

  /** All large reads together count as one job in the turn budget, so that they can't displace other long work. */
  #scheduleHeavy(): void {
    if (this.#awaitsBudget || this.#heavy.size === 0) return;
    this.#awaitsBudget = true;
    this.#budget.schedule(() => {
      this.#awaitsBudget = false;
      for (const queue of this.#heavy) {
        this.#heavy.delete(queue);
        if (this.#resume(queue)) break;
      }
      this.#scheduleHeavy();
    });
  }

  #resume(queue: ReadQueue): boolean {
    // The connection may have become full while it was waiting.
    const call = isFull(queue) ? undefined : queue.waiting.shift();
    this.#enqueue(queue);
    if (call === undefined || call.isOver()) return false;
    call.resume();
    return true;
  }
}

const queueOf = ({ unread }: CallContext, hasBegun: boolean): ReadQueue => (hasBegun ? unread.pages : unread);

const isFull = (queue: ReadQueue): boolean => queue instanceof UnreadResponses && queue.isFull;
