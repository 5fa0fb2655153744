import { once } from 'node:events';
import { minTrackedResponseBytes, type UnreadResponses } from './unread-responses.ts';

const maxWindowBytes = 16 * 1024 ** 2;
/**
 * A client that drains the buffer within this time gets a larger window. It is less than half of the time after which a
 * client counts as stalled.
 */
const promptMs = 2000;

/**
 * Backpressure for a stream of responses. Node's buffer is full after one large response, and drains about once per
 * turn of the event loop, in which a busy member can apply megabytes. So a stream may write beyond the buffer: twice as
 * much as its client has just read promptly. A client that does not read gets nothing extra.
 */
export class SendWindow {
  readonly #transport: NodeJS.EventEmitter;
  readonly #unread: UnreadResponses;
  readonly #signal: AbortSignal;
  readonly #now: () => number;
  #windowBytes = 0;
  /** Bytes written since the buffer became full. */
  #unsentBytes = 0;
  #drained: Promise<void> | undefined;

  /** @param signal - aborts when the client has disconnected */
  constructor(
    transport: NodeJS.EventEmitter,
    unread: UnreadResponses,
    signal: AbortSignal,
    now = (): number => performance.now(),
  ) {
    this.#transport = transport;
    this.#unread = unread;
    this.#signal = signal;
    this.#now = now;
    // A transport that has closed emits no `drain` event.
    transport.once('close', () => this.#setUnsent(0));
  }

  /**
   * Call after a write to a full buffer. Returns undefined when the next response can follow at once, otherwise a
   * promise that resolves when it can, and rejects when the client has disconnected.
   */
  add(bytes: number): Promise<void> | undefined {
    this.#setUnsent(this.#unsentBytes + bytes);
    if (this.#drained === undefined) {
      this.#drained = this.#drain();
      // The caller may not await the promise, so prevent an unhandled rejection.
      this.#drained.catch(() => {});
    }
    return this.#unsentBytes < this.#windowBytes && !this.#unread.isFull ? undefined : this.#drained;
  }

  async #drain(): Promise<void> {
    const began = this.#now();
    try {
      await once(this.#transport, 'drain', { signal: this.#signal });
      const wasPrompt = this.#now() - began < promptMs;
      this.#windowBytes = wasPrompt ? Math.min(2 * this.#unsentBytes, maxWindowBytes) : 0;
    } finally {
      this.#drained = undefined;
      this.#setUnsent(0);
    }
  }

  #setUnsent(bytes: number): void {
    const change = tracked(bytes) - tracked(this.#unsentBytes);
    this.#unsentBytes = bytes;
    if (change !== 0) this.#unread.hold(change, 'stream');
  }
}

const tracked = (bytes: number): number => (bytes < minTrackedResponseBytes ? 0 : bytes);
