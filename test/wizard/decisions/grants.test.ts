import test from 'ava';
import { decideGrant, decideRevocation } from '../../../wizard/operations/users/grant-decisions.ts';
import { type Given, stateOf, testDecisions } from './access-state.ts';
import { approved, reader, requestOf } from './grant-requests.ts';

const signedIn: Given = {
  storedUsers: { sam: 'team, ops' },
  events: [
    { kind: 'signed-in', user: 'sam', account: 'sam' },
    { kind: 'granted', user: 'sam', role: 'team', source: 'sign-in' },
    { kind: 'granted', user: 'sam', role: 'ops', source: 'request' },
  ],
};
const onlyInStore: Given = { storedUsers: { old: 'team' } };
const partOfTeam: Given = { storedRoles: { team: 'read /b/' } };
/** The plan has lost ann's role, and the store has not. */
const leftover: Given = { storedRoles: { 'ann-reader': 'read /c/' }, storedUsers: { ann: 'team, ann-reader' } };
/** Ann does not have her own role yet, but the role team gives her the same access. */
const pendingCopy = (team: string): Given => ({
  ...reader('read /b/', `${team}, ann-reader`),
  storedUsers: { ann: 'team' },
});

testDecisions('grant', (state, text: string) => decideGrant(state, requestOf(text)), [
  ['root is refused', {}, 'root: team', /always has all permissions/],
  ['a typo in a name', {}, 'anm: team', /no user "anm"; did you mean ann/],
  ["a typo in an approved user's name", approved, 'kin: team', /did you mean kim/],
  ['an unknown user', {}, 'xavier: team', /user list/],
  ['a role in the place of the user', {}, 'team: ann', /that is a role/],
  ['an unknown role', {}, 'ann: ops, typo', /no role "typo"/],
  ['a role for a user whom only the store has', onlyInStore, 'old: ops', /not of the plan/],
  [
    'a name that has passed from a request to single sign-on',
    { ...approved, removed: ['kim'], people: ['kim'] },
    'kim: ops',
    /follow their groups/,
  ],
  ['a prefix for a user of single sign-on', signedIn, 'sam: read /c/', /follow their groups/],
  ['the role of a group', signedIn, 'sam: team', /follow their groups/],
  [
    'a requested role beside those of groups gets a date',
    signedIn,
    'sam: ops until 2031-01-31',
    { store: 'sam + ops', events: 'granted sam ops 2031-02-01T00:00:00.000Z' },
  ],
  [
    "an approved user's new role goes to the history",
    approved,
    'kim: team, ops',
    { store: 'kim + team, ops', events: 'granted kim ops' },
  ],
  [
    'an approved user who has lost all roles',
    { events: [...(approved.events ?? []), { kind: 'revoked', user: 'kim', role: 'team', source: 'request' }] },
    'kim: ops',
    { store: 'kim + ops', events: 'granted kim ops' },
  ],
  [
    'other roles keep their dates',
    { users: { ann: 'team 2032-01-31' } },
    'ann: ops, root until 2031-01-31',
    { plan: 'ann: team 2032-01-31, ops 2031-01-31, root 2031-01-31', store: 'ann + ops, root' },
  ],
  [
    'a role becomes permanent',
    { users: { ann: 'team 2032-01-31' } },
    'ann: team until never',
    { plan: 'ann: team', store: 'ann + team' },
  ],
  [
    'a first prefix gets a role',
    {},
    'ann: read /c/',
    { plan: 'ann-reader: read /c/; ann: team, ann-reader', store: 'ann-reader: read /c/; ann + ann-reader' },
  ],
  [
    'a second prefix joins it',
    reader('read /c/', 'team, ann-reader'),
    'ann: read /d/',
    { plan: 'ann-reader: read /c/, read /d/', store: 'ann-reader: read /c/, read /d/; ann + ann-reader' },
  ],
  [
    'a reader stays one',
    reader('read /c/'),
    'ann: write /c/',
    { plan: 'ann-writer: write /c/; ann: ann-reader, ann-writer', store: 'ann-writer: write /c/; ann + ann-writer' },
  ],
  [
    'a writer takes more writes',
    { roles: { 'ann-writer': 'write /c/' }, users: { ann: 'ann-writer' } },
    'ann: write /d/',
    { plan: 'ann-writer: write /c/, write /d/', store: 'ann-writer: write /c/, write /d/; ann + ann-writer' },
  ],
  [
    'another date needs another role',
    reader('read /c/', 'team, ann-reader 2031-01-31'),
    'ann: read /d/',
    {
      plan: 'ann-reader2: read /d/; ann: team, ann-reader 2031-01-31, ann-reader2',
      store: 'ann-reader2: read /d/; ann + ann-reader2',
    },
  ],
  [
    'a withdrawn role is not revived',
    {
      ...reader('read /c/', ''),
      storedUsers: { ann: 'ann-reader' },
      events: [{ kind: 'granted', user: 'ann', role: 'ann-reader', source: 'plan' }],
    },
    'ann: read /d/',
    { plan: 'ann-reader2: read /d/; ann: ann-reader2', store: 'ann-reader2: read /d/; ann + ann-reader2' },
  ],
  [
    'a role with nothing else takes the new date',
    reader('read /c/'),
    'ann: read /c/, read /d/ until 2031-01-31',
    {
      plan: 'ann-reader: read /c/, read /d/; ann: ann-reader 2031-01-31',
      store: 'ann-reader: read /c/, read /d/; ann + ann-reader',
    },
  ],
  [
    'a prefix with a new date moves out',
    reader('read /c/, read /d/'),
    'ann: read /c/ until 2031-01-31',
    {
      plan: 'ann-reader: read /d/; ann-reader2: read /c/; ann: ann-reader, ann-reader2 2031-01-31',
      store: 'ann-reader2: read /c/; ann-reader: read /d/; ann + ann-reader2',
    },
  ],
  [
    'a role that is named too stays whole',
    reader('read /c/, read /d/'),
    'ann: ann-reader, read /c/ until 2031-01-31',
    {
      plan: 'ann-reader2: read /c/; ann: ann-reader 2031-01-31, ann-reader2 2031-01-31',
      store: 'ann-reader2: read /c/; ann + ann-reader2, ann-reader',
    },
  ],
  [
    'a leftover role is replaced',
    leftover,
    'ann: read /c/',
    {
      plan: 'ann-reader2: read /c/; ann: team, ann-reader2',
      store: 'ann-reader2: read /c/; ann-reader: deleted; ann + ann-reader2; ann - ann-reader',
    },
  ],
  [
    'a pending edit of the role stays pending',
    { ...reader('read /'), storedRoles: { 'ann-reader': 'read /c/' } },
    'ann: read /d/',
    { plan: 'ann-reader: read /, read /d/', store: 'ann-reader: read /c/, read /d/; ann + ann-reader' },
  ],
  [
    'an own role that is only planned stays pending',
    { ...reader('read /c/'), storedRoles: { 'ann-reader': null }, storedUsers: { ann: '' } },
    'ann: read /d/',
    { plan: 'ann-reader2: read /d/; ann: ann-reader, ann-reader2', store: 'ann-reader2: read /d/; ann + ann-reader2' },
  ],
  [
    'the role that an interrupted run has planned is used',
    { ...reader('read /d/'), storedRoles: { 'ann-reader': null }, storedUsers: { ann: '' } },
    'ann: read /d/',
    { store: 'ann-reader: read /d/; ann + ann-reader' },
  ],
  [
    'so is a pending role with access that the user has as long',
    pendingCopy('team'),
    'ann: read /d/',
    { plan: 'ann-reader: read /b/, read /d/', store: 'ann-reader: read /b/, read /d/; ann + ann-reader' },
  ],
  [
    'but not if that access ends sooner',
    pendingCopy('team 2031-01-31'),
    'ann: read /d/',
    {
      plan: 'ann-reader2: read /d/; ann: team 2031-01-31, ann-reader, ann-reader2',
      store: 'ann-reader2: read /d/; ann + ann-reader2',
    },
  ],
  [
    'nor a pending role that the store has with other access',
    { ...reader('read /c/'), storedUsers: { ann: '' } },
    'ann: read /d/',
    { plan: 'ann-reader2: read /d/; ann: ann-reader, ann-reader2', store: 'ann-reader2: read /d/; ann + ann-reader2' },
  ],
  ['a half-created role is completed', partOfTeam, 'ann: team', { store: 'team: read /b/, readwrite /a/; ann + team' }],
  [
    'a role with another holder is not completed',
    { ...partOfTeam, users: { bob: 'team' } },
    'ann: team',
    { store: 'ann + team' },
  ],
  [
    'a role that the history has is not completed',
    {
      ...partOfTeam,
      events: [{ kind: 'role-changed', user: '', role: 'team', ranges: [{ access: 'read', key: '/b/' }] }],
    },
    'ann: team',
    { store: 'ann + team' },
  ],
]);

