import { table } from '../figures.ts';
import { say } from '../processes.ts';

export interface Interval {
  /** In ms, by the name of the step. */
  readonly latencies: Map<string, number[]>;
  failures: number;
}

const createInterval = (): Interval => ({ latencies: new Map(), failures: 0 });

/** Counts how the steps of all loads ended. */
export class Results {
  violations = 0;
  readonly #totals = new Map<string, number>();
  #interval = createInterval();

  recordSuccess(step: string, ms: number): void {
    const latencies = this.#interval.latencies.get(step) ?? [];
    latencies.push(ms);
    this.#interval.latencies.set(step, latencies);
    this.#count(step);
  }

  recordFailure(step: string, code: string): void {
    this.#interval.failures += 1;
    this.#count(`${step}: ${code}`);
  }

  recordViolation(step: string, message: string): void {
    this.violations += 1;
    this.#count(`${step}: VIOLATION`);
    say(`${new Date().toISOString()} VIOLATION in ${step}: ${message}`);
  }

  /** Returns what was recorded since the last call. */
  takeInterval(): Interval {
    const interval = this.#interval;
    this.#interval = createInterval();
    return interval;
  }

  formatTotals(): string {
    const rows = [...this.#totals].map(([outcome, count]) => [outcome, String(count)]);
    return table(['step', 'count'], rows.sort());
  }

  #count(outcome: string): void {
    this.#totals.set(outcome, (this.#totals.get(outcome) ?? 0) + 1);
  }
}
