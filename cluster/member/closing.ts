type Close = () => void | Promise<void>;

/** Closes resources in the reverse order of their opening. */
export class CleanupStack {
  #steps: Close[] = [];
  #closed: Promise<void> | undefined;

  add(step: Close): void {
    this.#steps.push(step);
  }

  /** Runs all steps once, then throws the first error. */
  close(): Promise<void> {
    this.#closed ??= this.#run();
    return this.#closed;
  }

  async #run(): Promise<void> {
    const failures: unknown[] = [];
    for (const step of this.#steps.reverse()) {
      try {
        await step();
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
  }
}
