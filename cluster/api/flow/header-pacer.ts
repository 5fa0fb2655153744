import type { Http2Session } from 'node:http2';

/** Leaves room below nghttp2's 5,000 for the resets that follow trailers, and for window updates. */
const maxUnsentFrames = 2000;
/** How often to check a connection whose client does not read. */
const retryMs = 20;

/**
 * Paces the response headers and trailers of one connection. nghttp2 ends a session that receives data while more than
 * 5,000 frames other than DATA are unsent, and Node has no option for that limit. One commit can complete more calls.
 */
export class HeaderPacer {
  readonly #session: Pick<Http2Session, 'destroyed' | 'state'>;
  readonly #waiting: (() => void)[] = [];
  /** How many frames may be submitted before nghttp2's queue is measured again. */
  #credit = maxUnsentFrames;

  constructor(session: Pick<Http2Session, 'destroyed' | 'state'>) {
    this.#session = session;
  }

  /** Whether `submit` would delay a frame. */
  get isFull(): boolean {
    return this.#credit <= 0 || this.#waiting.length > 0;
  }

  /** Calls `send`, which submits at most one frame, now or after all earlier ones. Its stream may have closed by then. */
  submit(send: () => void): void {
    if (!this.isFull) {
      this.#credit -= 1;
      send();
    } else if (this.#waiting.push(send) === 1) {
      // Node submits trailers in an immediate, so those of this turn are in the queue by then.
      setImmediate(this.#resume);
    }
  }

  readonly #resume = (): void => {
    const room = maxUnsentFrames - (this.#session.destroyed ? 0 : (this.#session.state.outboundQueueSize ?? 0));
    if (room <= 0) {
      setTimeout(this.#resume, retryMs);
      return;
    }
    // The batch stays in the list while it runs, so that frames submitted meanwhile keep their order.
    const batch = this.#waiting.slice(0, room);
    for (const send of batch) send();
    this.#waiting.splice(0, batch.length);
    this.#credit = room - batch.length;
    if (this.#waiting.length > 0) setImmediate(this.#resume);
  };
}
