import { existsSync } from 'node:fs';
import type { Finding } from '../../finding.js';
import { parsePlanText } from '../../plan/parse.js';
import type { Plan } from '../../plan/plan.js';
import { printPlan } from '../../plan/print.js';
import { quoted, visible } from '../../shown.js';
import { refusalOf } from './answers.js';
import type { Answers, ChoiceQuestion, Question, TextQuestion } from './question.js';

// What the tasks of the wizard are made of.

export interface Task {
  readonly id: string;
  readonly label: string;
  readonly description: string;
  /** Asked in this order. */
  readonly questions: readonly Question[];
  /** Who asks for confirmation: the wizard, or the command itself. None is needed for commands that only read. */
  readonly confirmation: 'here' | 'by the command' | 'not needed';
  /** The words of the command, after `quorate`. */
  readonly command: (answers: Answers) => readonly string[];
}

/** The answers are shown as a command to confirm, so they must be what they look like. */
const invisibleFinding = (value: string): Finding | undefined =>
  visible(value) === value
    ? undefined
    : { what: `${quoted(value)} contains an invisible character`, hint: 'type it instead of pasting it' };

export const text = (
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

export const choice = (
  id: string,
  message: string,
  choices: readonly (readonly [value: string, label: string, description: string])[],
): ChoiceQuestion => ({
  ...{ kind: 'choice', id, message, default: choices[0]?.[0] ?? '' },
  choices: choices.map(([value, label, description]) => ({ value, label, description })),
});

/** For paths that no file can have. */
function pathFinding(path: string): Finding | undefined {
  if (path === '') return { what: 'type the path of a file' };
  // Linux's PATH_MAX.
  if (path.length >= 4096) return { what: `a path has fewer than 4096 characters, this one has ${path.length}` };
  return invisibleFinding(path);
}

export const present = (path: string): Finding | undefined =>
  pathFinding(path) ?? (existsSync(path) ? undefined : { what: `${quoted(path)} does not exist` });

export const absent = (path: string): Finding | undefined =>
  pathFinding(path) ??
  (existsSync(path) ? { what: `${quoted(path)} already exists`, hint: 'name a new file' } : undefined);

/** Why the plan would be refused with an addition to its text. */
export const findingAfter = (plan: Plan, added: (text: string) => string): Finding | undefined =>
  refusalOf(() => {
    parsePlanText(added(printPlan(plan)), 'the plan');
  });
