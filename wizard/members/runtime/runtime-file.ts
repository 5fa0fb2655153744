/** A file in a member's tree, whose content follows from the plan. */
export interface RuntimeFile {
  /** The file's path, relative to DIR. */
  readonly path: string;
  readonly mode: number;
  readonly title: string;
  readonly content: string;
}
