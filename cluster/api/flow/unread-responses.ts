import type { Logger } from '../../logger.js';

/** A call waiting for its turn to read the state. */
interface WaitingCall {
  readonly resume: () => void;
  readonly isOver: () => boolean;
  /**
   * Whether the call has already read something. Such calls come first, so that a connection's responses are completed
   * one by one.
   */
  readonly hasBegun: boolean;
}

export class UnreadResponses {
  readonly remote: string;
  readonly waiting: WaitingCall[] = [];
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

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the connection must read responses before more is read from the store for it. */
  get isFull(): boolean {
    if (this.#isClosed) return false;
    return this.#answerBytes >= this.#all.limits.connectionBytes || this.#all.exceededBy(this.#bytes);
  }

  /** Whether the connection is far above its limit, so that responses to calls that are already running are refused. */
  get isOverfull(): boolean {
    return this.#answerBytes >= 4 * this.#all.limits.connectionBytes || (this.#bytes > 0 && this.isFull);
  }

  /** `as`: whether the bytes belong to a streamed or a unary response. */
  hold(bytes: number, as: 'answer' | 'stream'): void {
    if (this.#isClosed) return;
    if (this.#bytes === 0) this.stalledRounds = 0;
    this.#bytes += bytes;
    if (as === 'answer') this.#answerBytes += bytes;
    this.#all.change(this, bytes);
  }

  release(bytes: number, as: 'answer' | 'stream'): void {
    if (this.#isClosed) return;
    this.stalledRounds = 0;
    this.#bytes -= bytes;
    if (as === 'answer') this.#answerBytes -= bytes;
    this.#all.change(this, -bytes);
    this.notifySpace();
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

  /** The connection was closed, which frees its unread responses. Its waiting calls resume and end. */
  close(): void {
    if (this.#isClosed) return;
    const bytes = this.#bytes;
    this.#bytes = 0;
    this.#isClosed = true;
    if (bytes > 0) this.#all.change(this, -bytes);
    this.notifySpace();
  }
}

/** Smaller responses are not counted, because that would slow down every call. `maxCallsPerConnection` limits them. */
export const minTrackedResponseBytes = 4 * 1024;

export interface UnreadResponseLimits {
  /** Per connection; above it, its calls wait until it has read responses. */
  readonly connectionBytes: number;
  /**
   * For all connections together; above it, those that use at least an equal share must wait, and those that do not
   * read are closed.
   */
  readonly allBytes: number;
  /** How long a connection may read nothing while the total is exceeded. */
  readonly stallMs: number;
}

/**
 * Number of checks per `stallMs`. Counting checks instead of time avoids closing connections when this member's own
 * event loop was blocked.
 */
const rounds = 4;

/** Assumed size for a connection without unread responses when shares are compared: about one large response. */
const firstAnswerBytes = 1024 ** 2;

/** Large responses that clients have not read yet, on all connections together. */
export class UnreadResponseBudget {
  readonly limits: UnreadResponseLimits;
  readonly #logger: Logger;
  readonly #holders = new Set<UnreadResponses>();
  readonly #waiting = new Set<UnreadResponses>();
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(limits: UnreadResponseLimits, logger: Logger) {
    this.limits = limits;
    this.#logger = logger;
  }

  /**
   * Creates the entry of one connection.
   * @param end closes the connection
   */
  forConnection(remote: string, end: () => void): UnreadResponses {
    return new UnreadResponses(this, remote, end);
  }

  /**
   * Compares with an equal share of the limit. Using a share of the current total would let every connection grow as
   * large as the largest one.
   */
  exceededBy(bytes: number): boolean {
    return this.#isExceeded && (bytes + firstAnswerBytes) * this.#holders.size >= this.limits.allBytes;
  }

  change(client: UnreadResponses, bytes: number): void {
    const wasExceeded = this.#isExceeded;
    this.#bytes += bytes;
    if (client.bytes > 0) this.#holders.add(client);
    else this.#holders.delete(client);
    if (this.#isExceeded) this.#timer ??= setInterval(() => this.#endStalled(), this.limits.stallMs / rounds).unref();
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
    const stalled = [...this.#holders].filter(({ stalledRounds }) => stalledRounds > rounds);
    for (const client of stalled.sort((a, b) => b.stalledRounds - a.stalledRounds)) {
      if (!this.#isExceeded) return;
      const fields = { 'remote-addr': client.remote, 'unread-bytes': client.bytes };
      this.#logger.warn('closed a connection that does not read its answers', fields);
      client.end();
    }
    for (const client of this.#waiting) client.notifySpace();
  }
}
