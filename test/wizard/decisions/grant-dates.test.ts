import test from 'ava';
import { fromPlanPermission } from '../../../wizard/members/client/permissions.ts';
import { AccessDecision } from '../../../wizard/operations/users/decision.ts';
import {
  findShortenedAccess,
  keepEndDates,
  presentEndOfPermission,
  presentEndOfRole,
} from '../../../wizard/operations/users/end-dates.ts';
import { decideGrant, hasEndDatesFor } from '../../../wizard/operations/users/grant-decisions.ts';
import type { AccessState } from '../../../wizard/operations/users/state.ts';
import { type Given, permissionsIn, stateOf, testDecisions } from './access-state.ts';
import { approved, reader, requestOf } from './grant-requests.ts';

const soon = '2030-02-01T00:00:00.000Z';
const past = '2029-01-01T00:00:00.000Z';
const requested = (user: string, until: string) =>
  ({ kind: 'granted', user, role: 'root', source: 'request', until }) as const;
const approvedWith = (roles: string, ...events: NonNullable<Given['events']>): Given => ({
  storedUsers: { kim: roles },
  events: [...(approved.events ?? []), ...events],
});
const briefRoot: Given = { users: { ann: 'team, root 2030-01-31' } };
const briefReader = reader('read /c/', 'team, ann-reader 2030-01-31');

/** New access gets the date after `usually`. */
function grantUsually(state: AccessState, text: string) {
  const [request = '', usual] = text.split(' usually ');
  return decideGrant(state, requestOf(request), usual);
}

testDecisions('grant without a date', grantUsually, [
  ['a role keeps its date', briefRoot, 'ann: root', { store: 'ann + root' }],
  [
    'only the new role ends with the other roles',
    { users: { ann: 'team 2032-01-31, root 2030-01-31' } },
    'ann: root, ops usually 2032-01-31',
    { plan: 'ann: team 2032-01-31, root 2030-01-31, ops 2032-01-31', store: 'ann + root, ops' },
  ],
  [
    'an earlier date than the present one is not postponed',
    { users: { ann: 'team 2032-01-31' } },
    'ann: team usually 2031-01-31',
    { plan: 'ann: team 2031-01-31', store: 'ann + team' },
  ],
  ['a role that ends at this moment is refused', { users: { ann: 'team, root 2029-12-31' } }, 'ann: root', /ann ended/],
  [
    'a role that has ended is refused',
    { users: { ann: 'team, root 2029-01-31' } },
    'ann: root',
    /the role root of ann ended 2029-01-31; .*--until DATE, or --until never/,
  ],
  [
    'a requested role enters the plan with its date',
    { storedUsers: { ann: 'team, root' }, events: [requested('ann', soon)] },
    'ann: root',
    { plan: 'ann: team, root 2030-01-31', store: 'ann + root' },
  ],
  [
    "an approved user's role keeps its date",
    approvedWith('team, root', requested('kim', soon)),
    'kim: root',
    { store: 'kim + root' },
  ],
  [
    'each of their roles keeps its own',
    approvedWith('team, root', requested('kim', soon)),
    'kim: ops, root',
    { store: 'kim + ops, root', events: 'granted kim ops' },
  ],
  [
    "an approved user's role that has ended is refused",
    approvedWith('team', requested('kim', past), { kind: 'expired', user: 'kim', role: 'root', until: past }),
    'kim: root',
    /the role root of kim ended/,
  ],
  [
    'a role that was revoked before its date is new',
    approvedWith('team', requested('kim', soon), { kind: 'revoked', user: 'kim', role: 'root', source: 'request' }),
    'kim: root',
    { store: 'kim + root', events: 'granted kim root' },
  ],
  [
    'an own role does not extend a prefix that another one gives',
    { roles: { 'ann-reader': 'read /c/', 'ann-reader2': 'read /c/' }, users: { ann: 'ann-reader 2030-01-31' } },
    'ann: ann-reader2',
    { plan: 'ann: ann-reader 2030-01-31, ann-reader2 2030-01-31', store: 'ann + ann-reader2' },
  ],
  [
    'a shared role is not limited by an own one',
    reader('read /ops/', 'ann-reader 2030-01-31'),
    'ann: ops',
    { plan: 'ann: ann-reader 2030-01-31, ops', store: 'ann + ops' },
  ],
  ['a prefix keeps its date', briefReader, 'ann: read /c/', { store: 'ann-reader: read /c/; ann + ann-reader' }],
  [
    'only the new prefix is permanent',
    briefReader,
    'ann: read /d/, read /c/',
    {
      plan: 'ann-reader2: read /d/; ann: team, ann-reader 2030-01-31, ann-reader2',
      store: 'ann-reader2: read /d/; ann-reader: read /c/; ann + ann-reader2, ann-reader',
    },
  ],
  [
    'more access to the same prefix takes its date',
    briefReader,
    'ann: readwrite /c/',
    {
      plan: 'ann-writer: readwrite /c/; ann: team, ann-reader 2030-01-31, ann-writer 2030-01-31',
      store: 'ann-writer: readwrite /c/; ann + ann-writer',
    },
  ],
  [
    'a prefix that has ended is refused',
    reader('read /c/', 'team, ann-reader 2029-01-31'),
    'ann: read /c/',
    /the permission read prefix \/c\/ of ann ended/,
  ],
  [
    'a temporary root does not limit a new prefix',
    briefRoot,
    'ann: read /c/',
    {
      plan: 'ann-reader: read /c/; ann: team, root 2030-01-31, ann-reader',
      store: 'ann-reader: read /c/; ann + ann-reader',
    },
  ],
]);

