import type { Cancel, Clock } from '../clock.ts';
import { ClusterError } from '../errors.ts';
import { WriteDebt } from '../write-debt.ts';

export interface CompactionPace {
  /** The number of changes that one step visits. */
  readonly changes: number;
  /** The shortest pause before each step. */
  readonly pauseMs: number;
}

/** A step takes about a millisecond. */
export const defaultCompactionPace: CompactionPace = { changes: 100, pauseMs: 0 };

/** With more uncommitted changes than this, steps are slowed down so that commits keep up. */
const maxPendingBytes = 8 * 1024 ** 2;
/** The pause between steps. It leaves about four fifths of the time to requests. */
const backgroundPauseMs = 4;

interface CompactorParts {
  readonly clock: Pick<Clock, 'after' | 'immediate' | 'paced'>;
  readonly state: {
    readonly keys: { readonly compactionPending: boolean };
    readonly pendingBytes: number;
    compactStep(changes: number): void;
  };
  onFailure(error: unknown): void;
}

/** Removes the rows of compacted revisions in steps, with other work in between. */
export class Compactor {
  readonly #parts: CompactorParts;
  readonly #pace: CompactionPace;
  readonly #debt: WriteDebt;
  readonly #afterStep: (() => void)[] = [];
  #isScheduled = false;
  #isStopped = false;
  #cancelPause: Cancel = () => {};

  constructor(parts: CompactorParts, pace = defaultCompactionPace) {
    this.#parts = parts;
    this.#pace = pace;
    this.#debt = new WriteDebt(parts.clock, (work) => this.#pay(work));
  }

  /** Call at the start, after a compaction was applied, and after a snapshot was installed. */
  wake(): void {
    const { clock, state } = this.#parts;
    if (this.#isScheduled || this.#isStopped || !state.keys.compactionPending) return;
    this.#isScheduled = true;
    const pauseMs = Math.max(this.#pace.pauseMs, this.#mayHurry ? 0 : backgroundPauseMs);
    const schedule = (): void => clock.paced(() => this.#step());
    if (pauseMs === 0) schedule();
    else this.#cancelPause = clock.after(pauseMs, schedule);
  }

  /** Adds work to the debt that writes pay off with compaction steps; see `WriteDebt`. */
  charge(work: number): void {
    if (this.#parts.state.keys.compactionPending) this.#debt.charge(work);
  }

  /**
   * Resolves once the rows are removed.
   * @throws {@link ClusterError} `cancelled`, `stopped`
   */
  async done(signal?: AbortSignal): Promise<void> {
    while (this.#parts.state.keys.compactionPending) {
      if (this.#isStopped)
        throw new ClusterError('stopped', 'this member is stopping; the compaction continues at its next start');
      if (signal?.aborted)
        throw new ClusterError('cancelled', 'the caller cancelled the request; the compaction continues');
      await new Promise<void>((resolve) => this.#afterStep.push(resolve));
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelPause();
    this.#notify();
  }

  /**
   * Whether to skip the pauses between steps. All members compact at the same time, so without pauses a write would
   * wait for a step on each member that it passes through. A member therefore skips them only while one of its own
   * callers waits for the compaction to finish.
   */
  get #mayHurry(): boolean {
    return this.#afterStep.length > 0 && this.#parts.state.pendingBytes <= maxPendingBytes;
  }

  #step(): void {
    this.#isScheduled = false;
    this.#remove(this.#pace.changes);
    this.#debt.credit(this.#pace.changes);
    // `wake` comes first, because callers that were notified no longer count as waiting.
    this.wake();
    this.#notify();
  }

  #pay(work: number): number {
    this.#remove(work);
    if (!this.#parts.state.keys.compactionPending) this.#notify();
    return work;
  }

  #remove(changes: number): void {
    if (this.#isStopped) return;
    try {
      this.#parts.state.compactStep(changes);
    } catch (error) {
      this.stop();
      this.#parts.onFailure(error);
    }
  }

  #notify(): void {
    for (const resolve of this.#afterStep.splice(0)) resolve();
  }
}
