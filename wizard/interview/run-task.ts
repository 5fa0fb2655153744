// Turns a task of the wizard into a command, and runs it.

import type { Context } from '../cli/command.js';
import { askForCommand } from '../cli/prompts/dialogue.js';
import { type Answer, backAnswer } from '../cli/prompts/question.js';
import { reportError } from '../cli/report.js';
import { type ExitCode, WizardError } from '../errors/errors.js';
import { currentSshPool } from '../runtime/ssh/ssh-pool.js';
import type { MenuTask } from './questions/task.js';

/**
 * Runs a step and reports its error, so that the wizard can continue. Ctrl-C is rethrown.
 * @returns The step's result, or undefined if it failed.
 */
export async function attempt<Result>(
  { terminal, signal }: Context,
  step: () => Promise<Result>,
): Promise<Result | undefined> {
  // Hosts may have come back, and logins may have timed out.
  currentSshPool()?.reset();
  try {
    return await step();
  } catch (error) {
    if (signal.aborted || (error instanceof WizardError && error.details.atPrompt === true)) throw error;
    reportError(terminal, error);
    return undefined;
  }
}

/**
 * Asks a task's questions and runs its command. After an error, asks again with the previous answers as defaults.
 * @returns `backAnswer` if the user goes back from the first question.
 */
export async function runUntilDone(context: Context, task: MenuTask): Promise<ExitCode | typeof backAnswer> {
  const answers: Record<string, Answer> = {};
  for (;;) {
    const words = await askForCommand(context.terminal, task, answers);
    if (words === backAnswer) return words;
    const code = await attempt(context, () => context.run(words));
    if (code !== undefined) return code;
  }
}
