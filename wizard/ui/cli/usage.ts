// Reports a command line that can't run, with what to type instead.

import { commandLineOf, type NextStep, renderHint, withCaller } from '../../util/errors/hints.ts';
import { cliInvocationName } from './invocation.ts';
import type { Attempt } from './suggestions/explain.ts';
import { diagnose } from './suggestions/mistakes.ts';
import { flagOf } from './syntax.ts';
import type { Terminal } from './terminal.ts';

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
    const dir = step.command?.map(flagOf).includes('--dir') ? undefined : givenDir;
    withCaller({ program: cliInvocationName(), dir }, () => printHint(terminal, step));
  }
}

/** etcdctl allows a password in `--user`, as NAME:PASSWORD. */
const withoutPassword = (args: readonly string[]): string[] =>
  args.map((arg, at) => (flagOf(arg) === '--user' || args[at - 1] === '--user' ? arg.replace(/:.*/s, '') : arg));

/**
 * Prints one error that names all mistakes of the command line.
 * @param reason - Commander's message, for a mistake that is not found otherwise.
 */
export async function reportMistakes(usage: Usage, reason = 'the command line is not valid'): Promise<void> {
  const { terminal } = usage;
  const { mistakes, command, corrected } = await diagnose(usage);
  const what = [...new Set(mistakes.map((mistake) => mistake.what))].join('; ') || reason.replace(/^error: /, '');
  terminal.say(`${terminal.paint('red', 'error:')} ${what}`);
  if (corrected !== undefined)
    return printHints(usage, [{ text: 'did you mean', command: withoutPassword(corrected) }]);
  if (command !== undefined)
    terminal.say(`usage: ${['quorate', command.name, ...Object.keys(command.arguments ?? {}), '[options]'].join(' ')}`);
  const steps = new Map(mistakes.flatMap((mistake) => mistake.steps).map((step) => [renderHint([step]), step]));
  const help = command ? `${command.name} --help lists its options and examples` : '--help lists the commands';
  printHints(usage, steps.size > 0 ? [...steps.values()] : [{ text: `quorate ${help}` }]);
}
