// Turns a task of the wizard into a command, and runs it.

import { currentSshPool } from '../../members/runtime/ssh/ssh-pool.ts';
import { type ExitCode, WizardError } from '../../util/errors/errors.ts';
import type { Context } from '../cli/command.ts';
import { askForCommands, type Words } from '../cli/prompts/dialogue.ts';
import type { Form } from '../cli/prompts/form.ts';
import { type Answer, backAnswer } from '../cli/prompts/question.ts';
import { reportError } from '../cli/report.ts';
import type { MenuTask } from './questions/task.ts';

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
 * Runs a task's commands, and returns the exit code of the last one. If the cluster is stopped, a preparation such as
 * `role add` fails after saving its change in the plan. That is enough for the next command, which reports the state.
 */
export async function runCommands(context: Context, commands: readonly Words[]): Promise<ExitCode> {
  for (const words of commands.slice(0, -1))
    await context.run(words).catch((error: unknown) => {
      if (!(error instanceof WizardError && error.code === 'not-running')) throw error;
    });
  return context.run(commands.at(-1) ?? []);
}

/**
 * Asks a task's questions and runs its command. After an error, asks again with the previous answers as defaults.
 * @returns `backAnswer` if the user goes back from the first question.
 */
export async function runUntilDone(
  context: Context,
  task: MenuTask,
  form: Form,
): Promise<ExitCode | typeof backAnswer> {
  const answers: Record<string, Answer> = {};
  for (;;) {
    const commands = await askForCommands(task, { terminal: context.terminal, form, answers });
    if (commands === backAnswer) return commands;
    const code = await attempt(context, () => runCommands(context, commands));
    if (code !== undefined) return code;
  }
}
