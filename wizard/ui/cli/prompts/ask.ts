import { setTimeout as delay } from 'node:timers/promises';
import type { DistinctQuestion } from 'inquirer';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { whilePrompting } from '../prompting.ts';
import { questionColumns, wrapQuestion } from '../wrap.ts';
import {
  type Answer,
  backAnswer,
  type Choice,
  type ChoiceQuestion,
  hasNumericLabels,
  type Prompter,
  type Question,
} from './question.ts';
import { askWithPlainPrompt, EndOfInputError, findingText, usesPlainPrompts } from './screen-reader.ts';
import { countRows } from './screen-rows.ts';
import { askInTwoMenus } from './two-menus.ts';

// The only file that uses inquirer, which is loaded at the first prompt. Prompts go to stderr: stdout is for results.

type Prompt = DistinctQuestion<{ answer: Answer }> & { readonly type: string };
type PromptFunction = (config: object, context: object) => Promise<unknown>;
type Judged = Question & { check(value: string): Promise<Finding | undefined> };

/** The width of the `> ` before a validation message. */
const margin = 2;
/** The key of the answer in inquirer's result. */
const name = 'answer';

const validator = (question: Judged) => async (value: string) => {
  const finding = await question.check(question.kind === 'secret' ? value : value.trim());
  return finding === undefined ? true : wrapQuestion(findingText(finding), margin);
};

/** Whether a text fits after the last line of a message. */
const fitsBeside = (message: string, text: string): boolean =>
  margin + (message.split('\n').at(-1) ?? '').length + 1 + text.length < questionColumns();

/** Wraps a question's message, and appends a line break if its default would not fit on the last line. */
function fitted({ message, default: proposal }: Question): string {
  const text = wrapQuestion(message, margin);
  return fitsBeside(text, `(${typeof proposal === 'string' ? proposal : 'Y/n'}) `) ? text : `${text}\n `;
}

/** The rows that a text takes in a prompt. */
const rowsOf = (text: string): number => countRows(wrapQuestion(text, margin).split('\n'));

/** The rows that a menu needs besides its choices: the message, an empty line, a description, and the keys. */
const frameRows = ({ message, choices }: ChoiceQuestion): number =>
  rowsOf(message) + 2 + Math.max(...choices.map(({ description }) => rowsOf(description)));

/** The rows that are kept free for typing an answer, and for the reason why it is rejected. */
const typingRows = 10;

/** The most rows that a prompt is expected to take. */
export const promptRows = (question: Question): number =>
  question.kind === 'choice'
    ? frameRows(question) + question.choices.length
    : rowsOf(`${question.message} ${question.default}`) + typingRows;

/** Formats a line of a menu. A detail is aligned with the others, and shortened to fit. */
function menuLine({ label, detail }: Choice, { choices }: ChoiceQuestion): string {
  if (detail === undefined) return label;
  const labelWidth = Math.max(...choices.map((each) => (each.detail === undefined ? 0 : each.label.length)));
  const line = `${label.padEnd(labelWidth)}  ${detail}`;
  const width = questionColumns() - margin - 1;
  return line.length > width ? `${line.slice(0, width - 1)}…` : line;
}

/** A menu scrolls if the screen is too small for it, but shows at least this many choices. */
const minPageSize = 3;

function menuOf(question: ChoiceQuestion, room: number): Prompt {
  const message = wrapQuestion(question.message, margin);
  const choices = question.choices.map((choice) => ({
    value: choice.value,
    name: menuLine(choice, question),
    description: wrapQuestion(choice.description),
    // inquirer shows this text once the choice is selected.
    short: fitsBeside(message, choice.label) ? choice.label : `\n  ${choice.label}`,
  }));
  const pageSize = Math.max(minPageSize, room - frameRows(question));
  const menu = { name, message, default: question.default, pageSize } as const;
  if (!hasNumericLabels(question)) return { type: 'select', ...menu, choices };
  // A select prompt would treat a typed digit as a line number.
  const source = (typed = '') => choices.filter(({ name }) => name.toLowerCase().startsWith(typed.toLowerCase()));
  return { type: 'search', ...menu, source };
}

