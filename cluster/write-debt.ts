import type { Clock } from './clock.ts';
import type { Change } from './operations/kv.ts';

/** The work that a change causes: one unit, plus one for every 16 KiB, which take about as long to copy. */
export const workOf = ({ key, value }: Pick<Change, 'key' | 'value'>): number =>
  1 + ((key.length + value.length) >> 14);

/**
 * Each unit of a put's work is charged three times: for the put's own change, for the later deletion of its key, and
 * for one change of the backlog. Deletions are not charged, so deleting a large prefix is not followed by a second long
 * pause.
 */
const chargeFactor = 3;

/** Smaller debts are left to the job's own steps. With few writers, those steps pay off the whole debt. */
const minPayment = 100;

/**
 * Keeps a background job, such as compaction, from falling behind the writes that create its work. The job's own steps
 * have a fixed size, to keep latency low, while a turn of the event loop may apply any number of writes. So each write
 * also adds to the job's debt, and the debt that the steps have not paid off is worked off at the end of the turn,
 * outside the turn budget. The backlog then shrinks at any rate of writes, and the writers wait for that work.
 */
export class WriteDebt {
  readonly #clock: Pick<Clock, 'immediate'>;
  readonly #pay: (work: number) => number;
  /** Negative after a payment did extra work, because a large revision or lease could not be split. */
  #owed = 0;
  #isDue = false;

  /** @param pay - does this much of the job, or all that it can do now, and returns how much that was */
  constructor(clock: Pick<Clock, 'immediate'>, pay: (work: number) => number) {
    this.#clock = clock;
    this.#pay = pay;
  }

  /** Call with the work of each applied write. */
  charge(work: number): void {
    this.#owed += chargeFactor * work;
    if (this.#isDue || this.#owed < minPayment) return;
    this.#isDue = true;
    this.#clock.immediate(() => this.#collect());
  }

  /** Call with the work of each of the job's own steps. Work beyond the current debt is not credited. */
  credit(work: number): void {
    if (this.#owed > 0) this.#owed = Math.max(0, this.#owed - work);
  }

  /** Debt that the job cannot work off now is dropped, so that a payment never exceeds the charges of one turn. */
  #collect(): void {
    this.#isDue = false;
    if (this.#owed < minPayment) return;
    const done = this.#pay(this.#owed);
    this.#owed = Math.min(0, this.#owed - done);
  }
}
