// Turns a task of the wizard into a command, and runs it.

import type { Context } from '../cli/command.js';
import { prompter } from '../cli/prompts/ask.js';
import { type Answer, backAnswer, type Question, withDefaultAnswer } from '../cli/prompts/question.js';
import { reportError } from '../cli/report.js';
import { type ExitCode, WizardError } from '../errors/errors.js';
import { renderCommand } from '../errors/hints.js';
import { currentSshPool } from '../runtime/ssh/ssh-pool.js';
import type { MenuTask } from './questions/task.js';

/** Runs a step after which the wizard goes on. @returns undefined after reporting its error @throws after Ctrl-C */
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

/** Prints the equivalent command, so that the user can run it directly next time. */
const sayCommand = ({ terminal }: Context, words: readonly string[]): void =>
  terminal.sayCommands(renderCommand(words));

const confirmation: Question = { kind: 'yes-no', id: 'run', message: 'Run it?', default: true };

/**
 * Asks the questions of a task, then for confirmation unless the command does. If the user declines, the questions are
 * repeated with the answers as defaults.
 * @param answers the defaults; it receives the new answers
 * @returns the command's arguments; `back` if the user goes back from the first question
 * @throws WizardError `cancelled`
 */
export async function askForCommand(
  context: Context,
  task: MenuTask,
  answers: Record<string, Answer> = {},
): Promise<readonly string[] | typeof backAnswer> {
  const { command, skips } = task;
  for (let at = 0; at >= 0; ) {
    const questions = task.questions.filter(({ id }) => skips?.(id, answers) !== true);
    const question = questions[at];
    if (question !== undefined) {
      const answer = await prompter.ask(withDefaultAnswer(question, answers[question.id]), true);
      if (answer !== backAnswer) answers[question.id] = answer;
      at += answer === backAnswer ? -1 : 1;
      continue;
    }
    const words = command(answers);
    sayCommand(context, words);
    const run = task.confirmation === 'here' ? await prompter.ask(confirmation, true) : true;
    if (run === true) return words;
    at = run === backAnswer || questions.length === 0 ? questions.length - 1 : 0;
  }
  return backAnswer;
}

/** After an error, asks again with the answers as defaults. @returns `back` if the user goes back from the first question */
export async function runUntilDone(context: Context, task: MenuTask): Promise<ExitCode | typeof backAnswer> {
  const answers: Record<string, Answer> = {};
  for (;;) {
    const words = await askForCommand(context, task, answers);
    if (words === backAnswer) return words;
    const code = await attempt(context, () => context.run(words));
    if (code !== undefined) return code;
  }
}
