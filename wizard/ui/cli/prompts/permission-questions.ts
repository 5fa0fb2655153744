// Asks for the permissions of a new role, one kind of access at a time.

import type { PlanPermission } from '../../../plan/permissions.ts';
import type { Access } from '../../../plan/plan.ts';
import { accessTypes } from '../../../plan/values.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { quoteValue } from '../../../util/format.ts';
import { checkList, createListQuestion, listAnswer, splitList } from './list-question.ts';
import {
  type Answers,
  type ChoiceQuestion,
  type ChoiceRow,
  createChoiceQuestion,
  type Question,
  type TextQuestion,
} from './question.ts';
import { wildcardFinding } from './role-questions.ts';

const readsEverything = 'read-all';

export const permissionChoices: readonly ChoiceRow[] = [
  ['readwrite', 'read and write a prefix', 'the keys that begin with it; you can name several prefixes'],
  ['read', 'read a prefix', 'including watches; you can name several prefixes'],
  ['write', 'write a prefix', 'without seeing the values'],
  [readsEverything, 'read everything', 'every key, as for an auditor'],
];

/** Where a series of these questions is among the answers. */
export interface PermissionSeries {
  /** The prefix of the questions' ids. */
  readonly id: string;
  /** The id of the question, asked before the series, whose choices include `permissionChoices`. */
  readonly firstId: string;
}

interface Step {
  readonly kindId: string;
  readonly prefixesId: string;
  /** Undefined for reading everything, which needs no prefix. */
  readonly access: Access | undefined;
  /** The question for another permission, which follows this step. */
  readonly next: ChoiceQuestion;
}

const maxSteps = 20;

/**
 * Asks for another permission. It offers no reading once everything can be read, and then has another id, so that an
 * earlier answer is never the default of a list that lacks it.
 */
function anotherQuestion(id: string, readsAll: boolean): ChoiceQuestion {
  const choices = permissionChoices.filter(([kind]) => !readsAll || (kind !== 'read' && kind !== readsEverything));
  const message = 'Another permission?';
  return createChoiceQuestion(readsAll ? `${id}Writing` : id, message, [['no', 'no', 'that is all'], ...choices]);
}

/** The kinds of access that were chosen so far. The series ends at any other answer. */
function stepsOf(answers: Answers, series: PermissionSeries): readonly Step[] {
  const steps: Step[] = [];
  let readsAll = false;
  for (let at = 0; at < maxSteps; at += 1) {
    const kindId = steps.at(-1)?.next.id ?? series.firstId;
    const kind = answers[kindId];
    if (!permissionChoices.some(([value]) => value === kind)) break;
    readsAll ||= kind === readsEverything;
    steps.push({
      kindId,
      prefixesId: `${series.id}Prefixes${at + 1}`,
      access: accessTypes.find((each) => each === kind),
      next: anotherQuestion(`${series.id}Access${at + 2}`, readsAll),
    });
  }
  return steps;
}

function describeMissingSlash(prefix: string): string | undefined {
  const shown = quoteValue(prefix);
  if (!prefix.startsWith('/')) return `${shown} has no leading slash, so it does not cover ${quoteValue(`/${prefix}`)}`;
  if (!prefix.endsWith('/')) return `${shown} has no trailing slash, so it also covers ${quoteValue(`${prefix}2/`)}`;
  return undefined;
}

const maxRemarks = 3;

function prefixRemark(text: string): string | undefined {
  const prefixes = splitList(text);
  if (prefixes.includes('')) return 'the empty prefix covers every key';
  const remarks = prefixes.flatMap((prefix) => describeMissingSlash(prefix) ?? []);
  return remarks.slice(0, maxRemarks).join('; ') || undefined;
}

const checkPrefixes = (text: string): Finding | undefined => checkList(splitList(text), wildcardFinding);

const prefixesQuestion = (id: string, proposal: string): TextQuestion => ({
  ...createListQuestion(id, 'Key prefixes:', proposal, checkPrefixes),
  explanation: 'Separate several with spaces, such as: /shop/ /cart/',
  remark: prefixRemark,
});

/**
 * Returns the questions that follow the first choice of a permission. Empty if that question has another answer.
 * @param proposal - The first prefix to propose.
 */
export function permissionQuestions(answers: Answers, series: PermissionSeries, proposal = ''): readonly Question[] {
  return stepsOf(answers, series).flatMap(({ access, prefixesId, next }, at) => [
    ...(access === undefined ? [] : [prefixesQuestion(prefixesId, at === 0 ? proposal : '')]),
    ...(at + 1 < maxSteps ? [next] : []),
  ]);
}

export type PrefixPermission = PlanPermission & { readonly prefix: string };

/** Returns the permissions that the answers give, one for each prefix. */
export function answeredPermissions(answers: Answers, series: PermissionSeries): readonly PrefixPermission[] {
  const accessTo = new Map<string, Access>();
  for (const { access = 'read', prefixesId, kindId: id } of stepsOf(answers, series))
    for (const prefix of answers[id] === readsEverything ? [''] : listAnswer(answers, prefixesId)) {
      const earlier = accessTo.get(prefix) ?? access;
      accessTo.set(prefix, earlier === access ? access : 'readwrite');
    }
  return [...accessTo].map(([prefix, access]) => ({ access, prefix }));
}

/** Returns the options of `role add`, `user add` or `invite` that give these permissions. */
export const permissionWords = (permissions: readonly PrefixPermission[]): readonly string[] =>
  permissions.map(({ access, prefix }) => `--${access}=${prefix}`);
