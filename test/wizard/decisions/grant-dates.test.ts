import test from 'ava';
import { findShortenedAccess } from '../../../wizard/operations/users/end-dates.ts';
import { decideGrant } from '../../../wizard/operations/users/grant-decisions.ts';
import type { AccessState } from '../../../wizard/operations/users/state.ts';
import { type Given, stateOf, testDecisions } from './access-state.ts';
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