/** A pending edit has deleted the end date of ann's role. */
const undated: Given = {
  ...reader('read /c/'),
  events: [{ kind: 'granted', user: 'ann', role: 'ann-reader', source: 'plan', until: '2031-02-01T00:00:00.000Z' }],
};

testDecisions(
  'grant with the recorded end dates',
  (state, text: string) => decideGrant({ ...state, facts: { ...state.facts, redated: new Map() } }, requestOf(text)),
  [
    [
      'a role with a pending edit of its date is not extended',
      undated,
      'ann: read /d/ until 2031-01-31',
      {
        plan: 'ann-reader2: read /d/; ann: ann-reader, ann-reader2 2031-01-31',
        store: 'ann-reader2: read /d/; ann + ann-reader2',
      },
    ],
  ],
);

test('user grant may change the recorded end dates of only the roles that it grants with a date', (t) => {
  t.deepEqual([...decideGrant(stateOf({}), requestOf('ann: ops until never')).redated], [['ann', ['ops']]]);
  t.deepEqual([...decideGrant(stateOf({}), requestOf('ann: ops')).redated], []);
});

const left = (role: string): string => `the role ${role} is unchanged; ann no longer has it`;
const copiedTo = (role: string): string =>
  `${left('team')}, and keeps the other permissions in ${role}; later changes of the role don't apply to them`;
