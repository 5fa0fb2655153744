import type { WizardError } from '../../errors/errors.js';
import type { Finding } from '../../errors/finding.js';
import { escapeInvisible, quoteValue } from '../../util/format.js';

// Questions are plain data that ask.ts displays, so tests and answers files need no terminal.

export type Answer = string | boolean;
/** By the question's id. */
export type Answers = Readonly<Record<string, Answer>>;

interface Asked {
  readonly id: string;
  readonly message: string;
  /** Printed before it. */
  readonly explanation?: string;
  /** Its default is taken without asking; it can be changed before anything is written. */
  readonly assumed?: boolean;
}

export interface TextQuestion extends Asked {
  readonly kind: 'text';
  readonly default: string;
  /** A list may be pasted in several lines, and an earlier answer can be edited. */
  readonly isList?: true;
  check(value: string): Promise<Finding | undefined>;
}

export interface Choice {
  readonly value: string;
  readonly label: string;
  readonly description: string;
  /** Set if it is no answer: these questions are asked again, and failed checks are repeated. */
  readonly reopens?: readonly string[];
}

export interface ChoiceQuestion extends Asked {
  readonly kind: 'choice';
  readonly default: string;
  readonly choices: readonly Choice[];
  /** Shows only this many choices at first, and the others in a second menu. */
  readonly shown?: number;
  /** The failed check that it asks about. */
  readonly failure?: WizardError;
}

interface YesNoQuestion extends Asked {
  readonly kind: 'yes-no';
  readonly default: boolean;
}

/** The input is hidden. An empty answer generates a value. */
interface SecretQuestion extends Asked {
  readonly kind: 'secret';
  readonly default: '';
  check(value: string): Promise<Finding | undefined>;
}

export type Question = TextQuestion | ChoiceQuestion | YesNoQuestion | SecretQuestion;

/** The question with an earlier answer as its default. */
export const withDefaultAnswer = (question: Question, said: Answer | undefined): Question =>
  said === undefined || question.kind === 'secret' ? question : ({ ...question, default: said } as Question);

/** Whether labels begin with digits: then a typed digit is part of a label, and not the number of a line. */
export const hasNumericLabels = ({ choices }: ChoiceQuestion): boolean =>
  choices.some(({ label }) => /^\d/.test(label));

export const textAnswer = (answers: Answers, id: string, otherwise = ''): string => {
  const answer = answers[id];
  return typeof answer === 'string' ? answer : otherwise;
};

/** Returned in place of an answer to go back to the previous question. */
export const backAnswer = Symbol('back');

/** Asks the user a question. */
export interface Prompter {
  /** @throws WizardError `cancelled` */
  ask(question: Question, mayGoBack: boolean): Promise<Answer | typeof backAnswer>;
}

/** The question, with its default taken without asking. */
export const assumed = (question: Question, isAssumed = true): Question => ({ ...question, assumed: isAssumed });

/** Rejects invisible characters, because the answers are shown as a command to confirm. */
export const invisibleFinding = (value: string): Finding | undefined =>
  escapeInvisible(value) === value
    ? undefined
    : { what: `${quoteValue(value)} contains an invisible character`, hint: 'type it instead of pasting it' };

export const createTextQuestion = (
  id: string,
  message: string,
  proposal: string,
  findingOf: (value: string) => Finding | undefined,
): TextQuestion => ({
  kind: 'text',
  id,
  message,
  default: proposal,
  check: async (value) => findingOf(value) ?? invisibleFinding(value),
});

export const createChoiceQuestion = (
  id: string,
  message: string,
  choices: readonly (readonly [value: string, label: string, description: string])[],
): ChoiceQuestion => ({
  kind: 'choice',
  id,
  message,
  default: choices[0]?.[0] ?? '',
  choices: choices.map(([value, label, description]) => ({ value, label, description })),
});
