// Asks for the permissions of a new role, one kind of access at a time.

import type { PlanPermission } from '../../../plan/permissions.ts';
import type { Access } from '../../../plan/plan.ts';
import { accessTypes } from '../../../plan/values.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { quoteValue } from '../../../util/format.ts';
import { checkList, createListQuestion, listAnswer, splitList } from './list-question.ts';
import { type Answers, type ChoiceRow, createChoiceQuestion, type Question, type TextQuestion } from './question.ts';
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
}

const maxSteps = 20;

const kindId = ({ id, firstId }: PermissionSeries, at: number): string => (at === 0 ? firstId : `${id}Access${at + 1}`);

/** The kinds of access that were chosen so far. The series ends at any other answer. */
function stepsOf(answers: Answers, series: PermissionSeries): readonly Step[] {
  const steps: Step[] = [];
  for (let at = 0; at < maxSteps; at += 1) {
    const kind = answers[kindId(series, at)];
    if (!permissionChoices.some(([value]) => value === kind)) break;
    const access = accessTypes.find((each) => each === kind);
    steps.push({ kindId: kindId(series, at), prefixesId: `${series.id}Prefixes${at + 1}`, access });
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

const anotherQuestion = (id: string): Question =>
  createChoiceQuestion(id, 'Another permission?', [['no', 'no', 'that is all'], ...permissionChoices]);

/**
 * Returns the questions that follow the first choice of a permission. Empty if that question has another answer.
 * @param proposal - The first prefix to propose.
 */
export function permissionQuestions(answers: Answers, series: PermissionSeries, proposal = ''): readonly Question[] {
  return stepsOf(answers, series).flatMap(({ access, prefixesId }, at) => [
    ...(access === undefined ? [] : [prefixesQuestion(prefixesId, at === 0 ? proposal : '')]),
    ...(at + 1 < maxSteps ? [anotherQuestion(kindId(series, at + 1))] : []),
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
