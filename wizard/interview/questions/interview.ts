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
  /** The answered questions in order, including those whose default was assumed without asking. */
  readonly answered: readonly Question[];
  /** The answers to `answered`. */
  readonly answers: Answers;
  /** The next question to ask; undefined when all are answered. */
  readonly open: Question | undefined;
}

/** Asks the questions in order. The user can go back one question, or jump to any earlier one. */
export class Interview {
  readonly #prompter: Prompter;
  readonly #surroundings: InterviewEnvironment;
  /** Every answer given so far, including withdrawn ones. Each becomes the default if its question is asked again. */
  readonly #said: Record<string, Answer>;
  readonly #reopened = new Set<string>();
  #known: Answers;

  /** @param given - Answers from the command line. */
  constructor(prompter: Prompter, surroundings: InterviewEnvironment, given: Answers = {}) {
    this.#known = given;
    this.#said = { ...given };
    this.#prompter = prompter;
    this.#surroundings = surroundings;
  }

  /**
   * Asks questions until all are answered.
   * @throws {@link WizardError} `cancelled` if the user cancels a prompt.
   */
  async finish(): Promise<InterviewState> {
    for (;;) {
      const state = await walk(this.#known, this.#surroundings, this.#reopened);
      if (state.open === undefined) return state;
      const last = state.answered.findLast(({ id }) => this.#known[id] !== undefined);
      const isAnswered = await this.ask(state.open, last !== undefined);
      if (!isAnswered && last !== undefined) this.reopen(last.id);
    }
  }

  /**
   * Asks one question, which may have an answer already.
   * @returns False if the user went back, which keeps that answer.
   */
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

/** Whether an earlier answer is still valid for the question, which may have changed since. */
async function fits(question: Question, answer: Answer): Promise<boolean> {
  if (question.kind === 'yes-no') return typeof answer === 'boolean';
  if (typeof answer !== 'string') return false;
  if (question.kind === 'choice') return question.choices.some(({ value }) => value === answer);
  return (await question.check(answer)) === undefined;
}

/**
 * Replays the known answers, up to the first question that has to be asked. Changing an answer may remove later
 * questions, whose answers are then dropped, or invalidate their answers, which are then asked for again. All other
 * answers are kept.
 * @param reopened - The ids of questions to ask even though their default could be assumed.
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
