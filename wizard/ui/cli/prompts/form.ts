// A series of questions whose screen shows only the answers that still hold.

import { escapeInvisible, pluralize } from '../../../util/format.ts';
import { eraseLiveLines, lingerLiveLines, showLiveLines } from '../live-lines.ts';
import type { Terminal } from '../terminal.ts';
import { wrapQuestion } from '../wrap.ts';
import { askBelow, prompter, promptRows } from './ask.ts';
import { type Answer, backAnswer, describeAnswer, type Prompter, type Question } from './question.ts';
import { countRows } from './screen-rows.ts';

interface Answered {
  readonly id: string;
  /** What was printed above the question. */
  readonly introduction: readonly string[];
  /** The question and its answer, with a check mark. */
  readonly lines: readonly string[];
}

const splitLines = (text: string): readonly string[] => (text === '' ? [] : text.replace(/\n$/, '').split('\n'));

const remarkOn = (question: Question, answer: Answer): string | undefined =>
  question.kind === 'text' ? question.remark?.(String(answer)) : undefined;

/**
 * Asking a question again withdraws its answer, and all later ones, from the screen. A line that has scrolled off can't
 * be erased, so only the latest answers that fit above the prompt are shown, until `close` prints all of them. With
 * `--plain`, nothing is erased.
 */
export class Form implements Prompter {
  readonly #terminal: Terminal;
  #answered: readonly Answered[] = [];

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  /** @param introduce - Prints what belongs above the question, besides its explanation. It is erased with the prompt. */
  async ask(question: Question, mayGoBack: boolean, introduce?: () => void): Promise<Answer | typeof backAnswer> {
    const terminal = this.#terminal;
    const explain = (): void => {
      introduce?.();
      if (question.explanation !== undefined) terminal.say(question.explanation);
    };
    if (terminal.plain) {
      explain();
      return this.#askPlainly(question, mayGoBack);
    }
    terminal.endProgress();
    this.#withdraw(question.id);
    const introduction = splitLines(terminal.capture(explain));
    // A terminal may report no size, or 0.
    const room = (process.stderr.rows || 24) - countRows(introduction);
    const above = [...this.#latest(room - promptRows(question)), ...introduction];
    const earlier = this.#answered;
    // If the user quits here, the introduction stays on the screen. It may be an error that they want to fix.
    this.#answered = [...earlier, { id: question.id, introduction, lines: [] }];
    const answer = await askBelow(question, mayGoBack, { room, drawAbove: () => showLiveLines(above, countRows) });
    lingerLiveLines();
    this.#answered =
      answer === backAnswer
        ? earlier
        : [...earlier, { id: question.id, introduction, lines: this.#format(question, answer) }];
    return answer;
  }

  /** Removes a question's answer, and all later ones. */
  #withdraw(id: string): void {
    const at = this.#answered.findIndex((each) => each.id === id);
    if (at >= 0) this.#answered = this.#answered.slice(0, at);
  }

  /** Removes all answers. */
  clear(): void {
    this.#answered = [];
  }

  /** Prints the answers for good, the last one with its introduction. The form is then empty. */
  close(): void {
    const last = this.#answered.at(-1);
    const earlier = this.#answered.slice(0, -1).flatMap(({ lines }) => lines);
    this.clear();
    eraseLiveLines();
    for (const line of [...earlier, ...(last?.introduction ?? []), ...(last?.lines ?? [])])
      process.stderr.write(`${line}\n`);
  }

  async #askPlainly(question: Question, mayGoBack: boolean): Promise<Answer | typeof backAnswer> {
    const answer = await prompter.ask(question, mayGoBack);
    const remark = answer === backAnswer ? undefined : remarkOn(question, answer);
    if (remark !== undefined) this.#terminal.say(`note: ${remark}`);
    return answer;
  }

  #format(question: Question, answer: Answer): readonly string[] {
    const paint = this.#terminal.paint.bind(this.#terminal);
    const shown = escapeInvisible(describeAnswer(question, answer));
    const remark = remarkOn(question, answer);
    const text = `${paint('bold', question.message)} ${paint('cyan', shown)}`;
    const paragraphs = remark === undefined ? [text] : [text, `${paint('yellow', 'note:')} ${remark}`];
    const [first, ...others] = wrapQuestion(paragraphs.join('\n'), 2).split('\n');
    return [`${paint('green', '✔')} ${first}`, ...others.map((line) => `  ${line}`)];
  }

  /** The latest answers that fit in this many rows. */
  #latest(rows: number): readonly string[] {
    const all = this.#answered.map(({ lines }) => lines);
    for (let omitted = 0; omitted < all.length; omitted += 1) {
      const count = this.#terminal.paint('dim', `… ${pluralize(omitted, 'earlier answer')}`);
      const lines = [...(omitted === 0 ? [] : [count]), ...all.slice(omitted).flat()];
      if (countRows(lines) <= rows) return lines;
    }
    return [];
  }
}

/** Runs `ask` with a new form, and closes the form afterwards, also after an error. */
export async function withForm<Result>(terminal: Terminal, ask: (form: Form) => Promise<Result>): Promise<Result> {
  const form = new Form(terminal);
  try {
    return await ask(form);
  } finally {
    form.close();
  }
}
