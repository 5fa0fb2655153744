import { existsSync } from 'node:fs';
import { openPlanText, refuseNewMistakes } from '../../../plan/parse.ts';
import type { Plan } from '../../../plan/plan.ts';
import { printPlan } from '../../../plan/print.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { quoteValue } from '../../../util/format.ts';
import type { Dialogue } from '../../cli/prompts/dialogue.ts';
import { type Answers, invisibleFinding, textAnswer } from '../../cli/prompts/question.ts';
import { expandHome } from './answer-edits.ts';
import { catchAsFinding } from './answers.ts';

// Building blocks for the wizard's menu tasks.

export interface MenuTask extends Dialogue {
  readonly id: string;
  readonly label: string;
  readonly description: string;
}

/** A task without questions. */
export const commandTask = (label: string, description: string, words: readonly string[]): MenuTask => ({
  id: label,
  label,
  description,
  questions: [],
  confirmation: 'not needed',
  command: () => words,
});

/** Rejects invalid file paths. */
function pathFinding(path: string): Finding | undefined {
  if (path === '') return { what: 'type the path of a file' };
  // Linux's PATH_MAX.
  if (path.length >= 4096) return { what: `a path has fewer than 4096 characters, this one has ${path.length}` };
  return invisibleFinding(path);
}

/** Returns an answer as a path. It expands a leading `~/`, since the answer did not pass through a shell. */
export const pathAnswer = (answers: Answers, id: string): string => expandHome(textAnswer(answers, id));

export const checkPathExists = (path: string): Finding | undefined =>
  pathFinding(path) ?? (existsSync(expandHome(path)) ? undefined : { what: `${quoteValue(path)} does not exist` });

export const checkPathAbsent = (path: string): Finding | undefined =>
  pathFinding(path) ??
  (existsSync(expandHome(path)) ? { what: `${quoteValue(path)} already exists`, hint: 'name a new file' } : undefined);

/** Applies `added` to the plan's text, and returns the first validation error of the result, if any. */
export const validatePlanEdit = (plan: Plan, added: (text: string) => string): Finding | undefined =>
  catchAsFinding(() => {
    refuseNewMistakes(openPlanText(added(printPlan(plan)), 'the plan'), plan);
  });
