import { setMaxListeners } from 'node:events';

/** The abort reason of a Deadline that timed out. */
export class TimeoutError extends Error {}

/** An AbortSignal that fires after a time, or when `stop` fires. Call `clear` when it is no longer needed. */
export class Deadline {
  readonly #controller = new AbortController();
  readonly #stop: AbortSignal;
  readonly #timer: NodeJS.Timeout;
  readonly #stopped = (): void => this.#controller.abort(this.#stop.reason);

  // This avoids AbortSignal.any with AbortSignal.timeout, because Node may garbage-collect those signals before they
  // fire (nodejs/node#57736).
  constructor(stop: AbortSignal, ms: number) {
    this.#stop = stop;
    // Hundreds of operations may listen to one deadline; this is no leak.
    setMaxListeners(0, this.#controller.signal);
    this.#timer = setTimeout(() => this.#controller.abort(new TimeoutError('timed out')), ms);
    if (stop.aborted) this.#stopped();
    else stop.addEventListener('abort', this.#stopped);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  clear(): void {
    clearTimeout(this.#timer);
    this.#stop.removeEventListener('abort', this.#stopped);
  }
}

/** Runs `work` with a signal that fires after `ms`, or when `stop` fires. */
export async function withTimeout<Result>(
  ms: number,
  stop: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const deadline = new Deadline(stop, ms);
  try {
    return await work(deadline.signal);
  } finally {
    deadline.clear();
  }
}

/**
 * A timer that never fires early. Node's timers can, because they count whole milliseconds from the start of the
 * current event loop turn. That matters for deadlines: clientv3 repeats a request if it gets DeadlineExceeded before
 * its own clock has reached the deadline.
 */
export class DeadlineTimer {
  readonly #at: number;
  #timer: NodeJS.Timeout;

  constructor(ms: number, call: () => void) {
    this.#at = performance.now() + ms;
    const look = (): void => {
      const leftMs = this.#at - performance.now();
      if (leftMs > 0) this.#timer = setTimeout(look, leftMs);
      else call();
    };
    this.#timer = setTimeout(look, ms);
  }

  /** Can be true before the timer fires, if the process was blocked or suspended. */
  get hasPassed(): boolean {
    return performance.now() >= this.#at;
  }

  clear(): void {
    clearTimeout(this.#timer);
  }
}
