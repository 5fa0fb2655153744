import test from 'ava';
import { chooseRows, grantsLike } from '../../../wizard/operations/users/copied-access.ts';
import type { Invitee } from '../../../wizard/operations/users/invitees.ts';
import type { UserGrants } from '../../../wizard/operations/users/new-user.ts';
import { type Given, stateOf } from './access-state.ts';

const format = ({ roles, until }: UserGrants): string =>
  roles.map((role) => `${role} ${until?.[role] ?? ''}`.trim()).join(', ');

const models: Readonly<Record<string, readonly [Given, string | RegExp]>> = {
  'each role with its own end date': [{ users: { ann: 'team 2031-01-31, ops' } }, 'team 2031-01-31, ops'],
  'no role that has ended': [{ users: { ann: 'team 2029-06-01, ops' }, storedUsers: { ann: 'team, ops' } }, 'ops'],
  'no role that was revoked with etcdctl': [{ users: { ann: 'team, ops' }, storedUsers: { ann: 'ops' } }, 'ops'],
  "the plan's roles while the store is down": [
    { users: { ann: 'team 2029-06-01, ops' }, storedUsers: { ann: null }, unreachable: 'down' },
    'ops',
  ],
  'nothing from a user without roles': [{ users: { ann: '' } }, /ann has no role/],
  'nothing if the plan lacks a role': [
    { storedUsers: { ann: 'team, tool' }, storedRoles: { tool: '' } },
    /tool, which is not in the plan/,
  ],
};

for (const [title, [given, expected]] of Object.entries(models))
  test(`--like copies ${title}`, (t) => {
    const copy = (): string => format(grantsLike(stateOf(given), 'ann'));
    if (expected instanceof RegExp) t.throws(copy, { message: expected });
    else t.is(copy(), expected);
  });

test('--like with --until takes the earlier date for each role', (t) => {
  const state = stateOf({ users: { ann: 'team, root 2030-01-31, ops 2032-01-31' } });
  t.is(format(grantsLike(state, 'ann', '2031-01-31')), 'team 2031-01-31, root 2030-01-31, ops 2031-01-31');
});

const row = (name: string, roles: string, until?: string): Invitee => ({
  name,
  roles: roles === '' ? [] : [roles],
  until,
});

const files: Readonly<Record<string, readonly [Given, readonly Invitee[], string]>> = {
  'gives each row its own role and date': [
    {},
    [row('bo', 'team'), row('cy', 'ops', '2031-01-31')],
    'bo: team; cy: ops 2031-01-31',
  ],
  "keeps an existing user's roles for an empty cell": [{}, [row('ann', '')], 'ann: team'],
  'uses the row of a user whose roles an interrupted run has not granted': [
    { storedUsers: { ann: '' } },
    [row('ann', 'team')],
    'ann: team',
  ],
  'skips a user whose role was revoked with etcdctl': [
    { storedUsers: { ann: '' }, events: [{ kind: 'granted', user: 'ann', role: 'team', source: 'plan' }] },
    [row('ann', 'team')],
    'ann no longer has the role team',
  ],
  'skips a user with one role that has ended': [
    { users: { ann: 'team, ops 2029-01-31' } },
    [{ name: 'ann', roles: ['team', 'ops'] }],
    'ann no longer has the role ops',
  ],
  'skips a removed user': [{ removed: ['bo'] }, [row('bo', 'team')], 'bo was removed'],
  'skips a user with other roles': [{}, [row('ann', 'ops')], 'ann has other roles: team'],
  'skips an invited user': [
    { fields: { ann: { key: 'portal' } } },
    [row('ann', 'team')],
    'ann was invited, and gets kits from the portal',
  ],
  'skips a revoked kit': [{ users: { lost: 'team' } }, [row('lost', 'team')], 'lost has a revoked kit'],
};

for (const [title, [given, rows, expected]] of Object.entries(files))
  test(`--from ${title}`, (t) => {
    const { grants, skipped } = chooseRows(stateOf(given), rows, ['lost']);
    const lines = [
      ...[...grants].map(([name, each]) => `${name}: ${format(each)}`),
      ...skipped.map(({ name, reason }) => `${name} ${reason}`),
    ];
    t.is(lines.join('; '), expected);
  });

test('--from lists all new users without a role', (t) => {
  t.throws(() => chooseRows(stateOf({}), [row('bo', ''), row('ann', ''), row('cy', '')], []), {
    message: /no role: bo, cy$/,
  });
});
