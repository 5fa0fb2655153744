import test from 'ava';
import { withRole, withUser } from '../../../wizard/plan/edit-text.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import type { User } from '../../../wizard/plan/plan.ts';
import { printPlan } from '../../../wizard/plan/print.ts';
import { readYamlValue } from '../../../wizard/plan/yaml-text.ts';
import { fc } from '../../support/fast-check.ts';
import { samplePlan } from '../../support/plans.ts';

const head = `version: 1 # the first
cluster: { name: demo }   # as it was written
members:
  - {name: m1, host: 127.0.0.1}
`;

const ann = { name: 'ann', roles: ['root'], key: 'elsewhere' } as const;

/** What stands behind `head`, and what becomes of it. */
const grows = test.macro<[string, string, string]>({
  title: (_, what) => `a plan with ${what} gets one user more`,
  exec(t, _, before, after) {
    t.is(withUser(head + before, ann), head + after);
    t.deepEqual(parsePlanText(head + after, 'plan').plan.access.users.at(-1), { ...ann, password: false });
  },
});

const line = '- { name: ann, roles: [ root ], key: elsewhere }';

test(
  grows,
  'users in lines',
  `access:\n  users: # who\n    - {name: app, roles: [root]} # the app\n    # nobody else\n# the end\n`,
  `access:\n  users: # who\n    - {name: app, roles: [root]} # the app\n    ${line}\n    # nobody else\n# the end\n`,
);
test(
  grows,
  'users in paragraphs, and no line break at the end',
  `access:\n  users:\n  - name: app\n    roles:\n      - root`,
  `access:\n  users:\n  - name: app\n    roles:\n      - root\n  ${line}`,
);

for (const [what, rest] of [
  ['users in one line', 'access: { users: [{ name: app, roles: [root] }] } # who\n'],
  ['no users', 'access:\n  roles: [] # none\n'],
  ['an empty list of users', 'access: { users: [] }\n'],
  ['no access', '# the end\n'],
] as const) {
  test(`a plan with ${what} gets one user more, and keeps its comments`, (t) => {
    const before = parsePlanText(head + rest, 'plan').plan;
    const text = withUser(head + rest, ann);
    const { access, ...others } = parsePlanText(text, 'plan').plan;
    t.deepEqual({ ...others, access: { ...access, users: access.users.slice(0, -1) } }, before);
    t.deepEqual(access.users.at(-1), { ...ann, password: false });
    const comments = (of: string): readonly string[] => of.match(/#.*/g) ?? [];
    t.deepEqual(comments(text), comments(head + rest));
  });
}

test('adding a user with any name and roles adds one line to a printed plan, and changes no other', async (t) => {
  const plan = printPlan(samplePlan('included', 'local', 3));
  const word = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 20 });
  await fc.assert(
    fc.property(word, fc.array(word, { maxLength: 3 }), (name, roles) => {
      const text = withUser(plan, { name, roles });
      const removed = new Set(plan.split('\n'));
      for (const kept of text.split('\n')) removed.delete(kept);
      return removed.size === 0 && text.split('\n').length === plan.split('\n').length + 1;
    }),
  );
  t.pass();
});

test('a new user keeps every field', (t) => {
  const user: Required<User> = {
    name: 'ann',
    roles: ['root'],
    until: { root: '2099-01-01' },
    password: true,
    needsPassword: true,
    application: 'patroni',
    prefix: '/db/',
    longLived: true,
    keyType: 'ed25519',
    key: 'portal',
    recipient: 'age1ann',
  };
  t.like(readYamlValue(withUser(head, user)), { access: { users: [user] } });
});

test(
  grows,
  'an empty list on the line of its field',
  'access:\n  users: [] # who\n  roles: []\n',
  `access:\n  users: # who\n    ${line}\n  roles: []\n`,
);

test('each user and role gets a line of its own in a plan that was printed without any', (t) => {
  let text = printPlan({ ...samplePlan('etcd', 'systemd', 1), access: { roles: [], users: [] } });
  for (const name of ['ann', 'bob', 'cy'])
    text = withUser(withRole(text, { name: `${name}-role`, permissions: [] }), { name, roles: ['root'] });
  const { users, roles } = parsePlanText(text.replace(/^.*name: bob.*\n/gm, ''), 'plan').plan.access;
  t.deepEqual(
    [...users, ...roles].map(({ name }) => name),
    ['ann', 'cy', 'ann-role', 'cy-role'],
  );
});
