/** A check that did not run, so that its silence does not read as "no problem". It never affects the exit code. */
export interface SkippedCheck {
  /** A path, HOST:PORT, or the name of what it is about. */
  readonly where: string;
  /** What is unknown as a result: `disk latency`. */
  readonly check: string;
  readonly why: string;
  /** How to make the check possible. */
  readonly next?: string | undefined;
}
