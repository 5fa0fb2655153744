import test from 'ava';
import type { AccessDifference } from '../../../wizard/access/access-difference.ts';
import { resolveUser } from '../../../wizard/access/desired/user.ts';
import { compareUserAccess, newPasswordOf, reportDifference } from '../../../wizard/access/difference.ts';
import type { Reporter } from '../../../wizard/dir/session.ts';
import { type Given, stateOf } from './access-state.ts';

const compare = (before: Given, after: Given) => compareUserAccess(stateOf(before).facts, stateOf(after).facts);

function linesOf(difference: readonly AccessDifference[]): string[] {
  const lines: string[] = [];
  const report: Pick<Reporter, 'say' | 'warn'> = {
    say: (text) => lines.push(text.trim()),
    warn: (text) => lines.push(`warning: ${text}`),
  };
  reportDifference(report as Reporter, difference);
  return lines;
}

const annHas = (grants: string): Given => ({ roles: { copy: 'read /ops/' }, users: { ann: grants } });
const logged = {
  kind: 'granted',
  user: 'ann',
  role: 'ops',
  source: 'plan',
  until: '2031-02-01T00:00:00.000Z',
} as const;

const rows: readonly (readonly [title: string, before: Given, after: Given, ...lines: string[]])[] = [
  ['another role with the same keys', annHas('ops'), annHas('copy')],
  ['a pending role', annHas(''), { ...annHas('ops'), storedUsers: { ann: '' } }],
  ['a shorter role beside a longer one', annHas('ops'), annHas('ops, copy 2031-01-31')],
  ['new users', {}, { users: { bob: 'ops', eve: 'ops' } }, 'each of bob, eve gains read prefix /ops/'],
  ['a deleted user', { users: { bob: 'ops' } }, {}, 'bob loses read prefix /ops/'],
  ['a narrowed role', {}, { roles: { team: 'read /a/, read /b/' } }, 'ann loses write prefix /a/'],
  ['a temporary role', {}, annHas('team, ops 2031-01-31'), 'ann gains read prefix /ops/ until 2031-01-31'],
  [
    'a first end date',
    annHas('ops'),
    annHas('ops 2031-01-31'),
    "warning: ann's read prefix /ops/ had no end date, and now ends on 2031-01-31",
  ],
  [
    'a date that was only planned',
    { ...annHas('ops'), events: [logged] },
    annHas('ops'),
    'ann keeps read prefix /ops/ without an end date, instead of until 2031-01-31',
  ],
  [
    'a requested role that the plan takes over',
    { ...annHas('ops'), events: [{ ...logged, source: 'request' }] },
    annHas('ops'),
    'ann keeps read prefix /ops/ without an end date, instead of until 2031-01-31',
  ],
  [
    'another time on the same day',
    annHas('ops 2031-01-31T10:00:00Z'),
    annHas('ops 2031-01-31T10:00:30Z'),
    'ann keeps read prefix /ops/ until 2031-01-31 10:00:30 UTC, instead of until 2031-01-31 10:00 UTC',
  ],
  ['a grant of root', annHas(''), annHas('root 2031-01-31'), 'ann gains the role root until 2031-01-31'],
  [
    'a grant of root beside a permanent role',
    annHas(''),
    annHas('root 2031-01-31, ops'),
    'ann gains the role root until 2031-01-31',
    'ann gains read prefix /ops/',
  ],
  ['the loss of root', annHas('root 2031-01-31'), annHas(''), 'ann loses the role root'],
  [
    'root in the place of a permanent role',
    annHas('ops'),
    annHas('root 2031-01-31'),
    "warning: ann's read prefix /ops/ had no end date, and now ends on 2031-01-31",
    'ann gains the role root until 2031-01-31',
  ],
  ['the date of another role', { ...annHas('ops'), events: [{ ...logged, role: 'copy' }] }, annHas('ops')],
];

for (const [title, before, after, ...lines] of rows)
  test(`the difference in access after ${title}`, (t) => {
    t.deepEqual(linesOf(compare(before, after)), lines);
  });

test("a difference has only the dates that exist, in the plan's format", (t) => {
  const entry = { user: 'ann', access: 'read prefix /ops/' };
  t.deepEqual(compare(annHas(''), annHas('ops')), [{ ...entry, change: 'gains' }]);
  t.deepEqual(compare(annHas('ops 2031-01-31'), annHas('ops 2032-01-31')), [
    { ...entry, change: 'keeps', until: '2032-01-31', previousUntil: '2031-01-31' },
  ]);
});

test('a difference is cut off after twenty lines', (t) => {
  const losses = (length: number): AccessDifference[] =>
    Array.from({ length }, (_, at) => ({ user: `u${at}`, change: 'loses', access: `read key ${at}` }));
  const twenty = [...losses(19), newPasswordOf('ann')];
  t.deepEqual(linesOf(twenty).slice(19), ['ann gains a new password']);
  t.deepEqual(linesOf(losses(22)).slice(20), ['and 2 more changes']);
});

test('a requested role keeps its end date until a command applies the edit that adds it to the plan', (t) => {
  const { facts } = stateOf({ ...annHas('ops'), events: [{ ...logged, source: 'request' }] });
  const grantsWith = (redated: typeof facts.redated) => resolveUser({ ...facts, redated }, 'ann', () => true).grants;
  const planned = [{ role: 'ops', source: 'plan', until: undefined }];
  t.deepEqual(grantsWith(new Map()), [{ role: 'ops', source: 'request', until: logged.until }]);
  t.deepEqual(grantsWith(new Map([['ann', ['ops']]])), planned);
  t.deepEqual(grantsWith(undefined), planned);
});
