/** How much of the desired access a caller applies. */
export interface AccessFilter {
  /**
   * - `decisions`: end dates, and what the log has decided about users of the portal. Every other level includes this.
   * - `add`: also grants what is missing.
   * - `update`: also revokes what the plan no longer declares. Direct grants stay.
   * - `exact`: also revokes direct grants from the users and roles that have an owner.
   * - `restored`: like `exact`, and deletes the users and roles that have left the plan.
   * - `prune`: like `exact`, and deletes the users and roles that have no owner.
   */
  readonly level: 'decisions' | 'add' | 'update' | 'exact' | 'restored' | 'prune';
  /** Changes only these users. */
  readonly users?: readonly string[] | undefined;
  /** Limits the level to these of their roles. */
  readonly roles?: readonly string[] | undefined;
  /** Limits the level further, to these roles of each user. */
  readonly granted?: ReadonlyMap<string, readonly string[]>;
  /** By user, roles that are revoked at any level, unless the user still has a grant for them. */
  readonly revoked?: ReadonlyMap<string, readonly string[]>;
  /** Deletes removed users, and revokes their roles from new users of the same name. */
  readonly removals?: boolean;
}

export const isExact = ({ level }: AccessFilter): boolean => ['exact', 'restored', 'prune'].includes(level);
