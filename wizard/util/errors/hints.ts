// Renders the commands that messages suggest, so that they can be run exactly as printed.

import { AsyncLocalStorage } from 'node:async_hooks';
import { setCommandRenderer } from '#pki/commands';
import { quoteShellIfNeeded } from '#templates/shell';

/** How the user called Quorate. */
export interface Caller {
  /** `quorate`, or `npx quorate` if it is not in PATH. */
  readonly program: string;
  /** From `--dir` or QUORATE_DIR; undefined where DIR is the default. */
  readonly dir: string | undefined;
  /** The options with which a job runs `apply` and `plan`, instead of `--dir`. */
  readonly jobOptions?: readonly string[];
}

/** Something to do next. Code that offers or runs it reads `command`, never the text. */
export interface NextStep {
  readonly text?: string;
  /** The arguments of `quorate`, without `--dir`. */
  readonly command?: readonly string[];
  /** A file that the output of `command` is redirected to. */
  readonly outputFile?: string;
  /** A line for the shell, instead of `command`. */
  readonly shell?: string;
}

export type Hint = string | readonly NextStep[];

const defaultCaller: Caller = { program: 'quorate', dir: undefined };
const callers = new AsyncLocalStorage<Caller>();

/** Commands that are rendered during `work` fit this caller. */
export const withCaller = <Result>(caller: Caller, work: () => Result): Result => callers.run(caller, work);

/** For text that is read by other people or on another machine, where the caller's DIR means nothing. */
export const withoutCaller = <Result>(work: () => Result): Result => withCaller(defaultCaller, work);

/**
 * For text that is saved, and read later from any working directory.
 * @param dir - an absolute path
 */
export const withDir = <Result>(dir: string, work: () => Result): Result => withCaller({ ...defaultCaller, dir }, work);

/** A placeholder for several values, such as `NAME…`, is not quoted. */
const quoteWord = (word: string): string => (/^[A-Z=-]+…$/.test(word) ? word : quoteShellIfNeeded(word));

/** A job can't edit its plan. */
const canRunAsJob = ([name, ...options]: readonly string[]): boolean =>
  (name === 'apply' || name === 'plan') && !options.some((word) => ['--set', '--listen', '--san'].includes(word));

/** Like `command`, for a list of arguments. */
export function renderCommand(words: readonly string[]): string {
  const { program, dir, jobOptions } = callers.getStore() ?? defaultCaller;
  const dirOptions = dir === undefined ? [] : ['--dir', dir];
  const all = [...words, ...(jobOptions !== undefined && canRunAsJob(words) ? jobOptions : dirOptions)];
  return [program, ...all.map(quoteWord)].join(' ');
}

/**
 * A command on the current DIR, for use within a sentence. Call it in a function: a module's constants outlive the
 * caller.
 * @example command('member replace', name) // quorate member replace m2 --dir prod
 */
export const command = (words: string, ...values: readonly string[]): string =>
  renderCommand([...words.split(' '), ...values]);

setCommandRenderer(command);

/** For a shell line that supplies a `--dir` of its own. */
export const commandWithoutDir = (words: readonly string[]): string =>
  withCaller({ ...(callers.getStore() ?? defaultCaller), dir: undefined }, () => renderCommand(words));

/** A command on another cluster's DIR. */
export const commandOn = (dir: string, words: string): string =>
  withCaller({ ...(callers.getStore() ?? defaultCaller), dir }, () => command(words));

/**
 * Completes a hint of the included store for display. The store does not know DIR, and its hints may come from a
 * member's log. Those that suggest a command end with it, after a colon.
 */
export function completeStoreHint(hint: string): string {
  const { program, dir } = callers.getStore() ?? defaultCaller;
  const option = dir === undefined ? '' : ` --dir ${quoteShellIfNeeded(dir)}`;
  return hint.replace(/: quorate (?!.* --dir )([^,;]+)$/, (_, words: string) => `: ${program} ${words}${option}`);
}

export function commandLineOf({ command: words, outputFile, shell }: NextStep): string | undefined {
  if (words === undefined) return shell;
  const redirection = outputFile === undefined ? '' : ` >${quoteWord(outputFile)}`;
  return renderCommand(words) + redirection;
}

const renderStep = (step: NextStep): string =>
  [step.text, commandLineOf(step)].filter((part) => part !== undefined).join(': ');

export const renderHint = (hint: Hint): string => (typeof hint === 'string' ? hint : hint.map(renderStep).join('; '));
