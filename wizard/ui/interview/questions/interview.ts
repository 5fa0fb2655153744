import type { InterviewEnvironment } from '../../cli/prompts/machine-facts.ts';
import {
  type Answer,
  type Answers,
  backAnswer,
  type Prompter,
  type Question,
  withDefaultAnswer,
} from '../../cli/prompts/question.ts';
import { nextQuestion } from './catalogue.ts';

/** The progress of the interview. */
export interface InterviewState {
  /** The answered questions in order, including those whose default was assumed without asking. */
  readonly answered: readonly Question[];
  /** The answers to `answered`. */
  readonly answers: Answers;
  /** The next question to ask; undefined when all are answered. */
  readonly open: Question | undefined;
}

/** A change of the answers, after all questions were answered. */
export interface Change {
  /** Selects the questions to ask again, or for the first time if their default was assumed. */
  readonly reopens?: (id: string) => boolean;
  /** Answers to set without asking. */
  readonly answers?: Answers;
  /** Adjusts each question that is asked. */
  readonly adapt?: (question: Question) => Question;
}

/** What decides the next question. */
interface Progress {
  readonly known: Answers;
  /** Whether a question is asked even though its default could be assumed. */
  readonly isReopened: (id: string) => boolean;
}

const reopening = ({ known, isReopened }: Progress, reopens: (id: string) => boolean): Progress => ({
  known: Object.fromEntries(Object.entries(known).filter(([id]) => !reopens(id))),
  isReopened: (id) => reopens(id) || isReopened(id),
});

/** Asks the questions in order. The user can go back one question, or change any answer at the end. */
export class Interview {
  readonly #prompter: Prompter;
  readonly #surroundings: InterviewEnvironment;
  /** Every answer given so far, including withdrawn ones. Each becomes the default if its question is asked again. */
  #said: Record<string, Answer>;
  #progress: Progress;

  /** @param given - Answers from the command line. */
  constructor(prompter: Prompter, surroundings: InterviewEnvironment, given: Answers = {}) {
    this.#progress = { known: given, isReopened: () => false };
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
      const state = await walk(this.#progress, this.#surroundings);
      if (state.open === undefined) return state;
      const last = state.answered.findLast(({ id }) => this.#progress.known[id] !== undefined);
      const isAnswered = await this.#ask(state.open, last !== undefined);
      if (!isAnswered && last !== undefined) this.reopen(last.id);
    }
  }

  /**
   * Asks the reopened questions, and those that follow from the new answers. Going back undoes one answer at a time.
   * @returns False if the user went back from the first question, which abandons the change.
   */
  async change({ reopens = () => false, answers = {}, adapt = (question) => question }: Change): Promise<boolean> {
    const before = this.#progress;
    const saidBefore = { ...this.#said };
    const undo: Progress[] = [];
    this.#progress = reopening({ ...before, known: { ...before.known, ...answers } }, reopens);
    for (;;) {
      const current = this.#progress;
      const { open } = await walk(current, this.#surroundings);
      if (open === undefined) {
        this.#progress = { known: current.known, isReopened: before.isReopened };
        return true;
      }
      if (await this.#ask(adapt(open), true)) {
        undo.push(current);
        continue;
      }
      const previous = undo.pop();
      this.#progress = previous ?? before;
      if (previous !== undefined) continue;
      this.#said = saidBefore;
      return false;
    }
  }

  /** Marks a question to be asked again, or for the first time if its default was assumed. */
  reopen(id: string): void {
    this.#progress = reopening(this.#progress, (each) => each === id);
  }

  /** Returns false if the user went back. */
  async #ask(question: Question, mayGoBack: boolean): Promise<boolean> {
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

  #learn(id: string, answer: Answer): void {
    this.#said[id] = answer;
    this.#progress = { ...this.#progress, known: { ...this.#progress.known, [id]: answer } };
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
 */
async function walk({ known, isReopened }: Progress, surroundings: InterviewEnvironment): Promise<InterviewState> {
  const answered: Question[] = [];
  let answers: Answers = {};
  for (;;) {
    const open = await nextQuestion(answers, surroundings);
    if (open === undefined) return { answered, answers, open };
    const assumed = open.assumed === true && !isReopened(open.id) ? open.default : undefined;
    const answer = known[open.id] ?? assumed;
    if (answer === undefined || !(await fits(open, answer))) return { answered, answers, open };
    answered.push(open);
    answers = { ...answers, [open.id]: answer };
  }
}