const teamWithdrawn: Given = {
  storedUsers: { ann: 'team' },
  events: [{ kind: 'granted', user: 'ann', role: 'team', source: 'plan' }],
};
const entryDeleted: Given = {
  ...onlyInStore,
  events: [{ kind: 'granted', user: 'old', role: 'team', source: 'plan' }],
};

testDecisions('revoke', (state, text: string) => decideRevocation(state, requestOf(text)), [
  [
    'a role goes with its date',
    { users: { ann: 'team 2031-01-31, ops 2032-01-31, root' } },
    'ann: team, root',
    { plan: 'ann: ops 2032-01-31', store: 'ann - team, root' },
  ],
  ['an unknown role without a history', {}, 'ann: typo', /no role "typo"/],
  ['an unknown role', teamWithdrawn, 'ann: typo', /no role "typo"/],
  ['root, which is in no list of roles', { storedRoles: { root: null } }, 'ann: root', { store: 'ann - root' }],
  ['a role that only the store has', { storedRoles: { direct: '' } }, 'ann: direct', { store: 'ann - direct' }],
  [
    'a deleted role that the user once had',
    { events: [{ kind: 'revoked', user: 'ann', role: 'gone' }] },
    'ann: gone',
    { store: 'ann - gone' },
  ],
  [
    'a deleted role of another user',
    { events: [{ kind: 'revoked', user: 'bob', role: 'gone' }] },
    'ann: gone',
    /no role/,
  ],
  ['a role of a user whom only the store has', onlyInStore, 'old: team', { store: 'old - team' }],
  [
    'a role of a user whose entry was deleted',
    entryDeleted,
    'old: team',
    { store: 'old - team', events: 'revoked old team' },
  ],
  [
    'the same without the store',
    { ...entryDeleted, storedUsers: {}, unreachable: 'down' },
    'old: team',
    { store: 'old - team', events: 'revoked old team' },
  ],
  [
    'without the store, a role that DIR has never granted is not saved',
    { unreachable: 'down' },
    'ann: team, ops',
    { plan: 'ann: none', store: 'ann - team, ops', unsaved: 'the role ops' },
  ],
  ['an unknown user without the store', { unreachable: 'down' }, 'xavier: team', /no user "xavier"/],
  ['a part of a role of a user whom only the store has', onlyInStore, 'old: read /b/', /can only lose whole roles/],
  ['the role of a group', signedIn, 'sam: team', /follow their groups/],
  ['a requested role beside it', signedIn, 'sam: ops', { store: 'sam - ops', events: 'revoked sam ops' }],
  ['a prefix of root', { users: { ann: 'root' } }, 'ann: read /a/', /role root, which can't be divided/],
  ['a part of a prefix', {}, 'ann: read /a/part/', /would still have readwrite prefix \/a\/, through the role team/],
  [
    'a role with keys that no plan can express',
    {
      storedRoles: {
        team: [
          { access: 'read', key: '/b/', end: '/b0' },
          { access: 'read', key: '\xff' },
        ],
      },
    },
    'ann: read /b/',
    /role team, which can't be divided/,
  ],
  ['a prefix that the user lacks', reader('read /c/', 'team, ann-reader'), 'ann: read /x/', { store: 'ann - none' }],
  ['a prefix of a pending role', { storedUsers: { ann: '' } }, 'ann: read /b/', { store: 'ann - none' }],
  [
    'without the store, the plan counts',
    { users: { ann: 'ops' }, storedUsers: { ann: null }, unreachable: 'down' },
    'ann: read /ops/',
    { plan: 'ann: none', store: 'ann - ops', notes: left('ops') },
  ],
  [
    'a narrower prefix that the store omits stays',
    { ...reader('read /c/, read /c/d/'), storedRoles: { 'ann-reader': 'read /c/' } },
    'ann: read /c/',
    { plan: 'ann-reader: read /c/d/', store: 'ann-reader: read /c/d/; ann - none' },
  ],
  [
    'the last prefix takes its role along',
    reader('read /c/'),
    'ann: read /c/',
    { plan: 'ann: none; ann-reader: deleted', store: 'ann-reader: deleted; ann - ann-reader' },
  ],
  ['a leftover role is deleted', leftover, 'ann: read /c/', { store: 'ann-reader: deleted; ann - ann-reader' }],
  [
    'the rest of a shared role keeps its date',
    { users: { ann: 'team 2031-01-31' } },
    'ann: write /a/',
    {
      plan: 'ann-reader: read /a/, read /b/; ann: ann-reader 2031-01-31',
      store: 'ann-reader: read /a/, read /b/; ann + ann-reader; ann - team',
      notes: copiedTo('ann-reader'),
    },
  ],
  [
    'the rest of a shared role is not limited by a temporary own role',
    reader('read /b/', 'team, ann-reader 2030-01-31'),
    'ann: readwrite /a/',
    {
      plan: 'ann-reader2: read /b/; ann: ann-reader 2030-01-31, ann-reader2',
      store: 'ann-reader2: read /b/; ann + ann-reader2; ann - team',
      notes: copiedTo('ann-reader2'),
    },
  ],
  [
    'the rest does not reuse the name of a deleted role',
    reader('read /a/', 'team, ann-reader'),
    'ann: readwrite /a/',
    {
      plan: 'ann-reader2: read /b/; ann: ann-reader2; ann-reader: deleted',
      store: 'ann-reader: deleted; ann-reader2: read /b/; ann + ann-reader2; ann - ann-reader, team',
      notes: copiedTo('ann-reader2'),
    },
  ],
  [
    'the rest of a withdrawn role is not kept',
    { ...teamWithdrawn, ...reader('read /c/') },
    'ann: readwrite /a/',
    { store: 'ann - team', notes: left('team') },
  ],
  [
    'the rest that an interrupted run has planned is kept',
    { ...teamWithdrawn, ...reader('read /b/') },
    'ann: readwrite /a/',
    { store: 'ann-reader: read /b/; ann + ann-reader; ann - team', notes: copiedTo('ann-reader') },
  ],
]);
