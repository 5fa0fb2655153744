// Reports a command line that can't run, with what to type instead.

import type { CommanderError } from 'commander';
import { commandLineOf, type NextStep, renderHint, withCaller } from '../errors/hints.js';
import { cliInvocationName } from './invocation.js';
import { type Attempt, explainArguments, explainCommand, explainOption } from './suggestions/explain.js';
import { findCommand, flagOf } from './suggestions/line.js';
import { nouns } from './suggestions/synonyms.js';
import { isAmbiguous } from './suggestions/translate.js';
import type { Terminal } from './terminal.js';

export interface Usage extends Attempt {
  readonly terminal: Terminal;
  /** The folder that `--dir` or QUORATE_DIR names, if any. */
  readonly givenDir: string | undefined;
}

/** Prints a hint. At a terminal, its command gets a line of its own, so that it can be copied. */
function printHint(terminal: Terminal, step: NextStep): void {
  const line = commandLineOf(step);
  if (terminal.isOnScreen && line !== undefined && step.text !== undefined) {
    terminal.hint(`${step.text}:`);
    terminal.sayCommands(line);
  } else terminal.hint(renderHint([step]));
}

function printHints({ terminal, givenDir }: Usage, steps: readonly NextStep[]): void {
  for (const step of steps) {
    const dir = step.command?.includes('--dir') ? undefined : givenDir;
    withCaller({ program: cliInvocationName(), dir }, () => printHint(terminal, step));
  }
}

/**
 * Reports an unknown or ambiguous command, with suggestions.
 * @param typed - The words as they were typed, before synonyms were translated.
 */
export async function reportUnknownCommand(usage: Usage, typed: readonly string[]): Promise<void> {
  const { terminal, line } = usage;
  const hasTwoWords = typed.slice(0, 2).some((word) => nouns.has(word) || ['access', 'portal'].includes(word));
  const what = isAmbiguous(line.words)
    ? `${JSON.stringify(line.words.slice(0, 2).join(' '))} is ambiguous`
    : `there is no command ${JSON.stringify(typed.slice(0, hasTwoWords ? 2 : 1).join(' '))}`;
  terminal.say(`${terminal.paint('red', 'error:')} ${what}`);
  printHints(usage, await explainCommand(usage));
}

/** Adds the usage and hints to an error that commander has printed. */
export async function explainParseError(usage: Usage, { code, message }: CommanderError): Promise<void> {
  const { terminal, line } = usage;
  const command = findCommand(line.words);
  const [, option] = /^error: unknown option '(.*)'/s.exec(message) ?? [];
  if (command === undefined || command.kind === 'passed' || (line.words.length === 0 && option === undefined))
    return terminal.hint('quorate --help lists the commands');
  terminal.say(`usage: ${['quorate', command.name, ...Object.keys(command.arguments ?? {}), '[options]'].join(' ')}`);
  if (option !== undefined) return printHints(usage, await explainOption(usage, command, flagOf(option)));
  const isAboutArguments = ['commander.excessArguments', 'commander.missingArgument'].includes(code);
  const steps = isAboutArguments ? await explainArguments(usage, command) : [];
  if (steps.length > 0) printHints(usage, steps);
  else terminal.hint(`quorate ${command.name} --help lists its options and examples`);
}
