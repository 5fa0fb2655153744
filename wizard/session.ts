import type { PassphraseSource } from './workspace/authority.js';

/** What the work that a command starts has in common. Each function takes the part that it needs. */
export interface Session {
  /** DIR, absolute. */
  readonly dir: string;
  /** Aborted when the person cancels. */
  readonly signal: AbortSignal;
  readonly now: () => Date;
  readonly passphrases: PassphraseSource;
  /** Asks whether to go on. Without a terminal, only `--yes` agrees. */
  readonly confirm: (question: string) => Promise<boolean>;
  /** Prints a line for the person. */
  readonly say: (text: string) => void;
  /** Shows the person what is being done, until the next call. */
  readonly progress: (text: string) => void;
}
