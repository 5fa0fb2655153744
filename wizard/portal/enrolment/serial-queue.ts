import pLimit from 'p-limit';
import { WizardError } from '../../util/errors/errors.ts';

const maxWaiting = 500;

/** Runs work one at a time, with a bounded queue. */
export class SerialQueue {
  readonly #limit = pLimit(1);

  /** @throws {@link WizardError} `busy` */
  async take<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#limit.pendingCount >= maxWaiting)
      throw new WizardError('busy', 'the portal is busy', { hint: 'try again in a minute' });
    return this.#limit(work);
  }
}
