/** Described in docs/reference/guarantees.md. */
export type Invariant =
  'data' | 'restart' | 'revocation' | 'access' | 'scope' | 'ownership' | 'honesty' | 'hints' | 'convergence';

export class Violation extends Error {
  readonly invariant: Invariant;
  /** The user whom it concerns, if any. */
  readonly user: string | undefined;

  constructor(invariant: Invariant, message: string, user?: string) {
    super(`${invariant}: ${message}`);
    this.invariant = invariant;
    this.user = user;
  }
}

/** Waits for all checks, so that none still runs when the first violation is reported. */
export async function allChecks(checks: readonly (Promise<unknown> | undefined)[]): Promise<void> {
  for (const result of await Promise.allSettled(checks)) if (result.status === 'rejected') throw result.reason;
}
