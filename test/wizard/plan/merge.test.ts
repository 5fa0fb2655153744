import test from 'ava';
import { parse } from 'yaml';
import { describeEdits, listEditedFields } from '../../../wizard/plan/differences.ts';
import { mergeEdits } from '../../../wizard/plan/merge.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { revisionOf, withRevision } from '../../../wizard/plan/revision.ts';
import { withFieldsFrom } from '../../../wizard/plan/selected-fields.ts';
import { fc } from '../../support/fast-check.ts';

type Case = readonly [title: string, base: string, ours: string, theirs: string, merged: string, conflict?: string];

const ann = (fields: string): string => `users: [{ name: ann, ${fields} }]`;

const cases: readonly Case[] = [
  ['edits of two fields', 'a: 1, b: 1', 'a: 2, b: 1', 'a: 1, b: 2', 'a: 2, b: 2'],
  ['the same edit on both sides', 'a: 1', 'a: 2', 'a: 2', 'a: 2'],
  ['two values for one field', 'a: 1', 'a: 2', 'a: 3', 'a: 2', 'a'],
  [
    'a new entry on each side',
    'a: 1',
    'users: [{ name: b }]',
    'a: 1, users: [{ name: c }]',
    'users: [{ name: c }, { name: b }]',
  ],
  [
    'one new entry with a further field',
    '',
    ann('roles: [a]'),
    ann('roles: [a], password: true'),
    ann('roles: [a], password: true'),
  ],
  [
    'one new entry with other roles',
    '',
    ann('roles: [a]'),
    ann('roles: [root]'),
    ann('roles: [root, a]'),
    'users[ann].roles',
  ],
  [
    'a revoked role beside a pending one',
    ann('roles: [a, b]'),
    ann('roles: [b]'),
    ann('roles: [a, b, c]'),
    ann('roles: [b, c]'),
    'users[ann].roles',
  ],
  [
    'a removal on each side',
    ann('roles: [a, b]'),
    ann('roles: [b]'),
    ann('roles: [a]'),
    ann('roles: []'),
    'users[ann].roles',
  ],
  ['a removed entry that was edited', ann('roles: [a]'), 'users: []', ann('roles: [root]'), 'users: []', 'users[ann]'],
  ['an edited entry that was deleted', ann('roles: [a]'), ann('roles: [a, b]'), 'users: []', 'users: []', 'users[ann]'],
  [
    'the last end date removed beside a new one',
    ann('until: { a: x }'),
    ann(''),
    ann('until: { a: x, b: y }'),
    ann('until: { b: y }'),
  ],
  [
    'a new end date where all were deleted',
    ann('until: { a: x }'),
    ann('until: { a: x, b: y }'),
    ann(''),
    ann('until: { b: y }'),
    'users[ann].until',
  ],
];

for (const [title, ...texts] of cases)
  test(`merging ${title}`, (t) => {
    const [base, ours, theirs, value] = texts.slice(0, 4).map((text) => parse(`{ ${text} }`));
    t.deepEqual(mergeEdits({ base, ours, theirs }), { value, conflicts: texts.slice(4) });
  });

const usersWithRoles = fc
  .dictionary(fc.constantFrom('ann', 'bob', 'eve'), fc.subarray(['a', 'b', 'c']))
  .map((users) => ({ users: Object.entries(users).map(([name, roles]) => ({ name, roles })) }));

const grantsOf = (plan: unknown): string[] =>
  ((plan as { users?: { name: string; roles: string[] }[] } | undefined)?.users ?? []).flatMap(({ name, roles }) =>
    roles.map((role) => `${name} ${role}`),
  );

test('a merge returns no grant that either side has removed, and loses none without a conflict', async (t) => {
  await fc.assert(
    fc.property(usersWithRoles, usersWithRoles, usersWithRoles, (base, ours, theirs) => {
      const { value, conflicts } = mergeEdits({ base, ours, theirs });
      const [before, one, other] = [grantsOf(base), grantsOf(ours), grantsOf(theirs)];
      const isKept = (grant: string): boolean =>
        !before.includes(grant) || (one.includes(grant) && other.includes(grant));
      const wanted = [...new Set([...one, ...other])].filter(isKept).sort();
      const merged = grantsOf(value).sort();
      t.deepEqual(merged, conflicts.length === 0 ? wanted : wanted.filter((grant) => merged.includes(grant)));
    }),
  );
});

const text = `version: 1 # of the format
cluster: { name: demo }
members: [{ name: m1, host: 127.0.0.1 }]
access:
  roles: [{ name: a, permissions: [{ access: read, prefix: /a/ }] }]
  users: [{ name: ann, roles: [a] }, { name: bob, roles: [a] }]
`;
const planOf = (source: string) => parsePlanText(source, 'a plan').plan;

for (const [title, source] of Object.entries({
  'block style': text,
  'Windows line endings': text.replaceAll('\n', '\r\n'),
  JSON: JSON.stringify(parse(text)),
  'a quoted key': `"revision": 7\n${text}`,
}))
  test(`the revision is set and raised in a plan with ${title}`, (t) => {
    const raised = withRevision(withRevision(source, 9), 10);
    t.is(revisionOf(raised), 10);
    t.deepEqual(parse(raised), { ...parse(source), revision: 10 });
    t.deepEqual(listEditedFields(planOf(source), planOf(raised)), []);
  });

test('a new revision goes below the version, and no other line changes', (t) => {
  t.is(withRevision(text, 1), text.replace('\n', '\nrevision: 1\n'));
});

test('edits are named by their paths, and defaults that are spelled out are none', (t) => {
  const edited = text
    .replace('name: demo', 'name: demo, engine: included, settings: { log-level: debug }')
    .replace('name: ann, roles: [a] }, { name: bob, roles: [a]', 'name: ann, roles: [root]');
  t.deepEqual(describeEdits(planOf(text), planOf(edited)), [
    'added cluster.settings.log-level',
    'removed a from access.users[ann].roles',
    'added root to access.users[ann].roles',
    'deleted access.users[bob]',
  ]);
});

test('a part of the edits is taken with their revision, and all of them with their comments', (t) => {
  const edited = `revision: 3\n# reviewed\n${text.replace('/a/', '/b/').replace('demo', 'prod')}`;
  t.deepEqual(parse(withFieldsFrom(edited, text, [['access']])), { ...parse(text.replace('/a/', '/b/')), revision: 3 });
  t.is(withFieldsFrom(edited, text, [['access'], ['cluster', 'name']]), edited);
  t.is(withFieldsFrom(edited, text, [['portal']]), text);
});
