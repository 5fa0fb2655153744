/** A file in a member's tree, whose content follows from the plan. */
export interface RuntimeFile {
  /** Relative to DIR. */
  readonly path: string;
  readonly mode: number;
  readonly title: string;
  readonly content: string;
}