const expired = (user: string) =>
  [requested(user, past), { kind: 'expired', user, role: 'root', until: past }] as const;
const plannedAndRequested = (planned: string): Given => ({
  users: { ann: planned },
  storedUsers: { ann: 'team, root' },
  events: [requested('ann', soon)],
});

const presentEnds: Readonly<Record<string, readonly [Given, user: string, until: string | undefined]>> = {
  'is that of a request, after the planned one': [plannedAndRequested('team, root 2029-01-31'), 'ann', '2030-01-31'],
  'has passed, beside a requested role': [
    {
      users: { ann: 'root 2029-01-31' },
      storedUsers: { ann: 'ops' },
      events: [{ ...requested('ann', soon), role: 'ops' }],
    },
    'ann',
    '2029-01-31',
  ],
  "is not another user's": [
    {
      events: [
        { ...requested('ann', past), role: 'ops' },
        { kind: 'expired', user: 'ann', role: 'ops', until: past },
        ...expired('kim'),
      ],
    },
    'ann',
    undefined,
  ],
  "is not a removed user's": [{ events: expired('kim'), removed: ['kim'] }, 'kim', undefined],
  'is not that of a removed user whom the store still has': [
    { ...approvedWith('root', requested('kim', soon)), removed: ['kim'] },
    'kim',
    undefined,
  ],
  'is known for a role from etcdctl': [
    { storedUsers: { old: 'root' }, events: [{ ...requested('old', soon), source: 'store' }] },
    'old',
    '2030-01-31',
  ],
};

for (const [title, [given, user, until]] of Object.entries(presentEnds))
  test(`the present end date of a role ${title}`, (t) => t.is(presentEndOfRole(stateOf(given), user, 'root'), until));

test('a user who has the name of a removed one keeps the date of a requested role', (t) => {
  const state = stateOf(plannedAndRequested('team'));
  const removals = new Map([['ann', { name: 'ann', at: '2028-01-01T00:00:00.000Z' }]]);
  t.is(presentEndOfRole({ ...state, facts: { ...state.facts, removals } }, 'ann', 'root'), '2030-01-31');
});

