// Renders the commands that messages suggest, so that they can be run exactly as printed.

import { AsyncLocalStorage } from 'node:async_hooks';
import { quoteShellIfNeeded } from '#templates';

/** How the user called Quorate. */
export interface Caller {
  /** `quorate`, or `npx quorate` if it is not in PATH. */
  readonly program: string;
  /** The value of `--dir`; undefined where DIR is the default. */
  readonly dir: string | undefined;
}

/** Something to do next. Code that offers or runs it reads `command`, never the text. */
export interface NextStep {
  readonly text?: string;
  /** The arguments of `quorate`, without `--dir`. */
  readonly command?: readonly string[];
}

export type Hint = string | readonly NextStep[];

const callers = new AsyncLocalStorage<Caller>();

/** Commands that are rendered during `work` fit this caller. */
export const withCaller = <Result>(caller: Caller, work: () => Result): Result => callers.run(caller, work);

function renderCommand(words: readonly string[]): string {
  const { program = 'quorate', dir } = callers.getStore() ?? {};
  const all = dir === undefined ? words : [...words, '--dir', dir];
  return [program, ...all.map(quoteShellIfNeeded)].join(' ');
}

/**
 * A command on the current DIR, for use within a sentence.
 * @example command('member replace', name) // quorate member replace m2 --dir prod
 */
export const command = (words: string, ...values: readonly string[]): string =>
  renderCommand([...words.split(' '), ...values]);

const renderStep = (step: NextStep): string =>
  [step.text, step.command && renderCommand(step.command)].filter((part) => part !== undefined).join(': ');

export const renderHint = (hint: Hint): string => (typeof hint === 'string' ? hint : hint.map(renderStep).join('; '));
