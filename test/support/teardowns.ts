import type { ExecutionContext } from 'ava';

type Step = Parameters<ExecutionContext['teardown']>[0];

/** Collects teardowns in place of a test, for a fixture that ends at another time. */
export class Teardowns {
  readonly #steps: Step[] = [];

  readonly teardown = (step: Step): void => void this.#steps.unshift(step);

  /** Runs all steps in reverse order, as AVA does, and then throws the first error. */
  async run(): Promise<void> {
    const errors: unknown[] = [];
    for (const step of this.#steps.splice(0)) await runStep(step).catch((error) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  }
}

async function runStep(step: Step): Promise<void> {
  if (typeof step === 'function') return step();
  await using _disposed = step;
}
