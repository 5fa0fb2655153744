// Part of the library's declarations, so it refers to no other type.

/** One entry of `difference` in JSON and in the library. Dates have the plan's format. */
export interface AccessDifference {
  readonly user: string;
  /** `keeps` changes only the end date. */
  readonly change: 'gains' | 'loses' | 'keeps';
  /** `readwrite prefix /app/`, `the role root`, or `a new password`. */
  readonly access: string;
  /** The end date afterwards. */
  readonly until?: string;
  readonly previousUntil?: string;
}