function promptOf(question: Question, room: number): Prompt {
  switch (question.kind) {
    case 'text':
      return {
        type: 'input',
        name,
        message: fitted(question),
        default: question.default,
        ...(question.isList && question.isRepeated && { prefill: 'editable' }),
        validate: validator(question),
      };
    case 'choice':
      return menuOf(question, room);
    case 'yes-no':
      return { type: 'confirm', name, message: fitted(question), default: question.default };
    case 'secret':
      return {
        type: 'password',
        name,
        message: wrapQuestion(question.message, margin),
        mask: true,
        validate: validator(question),
      };
  }
}

/** The place of a prompt in a form, which prints the answer itself. */
interface Placement {
  /** The most rows that the prompt may take. */
  readonly room: number;
  /** Called just before the prompt appears. */
  readonly drawAbove: () => void;
}

/** Runs a prompt. Clears it from the screen if it is aborted, or is part of a form. */
async function prompt(question: Prompt, signal: AbortSignal, placement?: Placement): Promise<Answer> {
  const { createPromptModule } = await import('inquirer');
  placement?.drawAbove();
  const ask = createPromptModule({ output: process.stderr, signal });
  const builtIn = ask.prompts[question.type] as PromptFunction;
  // inquirer copies its options before a prompt starts, but whether to clear it is only known when it ends.
  const clearing: PromptFunction = (config, context) =>
    builtIn(config, {
      ...context,
      get clearPromptOnDone() {
        return signal.aborted || placement !== undefined;
      },
    });
  ask.registerPrompt(question.type, clearing);
  return (await ask([question]))[name];
}

/** inquirer throws this error when Ctrl-C or Ctrl-D is typed. */
const isExit = (error: unknown): boolean => error instanceof Error && error.name === 'ExitPromptError';

let ignoresTypeAhead = false;
const drainMs = 50;

/**
 * Discards pending input before the next prompt, so that keys pressed during a slow check don't answer a question that
 * the user has not seen.
 */
export function ignoreTypeAhead(): void {
  ignoresTypeAhead = true;
}

async function drainInput(): Promise<void> {
  ignoresTypeAhead = false;
  process.stdin.resume();
  await delay(drainMs);
  process.stdin.pause();
}

async function askOnScreen(
  question: Question,
  mayGoBack: boolean,
  placement?: Placement,
): Promise<Answer | typeof backAnswer> {
  if (ignoresTypeAhead) await drainInput();
  const closing = new AbortController();
  const { signal } = closing;
  const onTerminate = (): void => closing.abort(new EndOfInputError());
  const onKey = (_: unknown, key: { readonly name?: string } | undefined): void => {
    if (mayGoBack && key?.name === 'escape') closing.abort();
  };
  // inquirer submits the first line of a paste and drops the rest, so collect the other lines here.
  let furtherLines = '';
  const onData = (chunk: Buffer | string): void => {
    const [, rest] = /[\r\n](.*)/s.exec(String(chunk)) ?? [];
    if (rest !== undefined) furtherLines = ` ${rest.replace(/\s+/g, ' ')}`;
  };
  if (question.kind === 'text' && question.isList) process.stdin.prependListener('data', onData);
  process.stdin.on('keypress', onKey);
  process.once('SIGTERM', onTerminate);
  try {
    const room = placement?.room ?? (process.stderr.rows || 24) - 1;
    const answer = await prompt(promptOf(question, room), signal, placement);
    return typeof answer === 'string' && question.kind !== 'secret' ? (answer + furtherLines).trim() : answer;
  } catch (error) {
    if (signal.reason instanceof EndOfInputError) throw signal.reason;
    if (signal.aborted) return backAnswer;
    throw error;
  } finally {
    process.stdin.off('keypress', onKey).off('data', onData);
    process.off('SIGTERM', onTerminate);
  }
}

