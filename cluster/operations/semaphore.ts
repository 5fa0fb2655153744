import { ClusterError } from '../errors.ts';

/**
 * A caller that can be cancelled. Its signal is read only if it has to wait, because calls create signals on demand.
 */
export interface Cancellable {
  readonly signal?: AbortSignal | undefined;
}

/**
 * Limits concurrent operations by weight, first come, first served. Its owner limits the number of waiting operations.
 */
export class Semaphore {
  /** The weight of each waiting operation, by the function that starts it. */
  readonly #waiting = new Map<() => void, number>();
  #available: number;

  constructor(capacity: number) {
    this.#available = capacity;
  }

  /**
   * @param weight - at most the capacity
   * @throws {@link ClusterError} `cancelled` if the signal aborts while the operation is waiting
   */
  async run<Result>(weight: number, caller: Cancellable, operation: () => Promise<Result>): Promise<Result> {
    if (this.#waiting.size === 0 && weight <= this.#available) this.#available -= weight;
    else await this.#wait(weight, caller.signal);
    try {
      return await operation();
    } finally {
      this.#available += weight;
      this.#startWaiting();
    }
  }

  #wait(weight: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const start = (): void => {
        signal?.removeEventListener('abort', cancel);
        resolve();
      };
      const cancel = (): void => {
        this.#waiting.delete(start);
        reject(new ClusterError('cancelled', 'the request was cancelled while it was queued'));
        this.#startWaiting();
      };
      this.#waiting.set(start, weight);
      if (signal?.aborted) cancel();
      else signal?.addEventListener('abort', cancel, { once: true });
    });
  }

  #startWaiting(): void {
    for (const [start, weight] of this.#waiting) {
      if (weight > this.#available) return;
      this.#available -= weight;
      this.#waiting.delete(start);
      start();
    }
  }
}
