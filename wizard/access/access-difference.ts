// This type is part of the library's public declarations, so it must not refer to internal types.

/**
 * One change to a user's access, as listed under `difference` in JSON output and in the library. Dates are in the
 * plan's format.
 */
export interface AccessDifference {
  readonly user: string;
  /** `keeps` means that the access stays the same, and only its end date changes. */
  readonly change: 'gains' | 'loses' | 'keeps';
  /** What is gained, lost or kept, such as `readwrite prefix /app/`, `the role root` or `a new password`. */
  readonly access: string;
  /** The end date after the change. Absent if the access has none. */
  readonly until?: string;
  readonly previousUntil?: string;
}
