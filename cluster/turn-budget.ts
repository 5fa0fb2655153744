/** The budget of an event loop turn in which little else happens. It is small because a put needs several turns. */
const minTurnMs = 0.25;
/** The largest budget of a turn, and the largest debt that is carried over. */
export const maxTurnMs = 10;
/** Limits the number of callbacks that one turn schedules. */
const maxStepsPerTurn = 32;

/**
 * Paces long work, which its owners divide into steps of about a millisecond. In each turn of the event loop, the steps
 * together get as much time as other work took in that turn, between `minTurnMs` and `maxTurnMs`. Steps and requests
 * therefore cannot starve each other. Steps run in order of arrival. If a step overruns, the excess is deducted from
 * later turns.
 *
 * Each step runs in its own `setImmediate` callback. Node runs microtasks between immediates, so the time of a step
 * includes the async function that it resumes.
 */
export class TurnBudget {
  readonly #now: () => number;
  readonly #steps: (() => void)[] = [];
  #isScheduled = false;
  /** When the steps of the last turn ended. The time since then was available for other work. */
  #endedAt = 0;
  /** What is left of the turn's budget; negative after an overrun. */
  #creditMs = 0;
  #stepBeganAt: number | undefined;

  /** @param now - a monotonic clock in milliseconds */
  constructor(now = (): number => performance.now()) {
    this.#now = now;
  }

  /** Runs a step after pending input, once the budget allows it. */
  schedule(step: () => void): void {
    this.#steps.push(step);
    if (!this.#isScheduled) this.#scheduleTurn();
  }

  /** Resolves when the caller may take its next step. */
  nextStep(): Promise<void> {
    return new Promise((resolve) => this.schedule(resolve));
  }

  #scheduleTurn(): void {
    this.#isScheduled = true;
    setImmediate(this.#beginTurn);
    for (let n = Math.min(this.#steps.length, maxStepsPerTurn); n > 0; n--) setImmediate(this.#runStep);
    setImmediate(this.#endTurn);
  }

  readonly #beginTurn = (): void => {
    this.#creditMs += clamp(this.#now() - this.#endedAt, minTurnMs, maxTurnMs);
  };

  readonly #runStep = (): void => {
    this.#chargeLastStep();
    if (this.#creditMs <= 0) return;
    this.#stepBeganAt = this.#now();
    this.#steps.shift()?.();
  };

  readonly #endTurn = (): void => {
    this.#chargeLastStep();
    this.#creditMs = clamp(this.#creditMs, -maxTurnMs, 0);
    this.#endedAt = this.#now();
    this.#isScheduled = false;
    if (this.#steps.length > 0) this.#scheduleTurn();
  };

  #chargeLastStep(): void {
    if (this.#stepBeganAt !== undefined) this.#creditMs -= this.#now() - this.#stepBeganAt;
    this.#stepBeganAt = undefined;
  }
}

const clamp = (value: number, min: number, max: number): number => Math.min(max, Math.max(min, value));

/** There is one event loop, so all long work shares this budget. */
export const turnBudget = new TurnBudget();
