import type { ConsensusStatus } from '../consensus.ts';

export type ApplyProgress = Pick<ConsensusStatus, 'commitIndex' | 'appliedIndex'>;

/** Shorter interruptions are normal under load, and must not add up to a later expiry. */
const minOutageMs = 1000;

/**
 * Measures the periods in which a member cannot renew leases: its event loop is blocked, or committed entries are
 * waiting for its disk or for their turn to be applied.
 */
export class OutageDetector {
  readonly #intervalMs: number;
  #availableAt: number;
  #previous = { commitIndex: 0, appliedIndex: 0 };
  /** The commit index at `#availableAt`. A renewal that arrived at that time waits until this index is applied. */
  #awaitedIndex = 0;

  /** @param intervalMs - the longest regular time between calls of `check` */
  constructor(intervalMs: number, now: number) {
    this.#intervalMs = intervalMs;
    this.#availableAt = now;
  }

  /** Returns the duration in milliseconds of the outage that has just ended, or 0 if there was none. */
  check(now: number, progress: ApplyProgress): number | 'ongoing' {
    const previous = this.#previous;
    this.#previous = progress;
    if (previous.appliedIndex === progress.appliedIndex && previous.commitIndex > progress.appliedIndex)
      return 'ongoing';
    const outageMs = now - this.#availableAt - this.#intervalMs;
    if (progress.appliedIndex < this.#awaitedIndex) return outageMs >= minOutageMs ? 'ongoing' : 0;
    this.#awaitedIndex = progress.commitIndex;
    this.#availableAt = now;
    return outageMs >= minOutageMs ? outageMs : 0;
  }
}
