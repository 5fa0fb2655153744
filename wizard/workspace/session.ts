import type { PassphraseSource } from './authority.js';

/** Where operations report to: a terminal, or a program that uses the library. */
export interface Reporter {
  readonly say: (text: string) => void;
  readonly progress: (text: string) => void;
  endProgress(): void;
  /** Something that was achieved. */
  done(text: string): void;
  /** A message that a summary omits. */
  detail(text: string): void;
  warn(text: string): void;
  /** Something that the command has not achieved, although it continues. */
  fail(text: string): void;
  hint(text: string): void;
  /** These skip a text that was reported before. */
  sayOnce(text: string): void;
  warnOnce(text: string): void;
}

/** The context shared by the operations of one command. Each function takes the part that it needs. */
export interface Session {
  /** DIR, absolute. */
  readonly dir: string;
  /** Aborted when the user cancels. */
  readonly signal: AbortSignal;
  readonly now: () => Date;
  readonly passphrases: PassphraseSource;
  /** Asks for confirmation. Without a terminal, returns true only with `--yes`. */
  readonly confirm: (question: string) => Promise<boolean>;
  readonly report: Reporter;
  /** Prints a message for the user. */
  readonly say: (text: string) => void;
  /** Shows a progress message until the next call. */
  readonly progress: (text: string) => void;
}

const ignore = (): void => {};

export const silentReporter: Reporter = {
  say: ignore,
  progress: ignore,
  endProgress: ignore,
  done: ignore,
  detail: ignore,
  warn: ignore,
  fail: ignore,
  hint: ignore,
  sayOnce: ignore,
  warnOnce: ignore,
};
