import test from 'ava';
import { decideInvitations, findLaterDecision, type Invitee } from '../../../wizard/operations/users/invitees.ts';
import type { AccessState } from '../../../wizard/operations/users/state.ts';
import { type Given, permissionsIn, stateOf, testDecisions } from './access-state.ts';

const owners = new Map([
  ['kim', 'request'],
  ['sam', 'sign-in'],
] as const);
const inviteeOf = (fields: Partial<Invitee>): Invitee => ({ name: 'ann', roles: [], ...fields });
const invite = (replaced: readonly string[]) => (state: AccessState, fields: Partial<Invitee>) =>
  decideInvitations(state, [inviteeOf(fields)], { owners, replaced: new Set(replaced) });

const annHas = (grants: string): Given => ({ users: { ann: grants } });
const temporary = annHas('team 2032-01-31');
const ended = annHas('team 2029-01-31');
const partlyEnded = annHas('team, ops 2029-01-31');
const until = '2031-01-31';
const roles = ['team'];
const permissions = permissionsIn('read /c/');

testDecisions('invitation', invite([]), [
  [
    'a new user',
    {},
    { name: 'eve', roles, permissions, until },
    {
      plan: 'eve-reader: read /c/; eve: team 2031-01-31, eve-reader 2031-01-31 key=portal',
      store: 'eve-reader: read /c/; eve + team, eve-reader',
    },
  ],
  ['a new user without access', {}, { name: 'eve' }, /needs a role/],
  ['an invalid name', {}, { name: '../eve', roles }, /\.\.\/eve/],
  ['root', {}, { name: 'root' }, /root can't be invited/],
  ['a look-alike', {}, { name: 'Kim', roles }, /looks like that of the user kim/],
  ['a user of single sign-on', {}, { name: 'sam' }, /sam.*sign/],
  ['more access for an approved user', {}, { name: 'kim', permissions }, /kim.*request/],
  ['another device of an approved user', {}, { name: 'kim', isPermanent: true }, {}],
  ['another device grants nothing', temporary, {}, { store: 'ann + none' }],
  ['another device of a user without roles', annHas(''), { isPermanent: true }, { store: 'ann + none' }],
  ['another device of a user whom the store lacks', { storedUsers: { ann: null } }, {}, { store: 'ann + team' }],
  ['another device sets no date', {}, { until }, /changes no end date/],
  ['another device deletes no date', temporary, { isPermanent: true }, /changes no end date/],
  ['the same roles keep their dates', partlyEnded, { roles: ['ops', 'team'] }, { store: 'ann + team, ops' }],
  [
    'the same roles become permanent',
    temporary,
    { roles, isPermanent: true },
    { plan: 'ann: team', store: 'ann + team' },
  ],
  ['other roles', {}, { roles: ['ops'] }, /with the roles team; for another person/],
  ['a user whose roles have ended', ended, {}, /roles have all ended/],
  ['a new date for an ended role', partlyEnded, { roles: ['team', 'ops'], until }, /role ops of ann has ended/],
]);

const reader: Given = { roles: { 'ann-reader': 'read /typo/' }, users: { ann: 'ann-reader' } };
const grantOfOps = { kind: 'granted', user: 'ann', role: 'ops', source: 'plan' } as const;

testDecisions('replaced invitation', invite(['ann']), [
  [
    'a prefix is corrected',
    reader,
    { permissions },
    { plan: 'ann-reader: read /c/', store: 'ann-reader: read /c/; ann + ann-reader' },
  ],
  [
    'a role replaces a prefix',
    reader,
    { roles },
    { plan: 'ann: team; ann-reader: deleted', store: 'ann-reader: deleted; ann + team; ann - ann-reader' },
  ],
  ['only the date changes', reader, { until }, { plan: 'ann: ann-reader 2031-01-31', store: 'ann + ann-reader' }],
  [
    'a date extends no role that is not named',
    temporary,
    { isPermanent: true },
    /does not name that role; .*user grant ann team/,
  ],
  [
    'a temporary prefix stays so in another role',
    { ...reader, users: { ann: 'team, ann-reader 2031-01-31' } },
    { roles, permissions: permissionsIn('readwrite /typo/') },
    {
      plan: 'ann-writer: readwrite /typo/; ann: team, ann-writer 2031-01-31; ann-reader: deleted',
      store: 'ann-reader: deleted; ann-writer: readwrite /typo/; ann + team, ann-writer; ann - ann-reader',
    },
  ],
  [
    'a new role ends with the last old one',
    annHas('team 2033-01-31, root 2031-01-31, old 2032-01-31'),
    { roles: ['root', 'ops'] },
    { plan: 'ann: root 2031-01-31, ops 2033-01-31', store: 'ann + root, ops; ann - team, old' },
  ],
  [
    'a new role is permanent if an old one was',
    partlyEnded,
    { roles: ['root'] },
    { plan: 'ann: root', store: 'ann + root; ann - team, ops' },
  ],
  ['access that has ended needs a date', ended, { roles: ['ops'] }, /has ended; add --until/],
  [
    'an end that only the history has counts too',
    {
      ...annHas(''),
      events: [
        { ...grantOfOps, until: '2029-01-01T00:00:00.001Z' },
        { ...grantOfOps, kind: 'revoked' },
      ],
    },
    { roles },
    /has ended; add --until/,
  ],
  ['a user without roles', annHas(''), {}, { store: 'ann + none' }],
  [
    'a withdrawn role is revoked, and a direct grant stays',
    { storedUsers: { ann: 'team, ops, root' }, events: [grantOfOps] },
    {},
    { store: 'ann + team; ann - ops' },
  ],
]);

const rows: readonly (readonly [title: string, Given, Partial<Invitee>, reason?: string, lastEvent?: string])[] = [
  ['a new user', {}, { name: 'eve', roles }],
  ['a removed user', { removed: ['eve'] }, { name: 'eve' }, 'was removed'],
  ['a removed name that the portal uses again', { removed: ['eve'], people: ['eve'] }, { name: 'eve' }],
  ['a withdrawn invitation', {}, { roles }, 'had an invitation, which was withdrawn', 'withdrawn'],
  ['changed roles', annHas('ops'), { roles }, 'has other roles: ops'],
  ['revoked roles', annHas(''), { roles }, 'has other roles: none'],
  ['a user without roles', annHas(''), {}],
  ['ended access', ended, { roles }, 'had access, which has ended'],
  ['no date', temporary, { roles }],
  ['the same date in another form', temporary, { until: '2032-02-01T00:00Z' }],
  ['one role with another date', partlyEnded, { isPermanent: true }, 'has another end date'],
];

for (const [title, given, fields, reason, lastEvent] of rows)
  test(`a list's row with ${title} is ${reason === undefined ? 'used' : 'left out'}`, (t) => {
    t.is(findLaterDecision(stateOf(given), inviteeOf(fields), lastEvent), reason);
  });
