import type { Logger } from '../../logger.ts';
import { Semaphore } from '../../operations/semaphore.ts';
import { RangeBudget } from './range-budget.ts';
import { closeStalled, stallRounds, type UnreadResponseLimits } from './stalls.ts';

/**
 * How many keys the proposed writes of one connection may return. The response to an applied write is always sent, so
 * its memory can only be limited before the proposal.
 */
export const maxPendingResultKeys = 256;

/** A call waiting for its turn to read the state. */
interface WaitingCall {
  readonly resume: () => void;
  readonly isOver: () => boolean;
}

/** Reads that take their turns in order. */
export interface ReadQueue {
  readonly waiting: WaitingCall[];
  /** Whether the last read took so long that the next has to wait for the turn budget. */
  readsLarge: boolean;
}

export class UnreadResponses implements ReadQueue {
  readonly remote: string;
  readonly waiting: WaitingCall[] = [];
  /** Reads that continue a started range. They have their own queue, so that new calls do not wait behind them. */
  readonly pages: ReadQueue = { waiting: [], readsLarge: false };
  readonly pendingResultKeys = new Semaphore(maxPendingResultKeys);
  readsLarge = false;
  /** Number of consecutive checks in which the client had read nothing. */
  stalledRounds = 0;
  readonly #all: UnreadResponseBudget;
  readonly #end: () => void;
  #bytes = 0;
  /** Bytes of unary responses only, so that a client that leaves some streams unread can still make other calls. */
  #answerBytes = 0;
  #isClosed = false;
  #onRoom: (() => void) | undefined;

  constructor(all: UnreadResponseBudget, remote: string, end: () => void) {
    this.#all = all;
    this.remote = remote;
    this.#end = end;
  }

  get ranges(): RangeBudget {
    return this.#all.ranges;
  }

  /**
   * Updates the size of a unary response. One response alone never fills the connection, so it does not hold up other
   * calls.
   */
  resizeAnswer(from: number, to: number): void {
    const maxBytes = this.#all.limits.connectionBytes / 2;
    const counted = Math.min(to, maxBytes) - Math.min(from, maxBytes);
    this.#change(to - from, counted);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the connection must read responses before more is read from the store for it. */
  get isFull(): boolean {
    if (this.#isClosed) return false;
    return this.#answerBytes >= this.#all.limits.connectionBytes || this.#all.exceededBy(this.#bytes);
  }

  /** @param as - whether the bytes belong to a unary response or to a stream */
  hold(bytes: number, as: 'answer' | 'stream'): void {
    this.#change(bytes, as === 'answer' ? bytes : 0);
  }

  release(bytes: number, as: 'answer' | 'stream'): void {
    this.hold(-bytes, as);
  }

  #change(bytes: number, answerBytes: number): void {
    if (this.#isClosed) return;
    if (this.#bytes === 0 || bytes < 0) this.stalledRounds = 0;
    this.#bytes += bytes;
    this.#answerBytes += answerBytes;
    this.#all.change(this, bytes);
    if (bytes < 0) this.notifySpace();
  }

  whenSpace(callback: () => void): void {
    this.#onRoom = callback;
    this.#all.await(this);
  }

  notifySpace(): void {
    const callback = this.#onRoom;
    if (callback === undefined || this.isFull) return;
    this.#onRoom = undefined;
    this.#all.forget(this);
    callback();
  }

  /** Closes the connection. */
  end(): void {
    this.#end();
    this.close();
  }

  /** Frees the unread responses of a connection that was closed. Its waiting calls resume and end. */
  close(): void {
    if (this.#isClosed) return;
    const bytes = this.#bytes;
    this.#bytes = 0;
    this.#isClosed = true;
    if (bytes > 0) this.#all.change(this, -bytes);
    this.notifySpace();
  }
}

/**
 * Smaller responses are not counted, because that would slow down every call. The limit on concurrent calls bounds
 * their memory.
 */
export const minTrackedResponseBytes = 4 * 1024;

/**
 * Room for about one large response. It is added to a connection's unread bytes when they are compared with its share.
 */
const firstAnswerBytes = 1024 ** 2;

/** Large responses that clients have not read yet, on all connections together. */
export class UnreadResponseBudget {
  readonly limits: UnreadResponseLimits;
  /** The separate budget for ranges of several pages, which this budget does not count. */
  readonly ranges: RangeBudget;
  readonly #logger: Logger;
  readonly #holders = new Set<UnreadResponses>();
  readonly #waiting = new Set<UnreadResponses>();
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(limits: UnreadResponseLimits, logger: Logger) {
    this.limits = limits;
    this.ranges = new RangeBudget(limits, logger);
    this.#logger = logger;
  }

  /**
   * Creates the entry of one connection.
   * @param end - closes the connection
   */
  forConnection(remote: string, end: () => void): UnreadResponses {
    return new UnreadResponses(this, remote, end);
  }

  /**
   * Whether the budget is exceeded, and a connection with this many unread bytes has used its equal share of the limit.
   * With a share of the current total instead, every connection could grow as large as the largest.
   */
  exceededBy(bytes: number): boolean {
    return this.#isExceeded && (bytes + firstAnswerBytes) * this.#holders.size >= this.limits.allBytes;
  }

  change(client: UnreadResponses, bytes: number): void {
    const wasExceeded = this.#isExceeded;
    this.#bytes += bytes;
    if (client.bytes > 0) this.#holders.add(client);
    else this.#holders.delete(client);
    if (this.#isExceeded)
      this.#timer ??= setInterval(() => this.#endStalled(), this.limits.stallMs / stallRounds).unref();
    else if (wasExceeded) this.#notifyWaiting();
  }

  await(client: UnreadResponses): void {
    this.#waiting.add(client);
  }

  forget(client: UnreadResponses): void {
    this.#waiting.delete(client);
  }

  get #isExceeded(): boolean {
    return this.#bytes > this.limits.allBytes;
  }

  #notifyWaiting(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    for (const client of this.#waiting) client.notifySpace();
  }

  /** Closes the connections that have read nothing for the longest time, as many as necessary. */
  #endStalled(): void {
    for (const client of this.#holders) client.stalledRounds += 1;
    const stalled = [...this.#holders].filter(({ stalledRounds }) => stalledRounds > stallRounds);
    for (const client of stalled.sort((a, b) => b.stalledRounds - a.stalledRounds)) {
      if (!this.#isExceeded) return;
      closeStalled(client, client.bytes, this.#logger);
    }
    for (const client of this.#waiting) client.notifySpace();
  }
}
