import test from 'ava';
import { endDateQuestion, namesQuestion } from '../../../../wizard/ui/cli/prompts/new-users.ts';
import { permissionQuestions } from '../../../../wizard/ui/cli/prompts/permission-questions.ts';
import type { Question } from '../../../../wizard/ui/cli/prompts/question.ts';
import { findingText } from '../../../../wizard/ui/cli/prompts/screen-reader.ts';
import { samplePlan } from '../../../support/plans.ts';

const names = namesQuestion('users', () => samplePlan('etcd', 'systemd', 1));
const [prefixes] = permissionQuestions({ access: 'read' }, { id: 'role', firstId: 'access' });
const endDate = endDateQuestion('until');

const rows: readonly (readonly [question: Question | undefined, typed: string, response: RegExp])[] = [
  [names, 'ann, bob, andy', /^$/],
  [names, 'ann, bob and carol', /^accepted: "and" is read as the name of a user$/],
  [prefixes, '/shop/ /cart/', /^$/],
  [prefixes, '/shop /cart/', /^accepted: "\/shop" has no trailing slash, so it also covers "\/shop2\/"$/],
  [prefixes, 'shop cart/', /^accepted: "shop" has no leading slash.*; "cart\/" has no leading slash/],
  [endDate, 'soon', /^rejected: .*, 30d, never$/],
  [endDate, '30', /^rejected: 30 has no unit; for days, type 30d$/],
  [endDate, '2099-02-30', /^rejected: .*the calendar has no such day/],
  [endDate, '2099-02-30T10:00Z', /^rejected: .*the calendar has no such day/],
  [endDate, '03.02.2099', /^rejected: .* is not a date; examples/],
  [endDate, '2099-02-03 18:00', /^rejected: .*a time needs its zone/],
];

async function respond(question: Question | undefined, typed: string): Promise<string> {
  if (question?.kind !== 'text') throw new Error('not a text question');
  const finding = await question.check(typed);
  if (finding !== undefined) return `rejected: ${findingText(finding)}`;
  const remark = question.remark?.(typed);
  return remark === undefined ? '' : `accepted: ${remark}`;
}

for (const [question, typed, response] of rows)
  test(`the response to "${question?.message} ${typed}"`, async (t) => {
    t.regex(await respond(question, typed), response);
  });
