import test from 'ava';
import {
  withMember,
  withoutMember,
  withoutUser,
  withPortal,
  withRole,
  withUser,
} from '../../../wizard/plan/edit-text.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { readYamlValue } from '../../../wizard/plan/yaml-text.ts';

const head = `version: 1
cluster: { name: demo }   # as it was written
members:
  - {name: m1, host: 10.0.0.1}
  - {name: m2, host: 10.0.0.2}
access:
  roles:
    - { name: w, permissions: [ { access: read, prefix: /a/ } ] }
`;

test('the portal is added to a plan in YAML beside its comments, and to one in JSON as JSON', (t) => {
  const portal = { host: 'localhost', port: 8443, days: 7 };
  const yaml = withPortal(head, portal);
  t.regex(yaml, /# as it was written/);
  const json = withPortal(
    JSON.stringify({ version: 1, cluster: { name: 'demo' }, members: [{ name: 'm1', host: 'a' }] }),
    portal,
  );
  t.like(JSON.parse(json), { version: 1, portal });
  for (const text of [yaml, json]) t.deepEqual(parsePlanText(text, 'plan').plan.portal, portal);
});

const usersOf = (text: string) => parsePlanText(text, 'plan').plan.access.users;

/** Ann goes; what is left says of the others what it said before. */
const goes = test.macro<[string, string, string]>({
  title: (_, what) => `a user is taken out of a plan with ${what}`,
  exec(t, _, before, after) {
    t.is(withoutUser(head + before, 'ann'), head + after);
    t.deepEqual(
      usersOf(head + after),
      usersOf(head + before).filter(({ name }) => name !== 'ann'),
    );
  },
});

test(
  goes,
  'roles that others have by an anchor',
  '  users:\n    - { name: ann, roles: &team [w] }\n    - { name: bob, roles: *team }\n    - { name: eve, roles: *team }\n',
  '  users:\n    - { name: bob, roles: &team [w] }\n    - { name: eve, roles: *team }\n',
);
test(
  goes,
  'such roles in lines of their own',
  '  users:\n    - name: ann\n      roles: &team\n        - w\n    - name: bob # second\n      roles: *team\n',
  '  users:\n    - name: bob # second\n      roles: &team [ w ]\n',
);
test(
  goes,
  'a user that others are merged with',
  '  users:\n    - &base { name: ann, roles: [w] }\n    - { <<: *base, name: bob }\n',
  '  users:\n    - { <<: &base { name: ann, roles: [w] }, name: bob }\n',
);
test(
  goes,
  'indentation and comments of its own',
  '  users:   # who\n        # the team\n        - {name:   bob, roles: [w]}   # first\n        - {name: ann, roles: [ w ]}   # second\n\n# the end\n',
  '  users:   # who\n        # the team\n        - {name:   bob, roles: [w]}   # first\n\n# the end\n',
);
test(goes, 'one user', '  users:\n    - { name: ann, roles: [w] }\n', '  users: []\n');
test(
  goes,
  'Windows line ends',
  '  users:\r\n    - { name: ann, roles: [w] }\r\n    - { name: bob, roles: [w] }\r\n',
  '  users:\r\n    - { name: bob, roles: [w] }\r\n',
);
test(
  goes,
  'users in one line',
  '  users: [{ name: ann, roles: [w] }, { name: bob, roles: [w] }] # who\n',
  '  users: [{ name: bob, roles: [w] }] # who\n',
);

test('editing a JSON plan keeps it JSON, and preserves the unchanged text', (t) => {
  const plan = `{
  "version": 1, "cluster": {"name": "demo"},
  "members": [
    {"name": "m1", "host": "10.0.0.1"}
  ],
  "access": {"roles": [], "users": [
    {"name": "ann", "roles": ["root"]},
    {"name": "bob", "roles": ["root"]}
  ]}
}
`;
  const less = withoutUser(plan, 'ann');
  t.is(less, plan.replace('    {"name": "ann", "roles": ["root"]},\n', ''));
  const more = withUser(less, { name: 'eve', roles: ['root'] });
  t.is(more, less.replace('["root"]}\n', '["root"]},\n    {"name":"eve","roles":["root"]}\n'));
  const joined = withMember(more, { name: 'm2', host: '10.0.0.2', clientPort: 2379, peerPort: 2380, joins: true });
  t.deepEqual(JSON.parse(withoutMember(joined, 'm2')), JSON.parse(more));
});

test('an edit of a list that others share moves its anchor, and an edit of an alias replaces only the alias', (t) => {
  const list = '[{ name: ann, roles: [w] }]';
  const shared = `${head}  users: &people ${list}\npeople: *people\n`;
  t.is(withoutUser(shared, 'ann'), `${head}  users: []\npeople: &people ${list}\n`);
  const aliased = `people: &people ${list}\n${head}  users: *people\n`;
  t.is(withoutUser(aliased, 'ann'), aliased.replace('*people', '[]'));
});

test('a value with a line break is written on one line', (t) => {
  for (const prefix of ['/a\nb/', '/a\r\nb/', '\n', `/${'long '.repeat(20)}\n\n/`]) {
    const role = { name: 'r', permissions: [{ access: 'read', prefix }] } as const;
    const text = withRole('access:\n  roles:\n    - { name: w }\n', role);
    t.deepEqual(readYamlValue(text), { access: { roles: [{ name: 'w' }, role] } });
    t.is(text.split('\n').length, 5);
  }
});

test('removing an absent user or member leaves the plan unchanged', (t) => {
  t.is(withoutUser(head, 'ann'), head);
  t.is(withoutMember(head, 'm3'), head);
});
