/** Described in docs/guarantees.md. */
export type Invariant = 'data' | 'restart' | 'revocation' | 'access' | 'scope' | 'ownership' | 'honesty' | 'hints';

export class Violation extends Error {
  readonly invariant: Invariant;

  constructor(invariant: Invariant, message: string) {
    super(`${invariant}: ${message}`);
    this.invariant = invariant;
  }
}
