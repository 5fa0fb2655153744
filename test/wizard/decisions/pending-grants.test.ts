// What the plan file has after a command's edit was merged with pending edits.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { keepRevokedAccess } from '../../../wizard/access/pending-grants.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { draftPlan } from '../../../wizard/dir/plan-draft.ts';
import { withUsers } from '../../../wizard/plan/edit-text.ts';
import { mergeEdits } from '../../../wizard/plan/merge.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { recordPlan } from '../../support/record.ts';
import { listIn, permissionsIn } from './access-state.ts';
import { createPlan, writePlan } from './fixtures.ts';

/**
 * `team: read /a/; @ann: team 2031-01-31, ops; #staff: team; ?: team` has a role, a user, a group of single sign-on, and
 * the roles that can be requested.
 */
function planOf(text: string) {
  const entries = text.split('; ').map((entry) => entry.split(/: ?/) as [string, string]);
  const marked = (mark: string) => entries.flatMap(([name, list]) => (name[0] === mark ? [[name.slice(1), list]] : []));
  const users = marked('@').map(([name, list = '']) => {
    const grants = listIn(list).map((grant) => grant.split(' '));
    const dated = grants.filter((grant) => grant.length > 1);
    return { name, roles: grants.map(([role]) => role), ...(dated.length > 0 && { until: Object.fromEntries(dated) }) };
  });
  const roles = entries.flatMap(([name, list]) => (/^\w/.test(name) ? { name, permissions: permissionsIn(list) } : []));
  const groups = Object.fromEntries(marked('#').map(([name, list = '']) => [name, listIn(list)]));
  const requests = { roles: marked('?').flatMap(([, list = '']) => listIn(list)) };
  return { access: { roles, users }, portal: { signIn: { roles: groups }, requests } };
}

const a = 'a: readwrite /a/';
const b = 'b: readwrite /a/';

const cases: Readonly<Record<string, readonly [base: string, ours: string, theirs: string, expected: string]>> = {
  'a revoked role does not return under a new name': [
    `${a}; @ann: a; @bob: a`,
    `${a}; @ann:; @bob: a`,
    `${b}; @ann: b 2031-01-31; @bob: b`,
    `${b}; @ann:; @bob: b`,
  ],
  'nor if a temporary role hides the loss': [
    `${a}; t: readwrite /a/; @ann: a, t 2030-06-30`,
    `${a}; t: readwrite /a/; @ann: t 2030-06-30`,
    `${b}; t: readwrite /a/; @ann: b, t 2030-06-30`,
    `${b}; t: readwrite /a/; @ann: t 2030-06-30`,
  ],
  'nor through a later date of that role': [
    `${a}; ${b}; @ann: a, b 2030-06-30`,
    `${a}; ${b}; @ann: b 2030-06-30`,
    `${a}; ${b}; @ann: a, b`,
    `${a}; ${b}; @ann: b 2030-06-30`,
  ],
  'nor through another role of the user': [
    `${a}; o: read /o/; @ann: a, o`,
    `${a}; o: read /o/; @ann: o`,
    `${a}; o: read /o/, read /a/, read /p/; @ann: a, o`,
    `${a}; o: read /o/, read /p/; @ann: o`,
  ],
  'which the user keeps if it was renamed too': [
    `${a}; o: read /o/; @ann: a, o`,
    `${a}; o: read /o/; @ann: o`,
    `${a}; p: read /o/, read /a/; @ann: a, p`,
    `${a}; p: read /o/; @ann: p`,
  ],
  'a renamed role loses the revoked permission': [
    `${a}; @ann: a, root`,
    'a: read /a/; @ann: a, root',
    `${b}; @ann: b, root`,
    'b: read /a/; @ann: b, root',
  ],
  'also if only a group has it': [
    `${a}; #staff: a`,
    'a: read /a/; #staff: a',
    `${b}; #staff: b`,
    'b: read /a/; #staff: b',
  ],
  'or if it can only be requested': [`${a}; ?: a`, 'a: read /a/; ?: a', `${b}; ?: b`, 'b: read /a/; ?: b'],
  "another user's renamed role stays whole": [
    `${a}; ${b}; @ann: a; @bob: b`,
    `a: read /a/; ${b}; @ann: a; @bob: b`,
    `${a}; c: readwrite /a/; @ann: a, c; @bob: c`,
    'a: read /a/; c: readwrite /a/; @ann: a; @bob: c',
  ],
  'a pending date goes with its role': [`${a}; @ann: a`, `${a}; @ann:`, `${a}; @ann: a 2031-01-31`, `${a}; @ann:`],
  'an unrelated role stays pending': [
    `${a}; @ann: a, root`,
    `${a}; @ann:`,
    `${a}; o: read /o/; @ann: a, root, o`,
    `${a}; o: read /o/; @ann: o`,
  ],
  'so does the successor of a role that had ended': [
    `${a}; ${b}; @ann: a 2029-01-31`,
    `${a}; ${b}; @ann:`,
    `${a}; ${b}; @ann: a 2029-01-31, b`,
    `${a}; ${b}; @ann: b`,
  ],
};

for (const [title, [before, after, pending, expected]] of Object.entries(cases))
  test(`pending edits: ${title}`, (t) => {
    const [base, ours, theirs] = [before, after, pending].map(planOf);
    const merged = mergeEdits({ base, ours, theirs }).value;
    t.deepEqual(keepRevokedAccess(new Date('2030-01-01'))({ base, ours, merged }).value, planOf(expected));
  });

test('a command replaces the end date that an interrupted command has left in the plan file', async (t) => {
  const dir = temporaryFolder(t);
  writePlan(dir, createPlan({}));
  await recordPlan(dir);
  const file = join(dir, 'quorate.yaml');
  const addKim = (until: string) => (text: string) =>
    withUsers(text, [{ name: 'kim', roles: ['root'], until: { root: until }, password: false }]);
  const applied = readFileSync(file, 'utf8');
  writeFileSync(file, (await draftPlan({ dir, dirState: onDisk(dir) }, addKim('2098-01-31'))).texts?.file ?? '');
  const { texts } = await draftPlan({ dir, dirState: onDisk(dir) }, addKim('2099-01-31'));
  t.regex(texts?.file ?? '', /2099-01-31/);
  t.is(texts?.warning, undefined);

  writeFileSync(file, addKim('2098-01-31')(applied));
  await t.throwsAsync(
    draftPlan({ dir, dirState: onDisk(dir) }, addKim('2099-01-31')),
    { code: 'plan-differs' },
    'an edit by hand',
  );
});
