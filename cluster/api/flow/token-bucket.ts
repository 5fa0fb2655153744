export interface Rate {
  readonly burst: number;
  readonly perSecond: number;
}

/** Limits the rate of events. */
export class TokenBucket {
  readonly #rate: Rate;
  #tokens: number;
  #refilledAt = 0;

  constructor(rate: Rate) {
    this.#rate = rate;
    this.#tokens = rate.burst;
  }

  /** Returns false if the event exceeds the limit. */
  take(nowMs: number): boolean {
    const { burst, perSecond } = this.#rate;
    this.#tokens = Math.min(burst, this.#tokens + ((nowMs - this.#refilledAt) * perSecond) / 1000);
    this.#refilledAt = nowMs;
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }
}
