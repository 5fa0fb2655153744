// Asks a few questions, and builds a command line from the answers.

import { renderCommand } from '../../../util/errors/hints.ts';
import type { Terminal } from '../terminal.ts';
import type { Form } from './form.ts';
import { type Answer, type Answers, backAnswer, type Question, withDefaultAnswer } from './question.ts';

/** The words of a command, after `quorate`. */
export type Words = readonly string[];

export interface Dialogue {
  /** Asked in this order, except those whose default is assumed. */
  readonly questions: readonly Question[];
  /** Further questions, which depend on the answers so far. */
  readonly followUps?: (answers: Answers) => readonly Question[];
  /** Whether earlier answers make this question unnecessary. */
  readonly skips?: (id: string, answers: Answers) => boolean;
  /** Who asks for confirmation: the dialogue, or the command itself. None is needed for commands that only read. */
  readonly confirmation: 'here' | 'by the command' | 'not needed';
  /** A command that has to run first, if the answers need one. */
  readonly preparation?: (answers: Answers) => Words | undefined;
  readonly command: (answers: Answers) => Words;
}

const confirmation: Question = { kind: 'yes-no', id: 'confirmation', message: 'Run it?', default: true };

const questionsOf = ({ questions, followUps, skips }: Dialogue, answers: Answers): readonly Question[] =>
  [...questions, ...(followUps?.(answers) ?? [])].filter(
    ({ id, assumed }) => assumed !== true && skips?.(id, answers) !== true,
  );

interface Asking {
  readonly terminal: Terminal;
  /** It is closed once the commands are confirmed. */
  readonly form: Form;
  /** The default answers, which are updated in place. */
  readonly answers?: Record<string, Answer>;
  /** The index of the question to begin with. */
  readonly first?: number;
}

/**
 * Asks the questions, and prints the commands, so that the user can run them directly next time. If the user declines
 * them, the questions are repeated with the answers as defaults.
 * @returns The commands to run, or `backAnswer` if the user goes back from the first question.
 * @throws {@link WizardError} `cancelled` if the user cancels a prompt.
 */
export async function askForCommands(
  dialogue: Dialogue,
  { terminal, form, answers = {}, first = 0 }: Asking,
): Promise<readonly Words[] | typeof backAnswer> {
  for (let at = first; at >= 0;) {
    const questions = questionsOf(dialogue, answers);
    const question = questions[at];
    if (question !== undefined) {
      const answer = await form.ask(withDefaultAnswer(question, answers[question.id]), true);
      if (answer !== backAnswer) answers[question.id] = answer;
      at += answer === backAnswer ? -1 : 1;
      continue;
    }
    const commands = [dialogue.preparation?.(answers), dialogue.command(answers)].filter(
      (words) => words !== undefined,
    );
    const printCommands = (): void => terminal.sayCommands(commands.map(renderCommand).join('\n'));
    const asks = dialogue.confirmation === 'here';
    const run = asks ? await form.ask(confirmation, true, printCommands) : true;
    if (run === true) {
      form.close();
      if (!asks) printCommands();
      return commands;
    }
    at = run === backAnswer || questions.length === 0 ? questions.length - 1 : 0;
  }
  return backAnswer;
}
