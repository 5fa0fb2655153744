import type { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { escapeInvisible, quoteValue } from '../../../util/format.ts';

// Questions are plain data that ask.ts displays, so tests and answers files need no terminal.

export type Answer = string | boolean;
/** The answers, by question id. */
export type Answers = Readonly<Record<string, Answer>>;

interface Asked {
  readonly id: string;
  readonly message: string;
  /** Text that is printed before the question. */
  readonly explanation?: string;
  /** Whether the default is accepted without asking. The user can still change it before anything is written. */
  readonly assumed?: boolean;
}

export interface TextQuestion extends Asked {
  readonly kind: 'text';
  readonly default: string;
  /**
   * Whether the answer is a list. It may then be pasted as several lines, and an earlier answer can be edited in place.
   */
  readonly isList?: true;
  /** Whether the default is an earlier answer, and not a proposal. */
  readonly isRepeated?: true;
  check(value: string): Promise<Finding | undefined>;
  /** Returns what the user should know about an answer that is valid, but may not be what they meant. */
  readonly remark?: (value: string) => string | undefined;
}

export interface Choice {
  readonly value: string;
  readonly label: string;
  readonly description: string;
  /** What the choice currently stands for. It is shown in a column beside the label. */
  readonly detail?: string;
  /**
   * The ids of questions to ask again. If set, selecting this choice records no answer, and failed checks are repeated.
   */
  readonly reopens?: readonly string[];
}

export interface ChoiceQuestion extends Asked {
  readonly kind: 'choice';
  readonly default: string;
  readonly choices: readonly Choice[];
  /** Shows only this many choices at first, and the others in a second menu. */
  readonly shown?: number;
  /** The error of the failed check that this question asks how to handle. */
  readonly failure?: WizardError;
}

interface YesNoQuestion extends Asked {
  readonly kind: 'yes-no';
  readonly default: boolean;
}

/** A question with hidden input. An empty answer means that a value is generated. */
interface SecretQuestion extends Asked {
  readonly kind: 'secret';
  readonly default: '';
  check(value: string): Promise<Finding | undefined>;
}

export type Question = TextQuestion | ChoiceQuestion | YesNoQuestion | SecretQuestion;

/** The question with an earlier answer as its default. */
export function withDefaultAnswer(question: Question, said: Answer | undefined): Question {
  if (said === undefined || question.kind === 'secret') return question;
  if (question.kind === 'text') return { ...question, default: String(said), isRepeated: true };
  return { ...question, default: said } as Question;
}

/**
 * Whether any label begins with a digit. If so, a typed digit is matched against the labels instead of selecting a line
 * by its number.
 */
export const hasNumericLabels = ({ choices }: ChoiceQuestion): boolean =>
  choices.some(({ label }) => /^\d/.test(label));

/** An answer as it is shown to the user. */
export function describeAnswer(question: Question, answer: Answer | undefined): string {
  if (question.kind === 'secret') return answer === '' ? 'generated' : 'as typed';
  if (question.kind === 'yes-no') return answer === true ? 'Yes' : 'No';
  if (question.kind === 'text') return String(answer);
  return question.choices.find(({ value }) => value === answer)?.label ?? String(answer);
}

export const textAnswer = (answers: Answers, id: string, otherwise = ''): string => {
  const answer = answers[id];
  return typeof answer === 'string' ? answer : otherwise;
};

/** Returned in place of an answer to go back to the previous question. */
export const backAnswer = Symbol('back');

/** Asks the user a question. */
export interface Prompter {
  /**
   * Returns the answer, or `backAnswer` if `mayGoBack` is set and the user goes back.
   * @throws {@link WizardError} `cancelled` if the user cancels the prompt.
   */
  ask(question: Question, mayGoBack: boolean): Promise<Answer | typeof backAnswer>;
}

/** Marks a question so that its default is accepted without asking. */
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

export type ChoiceRow = readonly [value: string, label: string, description: string];

export const createChoiceQuestion = (id: string, message: string, choices: readonly ChoiceRow[]): ChoiceQuestion => ({
  kind: 'choice',
  id,
  message,
  default: choices[0]?.[0] ?? '',
  choices: choices.map(([value, label, description]) => ({ value, label, description })),
});
