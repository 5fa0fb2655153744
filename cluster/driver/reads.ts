import { ClusterError } from '../errors.ts';
import { Metrics } from '../metrics.ts';
import type { Index } from '../numbers.ts';
import type { ReadState } from '../raft/types.ts';

interface Waiter {
  readonly deadline: number;
  resolve(): void;
  reject(error: ClusterError): void;
}

interface Round {
  readonly askedAt: number;
  readonly waiters: Waiter[];
}

interface Grant {
  readonly index: Index;
  readonly waiters: Waiter[];
}

/**
 * Tracks linearizable reads until they may be served (thesis 6.4). A read passes through these states:
 *
 *     waiting -> asked (one read index for all waiting reads) -> granted at an index -> that index is applied
 */
export class LinearizableReads {
  readonly #asked = new Map<number, Round>();
  readonly #retryMs: number;
  readonly #metrics: Metrics;
  #waiting: Waiter[] = [];
  #granted: Grant[] = [];
  #context: number;

  /** `firstContext` must differ between runs, so that a reply from before a restart matches no read. */
  constructor(firstContext: number, retryMs: number, metrics = new Metrics()) {
    this.#context = firstContext;
    this.#retryMs = retryMs;
    this.#metrics = metrics;
  }

  get size(): number {
    let count = this.#waiting.length;
    for (const round of this.#asked.values()) count += round.waiters.length;
    for (const grant of this.#granted) count += grant.waiters.length;
    return count;
  }

  wait(deadline: number, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted) return Promise.reject(cancelledError());
    return new Promise((resolve, reject) => {
      this.#waiting.push({ deadline, resolve, reject });
      signal?.addEventListener('abort', () => reject(cancelledError()), { once: true });
    });
  }

  /**
   * Moves all waiting reads into one round, and returns its context for raft.readIndex; undefined when no read waits.
   */
  ask(now: number): number | undefined {
    if (this.#waiting.length === 0) return undefined;
    this.#context += 1;
    this.#asked.set(this.#context, { askedAt: now, waiters: this.#waiting });
    this.#waiting = [];
    return this.#context;
  }

  granted(grants: readonly ReadState[]): void {
    for (const { context, index } of grants) {
      const round = this.#asked.get(context);
      if (round === undefined) continue;
      this.#asked.delete(context);
      this.#granted.push({ index, waiters: round.waiters });
    }
  }

  lost(contexts: readonly number[]): void {
    for (const context of contexts) this.#askAgain(context);
  }

  applied(appliedIndex: Index): void {
    if (this.#granted.length === 0) return;
    const later: Grant[] = [];
    for (const grant of this.#granted) {
      if (grant.index > appliedIndex) later.push(grant);
      else for (const waiter of grant.waiters) waiter.resolve();
    }
    this.#granted = later;
  }

  /** Retries unanswered rounds, and rejects reads that have waited too long with the error from `refusal`. */
  sweep(now: number, refusal: () => ClusterError): void {
    for (const [context, round] of this.#asked) {
      if (now - round.askedAt < this.#retryMs) continue;
      this.#metrics.slowReadIndexes += 1;
      this.#askAgain(context);
    }
    const expire = (waiters: readonly Waiter[]): Waiter[] => {
      for (const waiter of waiters) {
        if (waiter.deadline > now) continue;
        this.#metrics.failedReadIndexes += 1;
        waiter.reject(refusal());
      }
      return waiters.filter(({ deadline }) => deadline > now);
    };
    this.#waiting = expire(this.#waiting);
    for (const [context, round] of this.#asked) {
      this.#asked.set(context, { ...round, waiters: expire(round.waiters) });
    }
    this.#granted = this.#granted.map(({ index, waiters }) => ({ index, waiters: expire(waiters) }));
  }

  failAll(error: ClusterError): void {
    const rounds = [...this.#asked.values(), ...this.#granted, { waiters: this.#waiting }];
    this.#asked.clear();
    this.#granted = [];
    this.#waiting = [];
    for (const { waiters } of rounds) for (const waiter of waiters) waiter.reject(error);
  }

  #askAgain(context: number): void {
    const round = this.#asked.get(context);
    if (round === undefined) return;
    this.#asked.delete(context);
    this.#waiting.push(...round.waiters);
  }
}

const cancelledError = () => new ClusterError('cancelled', 'the caller cancelled the read');
