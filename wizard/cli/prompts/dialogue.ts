// Asks a few questions, and builds a command line from the answers.

import { renderCommand } from '../../errors/hints.js';
import type { Terminal } from '../terminal.js';
import { prompter } from './ask.js';
import { type Answer, type Answers, backAnswer, type Question, withDefaultAnswer } from './question.js';

export interface Dialogue {
  /** Asked in this order. */
  readonly questions: readonly Question[];
  /** Further questions, which depend on the answers so far. */
  readonly followUps?: (answers: Answers) => readonly Question[];
  /** Whether earlier answers make this question unnecessary. */
  readonly skips?: (id: string, answers: Answers) => boolean;
  /** Who asks for confirmation: the dialogue, or the command itself. None is needed for commands that only read. */
  readonly confirmation: 'here' | 'by the command' | 'not needed';
  /** The words of the command, after `quorate`. */
  readonly command: (answers: Answers) => readonly string[];
}

const confirmation: Question = { kind: 'yes-no', id: 'run', message: 'Run it?', default: true };

const questionsOf = ({ questions, followUps, skips }: Dialogue, answers: Answers): readonly Question[] =>
  [...questions, ...(followUps?.(answers) ?? [])].filter(({ id }) => skips?.(id, answers) !== true);

/**
 * Asks the questions, and prints the command, so that the user can run it directly next time. If the user declines it,
 * the questions are repeated with the answers as defaults.
 * @param answers - The default answers, which are updated in place.
 * @param first - The index of the question to begin with.
 * @returns The command's arguments, or `backAnswer` if the user goes back from the first question.
 * @throws {@link WizardError} `cancelled` if the user cancels a prompt.
 */
export async function askForCommand(
  terminal: Terminal,
  dialogue: Dialogue,
  answers: Record<string, Answer> = {},
  first = 0,
): Promise<readonly string[] | typeof backAnswer> {
  for (let at = first; at >= 0; ) {
    const questions = questionsOf(dialogue, answers);
    const question = questions[at];
    if (question !== undefined) {
      const answer = await prompter.ask(withDefaultAnswer(question, answers[question.id]), true);
      if (answer !== backAnswer) answers[question.id] = answer;
      at += answer === backAnswer ? -1 : 1;
      continue;
    }
    const words = dialogue.command(answers);
    terminal.sayCommands(renderCommand(words));
    const run = dialogue.confirmation === 'here' ? await prompter.ask(confirmation, true) : true;
    if (run === true) return words;
    at = run === backAnswer || questions.length === 0 ? questions.length - 1 : 0;
  }
  return backAnswer;
}
