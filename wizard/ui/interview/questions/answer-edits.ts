// Converts answers to edits of plan fields. They come from the options of `init`, or from "Change something".

import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { type FieldEdit, parseAssignment } from '../../../plan/field-edits.ts';
import { applyTypedEdits, resolveSshFile, sanEdit } from '../../../plan/typed-edits.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { quoteValue } from '../../../util/format.ts';
import { type Answers, textAnswer } from '../../cli/prompts/question.ts';

export const expandHome = (path: string): string => path.replace(/^~(?=\/)/, homedir());

/** The answer that restores the default. An empty answer can't, because Enter keeps the earlier answer. */
export const noEditAnswer = '-';

const quotedPart = /"([^"]*)"|'([^']*)'|\\(')/g;
const word = /(?:"[^"]*"|'[^']*'|\\'|[^\s"'])+/g;

/** Splits at spaces outside of quotes, as a shell does. */
export function splitWords(text: string): readonly string[] {
  if (text.replace(word, '').trim() !== '') throw usageError(`${quoteValue(text)} lacks a closing quote`);
  return (text.match(word) ?? []).map((each) => each.replace(quotedPart, '$1$2$3'));
}

type EditReader = (text: string, answers: Answers) => readonly FieldEdit[];

const assignmentsBelow =
  (prefix: string): EditReader =>
  (text) =>
    splitWords(text).map((typed) => {
      if (!typed.includes('='))
        throw usageError(`${quoteValue(typed)} is not NAME=VALUE`, 'put a value with spaces in quotes');
      // Also accept a full path that starts with `cluster.`, because hints show fields in that form.
      const assignment = typed.startsWith('cluster.') ? typed : prefix + typed.replace(/^--/, '');
      return resolveSshFile(parseAssignment(assignment));
    });

/** The parser for each answer that edits the plan, by answer id. Edits are applied in this order. */
const editReaders = {
  dataDir: (text, { run }) => [
    {
      path: ['cluster', 'dataDir'],
      value: run === 'local' ? resolve(expandHome(text)) : text.replace(/(?<=.)\/$/, ''),
    },
  ],
  settings: assignmentsBelow('cluster.settings.'),
  unit: assignmentsBelow(''),
  pod: assignmentsBelow('cluster.pod.resources.'),
  keyType: (text) => [{ path: ['pki', 'keyType'], value: text }],
  fields: assignmentsBelow(''),
  /** Applied after `fields`, which may replace the members' addresses. */
  san: (text) => [sanEdit(text)],
  /** Separate from `fields`, because the preflight checks need those edits before the users are known. */
  accessFields: assignmentsBelow(''),
} satisfies Record<string, EditReader>;

export type EditId = keyof typeof editReaders;

export const hasAnswer = (answers: Answers, id: string): boolean =>
  !['', noEditAnswer].includes(textAnswer(answers, id));

/**
 * Parses the answers that edit plan fields.
 * @throws {@link WizardError} `usage` if one of them is malformed.
 */
export const editsFromAnswers = (answers: Answers): readonly FieldEdit[] =>
  Object.entries<EditReader>(editReaders).flatMap(([id, read]) =>
    hasAnswer(answers, id) ? read(textAnswer(answers, id), answers) : [],
  );

/**
 * Applies the answers' edits to a plan. The result still has to be validated with `parsePlan`.
 * @throws {@link WizardError} `usage` if an edit is malformed.
 */
export const applyAnswerEdits = (plan: object, answers: Answers): unknown =>
  applyTypedEdits(plan, editsFromAnswers(answers));
