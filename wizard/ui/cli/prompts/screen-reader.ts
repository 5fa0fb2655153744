import { createInterface } from 'node:readline';
import type { Finding } from '../../../util/errors/finding.ts';
import { quoteValue } from '../../../util/format.ts';
import { plainModeVariable } from '../terminal.ts';
import { wrapQuestion } from '../wrap.ts';
import { type Answer, backAnswer, type ChoiceQuestion, hasNumericLabels, type Question } from './question.ts';

// Questions line by line, for screen readers: nothing on the screen is redrawn.

/** Thrown when the user presses Ctrl-C or Ctrl-D at a prompt. */
export class EndOfInputError extends Error {}

export const usesPlainPrompts = (): boolean => (process.env[plainModeVariable] ?? '') !== '';

export const findingText = ({ what, hint }: Finding): string => (hint === undefined ? what : `${what}; ${hint}`);

/** What is typed to go back. */
const backWord = '<';

export async function askWithPlainPrompt(question: Question, mayGoBack: boolean): Promise<Answer | typeof backAnswer> {
  if (question.kind === 'choice') for (const line of menuLines(question)) say(line);
  const ways = `${proposal(question)}${mayGoBack ? `, ${backWord} to go back` : ''}`;
  for (;;) {
    const typed = (await readLine(`${wrapQuestion(`${question.message.replace(/:$/, '')} [${ways}]:`)} `)).trim();
    if (mayGoBack && typed === backWord) return backAnswer;
    const read = await understand(question, typed);
    if ('answer' in read) return read.answer;
    say(findingText(read.finding));
  }
}

const say = (line: string): boolean => process.stderr.write(`${wrapQuestion(line)}\n`);

/** Formats the choices, one per line. They are numbered unless a label begins with a digit. */
function menuLines(question: ChoiceQuestion): readonly string[] {
  const numbered = !hasNumericLabels(question);
  return question.choices.map(
    ({ label, detail, description }, at) =>
      (numbered ? `${at + 1}: ` : '') + [label, detail, description].filter(Boolean).join(', '),
  );
}

function proposal(question: Question): string {
  if (question.kind === 'yes-no') return `yes or no, Enter: ${question.default ? 'yes' : 'no'}`;
  if (question.kind !== 'choice') return question.default === '' ? 'no default' : `Enter: ${question.default}`;
  const preset = question.choices.findIndex(({ value }) => value === question.default);
  return hasNumericLabels(question)
    ? `one of these, Enter: ${question.choices[preset]?.label}`
    : `a number, Enter: ${preset + 1}`;
}

type Read = { readonly answer: Answer } | { readonly finding: Finding };

async function understand(question: Question, typed: string): Promise<Read> {
  switch (question.kind) {
    case 'choice':
      return typed === '' ? { answer: question.default } : chosen(question, typed);
    case 'yes-no': {
      if (typed === '') return { answer: question.default };
      if (/^(y|yes|n|no)$/i.test(typed)) return { answer: /^y/i.test(typed) };
      return { finding: { what: `${quoteValue(typed)} is neither yes nor no` } };
    }
    case 'text':
    case 'secret': {
      const answer = typed === '' ? question.default : typed;
      const finding = await question.check(answer);
      return finding === undefined ? { answer } : { finding };
    }
  }
}

/** Finds a choice by its label, or by its line number if no label begins with a digit. */
function chosen(question: ChoiceQuestion, typed: string): Read {
  const { choices } = question;
  const numbered = !hasNumericLabels(question);
  const byNumber = numbered && /^\d+$/.test(typed) ? choices[Number(typed) - 1] : undefined;
  const choice = choices.find(({ label }) => label === typed) ?? byNumber;
  if (choice !== undefined) return { answer: choice.value };
  const wanted = numbered
    ? `a number from 1 to ${choices.length}`
    : `one of ${choices.map(({ label }) => label).join(', ')}`;
  return { finding: { what: `${quoteValue(typed)} is not ${wanted}` } };
}

/**
 * Reads one line from stdin.
 * @throws {@link EndOfInputError} on Ctrl-C, Ctrl-D or SIGTERM.
 */
function readLine(prompt: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const input = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
    const end = (): void => {
      process.off('SIGINT', end).off('SIGTERM', end);
      input.close();
      reject(new EndOfInputError());
    };
    process.once('SIGINT', end).once('SIGTERM', end);
    input.once('close', end);
    process.stderr.write(prompt);
    input.once('line', (line) => {
      resolve(line);
      end();
    });
  });
}
