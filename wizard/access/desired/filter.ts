/** Selects how much of the desired access a caller applies to the store. */
export interface AccessFilter {
  /**
   * Which changes are made:
   * - `decisions`: enforces end dates, and applies what the log says about the portal's users. Every other level
   *   includes this.
   * - `add`: also grants what is missing.
   * - `update`: also revokes what the plan no longer declares. Grants that were made directly in the store stay.
   * - `exact`: also revokes direct grants from the users and roles that the plan or the portal manages.
   * - `prune`: like `exact`, and deletes the users and roles that neither the plan nor the portal manages.
   */
  readonly level: 'decisions' | 'add' | 'update' | 'exact' | 'prune';
  /** Leaves out what `level` would add from the plan: users, roles, grants and permissions. */
  readonly onlyWithdraws?: boolean | undefined;
  /** Changes only these users. */
  readonly users?: readonly string[] | undefined;
  /** Applies `level` only to these roles of the selected users. */
  readonly roles?: readonly string[] | undefined;
  /** By user, the only roles to which `level` applies. For a user who is listed here, this replaces `roles`. */
  readonly granted?: ReadonlyMap<string, readonly string[]>;
  /** By user, roles to revoke whatever the level is, unless the user still has an active grant for them. */
  readonly revoked?: ReadonlyMap<string, readonly string[]>;
  /** Whether to delete removed users from the store, and to revoke their roles from new users with the same name. */
  readonly removals?: boolean;
}

export const isExact = ({ level }: AccessFilter): boolean => level === 'exact' || level === 'prune';