/**
 * Creates the error for a cancelled prompt. It does not claim that nothing was changed, which only a caller can know.
 */
const cancelled = (cause: unknown): WizardError =>
  new WizardError('cancelled', 'cancelled', { hint: 'the same command asks again', cause, atPrompt: true });

/** Prompts with inquirer, or line by line in plain mode. Secrets always use inquirer, which hides the input. */
async function askOnce(
  question: Question,
  mayGoBack: boolean,
  placement?: Placement,
): Promise<Answer | typeof backAnswer> {
  const plain = usesPlainPrompts() && question.kind !== 'secret';
  try {
    return await whilePrompting(() =>
      plain ? askWithPlainPrompt(question, mayGoBack) : askOnScreen(question, mayGoBack, placement),
    );
  } catch (error) {
    if (!isExit(error) && !(error instanceof EndOfInputError)) throw error;
    throw cancelled(error);
  }
}

/** Asks a question, in a form if it has a placement. */
export function askBelow(
  question: Question,
  mayGoBack: boolean,
  placement?: Placement,
): Promise<Answer | typeof backAnswer> {
  const ask: Prompter['ask'] = (each, isReversible) => askOnce(each, isReversible, placement);
  return question.kind === 'choice' && question.shown !== undefined
    ? askInTwoMenus(ask, question, mayGoBack)
    : ask(question, mayGoBack);
}

export const prompter: Prompter = { ask: (question, mayGoBack) => askBelow(question, mayGoBack) };

const askOne = (question: Question): Promise<Answer | typeof backAnswer> => prompter.ask(question, false);

/**
 * Prompts for one of several choices. The first is the default.
 * @throws {@link WizardError} `cancelled` on Ctrl-C or Ctrl-D.
 */
export const chooseOne = async (message: string, choices: ChoiceQuestion['choices']): Promise<string> =>
  String(await askOne({ kind: 'choice', id: 'choice', message, choices, default: choices[0]?.value ?? '' }));

/**
 * Asks a yes/no question that defaults to yes.
 * @throws {@link WizardError} `cancelled` on Ctrl-C or Ctrl-D.
 */
export async function confirm(message: string): Promise<boolean> {
  return (await askOne({ kind: 'yes-no', id: 'confirm', message, default: true })) === true;
}

/**
 * Asks a yes/no question that defaults to no.
 * @throws {@link WizardError} `cancelled` on Ctrl-C or Ctrl-D.
 */
export async function confirmChange(message: string): Promise<boolean> {
  return (await askOne({ kind: 'yes-no', id: 'change', message, default: false })) === true;
}

/**
 * Prompts twice for a hidden value. Returns an empty string if the user only presses Enter.
 * @param object - Returns a finding if the value is not acceptable.
 * @throws {@link WizardError} `cancelled` on Ctrl-C or Ctrl-D.
 */
export async function askNewSecret(message: string, object: (value: string) => Finding | undefined): Promise<string> {
  const ask = (text: string, check: (value: string) => Finding | undefined): Promise<Answer | typeof backAnswer> =>
    askOne({ kind: 'secret', id: 'secret', message: text, default: '', check: async (value) => check(value) });
  const first = String(await ask(message, (value) => (value === '' ? undefined : object(value))));
  if (first === '') return first;
  await ask('The same again', (value) => (value === first ? undefined : { what: 'the entries do not match' }));
  return first;
}

/**
 * Prompts once for a hidden value.
 * @throws {@link WizardError} `cancelled` on Ctrl-C or Ctrl-D.
 */
export const askExistingSecret = async (message: string): Promise<string> =>
  String(await askOne({ kind: 'secret', id: 'secret', message, default: '', check: async () => undefined }));
