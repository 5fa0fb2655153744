import type { InterviewEnvironment } from '../../cli/prompts/machine-facts.js';
import {
  type Answer,
  type Answers,
  backAnswer,
  type Prompter,
  type Question,
  withDefaultAnswer,
} from '../../cli/prompts/question.js';
import { nextQuestion } from './catalogue.js';

/** The progress of the interview. */
export interface InterviewState {
  /** Those that are answered, assumed answers included, in the order of the questions. */
  readonly answered: readonly Question[];
  /** The answers to `answered`. */
  readonly answers: Answers;
  /** The next one to ask; undefined when all are answered. */
  readonly open: Question | undefined;
}

/** Asks the questions in order. The user can go back one question, or jump to any earlier one. */
export class Interview {
  readonly #prompter: Prompter;
  readonly #surroundings: InterviewEnvironment;
  /** Every answer so far, also withdrawn ones: the default when its question comes again. */
  readonly #said: Record<string, Answer>;
  readonly #reopened = new Set<string>();
  #known: Answers;

  /** @param given answers from the command line */
  constructor(prompter: Prompter, surroundings: InterviewEnvironment, given: Answers = {}) {
    this.#known = given;
    this.#said = { ...given };
    this.#prompter = prompter;
    this.#surroundings = surroundings;
  }

  /** Asks until all is answered. @throws WizardError `cancelled` */
  async finish(): Promise<InterviewState> {
    for (;;) {
      const state = await walk(this.#known, this.#surroundings, this.#reopened);
      if (state.open === undefined) return state;
      const last = state.answered.findLast(({ id }) => this.#known[id] !== undefined);
      const isAnswered = await this.ask(state.open, last !== undefined);
      if (!isAnswered && last !== undefined) this.reopen(last.id);
    }
  }

  /** Asks one question, which may have an answer already. @returns false if the user went back, which keeps that answer */
  async ask(question: Question, mayGoBack = true): Promise<boolean> {
    const answer = await this.#prompter.ask(withDefaultAnswer(question, this.#said[question.id]), mayGoBack);
    if (answer === backAnswer) return false;
    const { reopens } = (question.kind === 'choice' && question.choices.find(({ value }) => value === answer)) || {};
    if (reopens === undefined) this.#learn(question.id, answer);
    else {
      this.#surroundings.checks.forgetFailures();
      for (const id of [question.id, ...reopens]) this.reopen(id);
    }
    return true;
  }

  /** Marks a question to be asked again, or for the first time if its default was assumed. */
  reopen(id: string): void {
    this.#known = Object.fromEntries(Object.entries(this.#known).filter(([known]) => known !== id));
    this.#reopened.add(id);
  }

  #learn(id: string, answer: Answer): void {
    this.#said[id] = answer;
    this.#known = { ...this.#known, [id]: answer };
  }
}

/** Whether an answer to an earlier form of the question is valid for its present form. */
async function fits(question: Question, answer: Answer): Promise<boolean> {
  if (question.kind === 'yes-no') return typeof answer === 'boolean';
  if (typeof answer !== 'string') return false;
  if (question.kind === 'choice') return question.choices.some(({ value }) => value === answer);
  return (await question.check(answer)) === undefined;
}

/**
 * Goes through the questions with the known answers, up to the first that has to be asked. A changed answer may remove later
 * questions or invalidate their answers: those are dropped or asked again, all others stay.
 *
 * @param reopened ids of questions to ask although their answer could be assumed
 */
async function walk(
  known: Answers,
  surroundings: InterviewEnvironment,
  reopened: ReadonlySet<string>,
): Promise<InterviewState> {
  const answered: Question[] = [];
  let answers: Answers = {};
  for (;;) {
    const open = await nextQuestion(answers, surroundings);
    if (open === undefined) return { answered, answers, open };
    const assumed = open.assumed === true && !reopened.has(open.id) ? open.default : undefined;
    const answer = known[open.id] ?? assumed;
    if (answer === undefined || !(await fits(open, answer))) return { answered, answers, open };
    answered.push(open);
    answers = { ...answers, [open.id]: answer };
  }
}