const twoOwnRoles = (first: string, second: string): Given => ({
  roles: { 'ann-reader': first, 'ann-reader2': second },
  users: { ann: 'ann-reader 2030-01-31, ann-reader2 2031-01-31' },
});

const prefixEnds: Readonly<Record<string, readonly [Given, permission: string, until: string | undefined]>> = {
  'is the later of two': [twoOwnRoles('read /c/', 'read /c/'), 'read /c/', '2031-01-31'],
  'is not that of writing it': [twoOwnRoles('write /c/', 'read /c/'), 'read /c/', '2031-01-31'],
  'is the earlier of reading and writing': [twoOwnRoles('write /c/', 'read /c/'), 'readwrite /c/', '2030-01-31'],
  'is not that of a shared role': [{ users: { ann: 'ops 2030-01-31' } }, 'read /ops/', undefined],
  'is that of an own role that only the store has': [
    {
      storedRoles: { 'ann-reader': 'read /c/' },
      storedUsers: { ann: 'team, ann-reader' },
      events: [{ ...requested('ann', soon), role: 'ann-reader', source: 'plan' }],
    },
    'read /c/',
    '2030-01-31',
  ],
};

for (const [title, [given, text, until]] of Object.entries(prefixEnds))
  test(`the present end date of a prefix ${title}`, (t) => {
    const decision = new AccessDecision(stateOf(given));
    t.deepEqual(
      permissionsIn(text).map((each) => presentEndOfPermission(decision, 'ann', fromPlanPermission(each))),
      [until],
    );
  });

for (const [request, hasDates] of [
  ['ann: ann-reader, read /c/', true],
  ['ann: ann-reader, team', false],
  ['ann: ann-reader, read /d/', false],
] as const)
  test(`the grant "${request}" ${hasDates ? 'needs no' : 'needs a'} date for new access`, (t) =>
    t.is(hasEndDatesFor(stateOf(briefReader), requestOf(request)), hasDates));

test('without a date, only a role that enters the plan replaces the recorded date', (t) => {
  const decision = decideGrant(stateOf(plannedAndRequested('team')), requestOf('ann: team, root'));
  keepEndDates(decision);
  t.deepEqual([...decision.redated], [['ann', ['root']]]);
});

// Such a grant is refused where nothing would end it.
for (const [given, request, isTemporary] of [
  [{}, 'ann: team', false],
  [briefRoot, 'ann: team, root', true],
  [approved, 'kim: ops', false],
  [approved, 'kim: ops until 2031-01-31', true],
] as const)
  test(`the grant "${request}" is ${isTemporary ? 'temporary' : 'permanent'}`, (t) => {
    const decision = decideGrant(stateOf(given), requestOf(request));
    keepEndDates(decision);
    t.is(decision.grantsTemporarily, isTemporary);
  });

const shortenings: readonly (readonly [Given, request: string, expected: string])[] = [
  [{ users: { ann: 'ops 2032-01-31' } }, 'ann: ops until 2031-01-31', 'read prefix /ops/ 2032-01-31'],
  [{ users: { ann: 'ops' } }, 'ann: ops until 2031-01-31', 'read prefix /ops/ permanent'],
  [reader('read /c/, read /d/'), 'ann: read /c/ until 2031-01-31', 'read prefix /c/ permanent'],
  [approved, 'kim: team until 2031-01-31', 'readwrite prefix /a/ permanent; read prefix /b/ permanent'],
  [briefRoot, 'ann: root until 2031-01-31', ''],
  [{}, 'ann: root, read /b/ until 2031-01-31', ''],
];

for (const [given, request, expected] of shortenings)
  test(`the grant "${request}" shortens ${expected || 'nothing'}`, (t) => {
    const shortened = findShortenedAccess(decideGrant(stateOf(given), requestOf(request)));
    t.is(shortened.map(({ access, previousUntil = 'permanent' }) => `${access} ${previousUntil}`).join('; '), expected);
  });
