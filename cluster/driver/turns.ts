import type { Clock } from '../clock.ts';

/** With this many inputs in one event loop iteration, the member counts as busy and batches them. */
const busyInputs = 3;

/**
 * Schedules the driver's turns. A busy member waits until an iteration of the event loop has delivered all input, and
 * handles it in one turn. An idle member handles the first input of an iteration at once. Messages are sent at the end
 * of the iteration in which the turn runs, so waiting would delay them by one iteration.
 *
 *     idle    append arrives ▸ turn ▸ its reply is sent │
 *     busy    append, 9 proposals, 2 replies arrive ▸ turn │ its messages are sent, further input arrives ▸ turn │ …
 */
export class TurnScheduler {
  readonly #clock: Pick<Clock, 'immediate' | 'microtask'>;
  readonly #take: () => void;
  #isDue = false;
  #inputs = 0;
  #roundIsWatched = false;
  #takenInRound = false;
  #isBusy = false;

  constructor(clock: Pick<Clock, 'immediate' | 'microtask'>, take: () => void) {
    this.#clock = clock;
    this.#take = take;
  }

  /** Requests a turn because input has arrived. */
  wake(): void {
    this.#inputs += 1;
    if (this.#isDue) return;
    this.#isDue = true;
    this.#watchRound();
    if (this.#isBusy || this.#takenInRound) return;
    this.#takenInRound = true;
    this.#clock.microtask(this.#run);
  }

  #watchRound(): void {
    if (this.#roundIsWatched) return;
    this.#roundIsWatched = true;
    this.#clock.immediate(this.#endRound);
  }

  readonly #endRound = (): void => {
    this.#roundIsWatched = false;
    this.#takenInRound = false;
    this.#isBusy = this.#inputs >= busyInputs;
    this.#inputs = 0;
    this.#run();
  };

  readonly #run = (): void => {
    if (!this.#isDue) return;
    this.#isDue = false;
    this.#take();
  };
}
