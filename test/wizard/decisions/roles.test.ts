import test from 'ava';
import { fromPlanPermission } from '../../../wizard/members/client/permissions.ts';
import type { AccessDecision } from '../../../wizard/operations/users/decision.ts';
import { decideRemovals } from '../../../wizard/operations/users/remove.ts';
import {
  decideRoleAddition,
  decideRoleNarrowing,
  decideRoleRemoval,
  decideRoleWidening,
} from '../../../wizard/operations/users/role-decisions.ts';
import type { AccessState } from '../../../wizard/operations/users/state.ts';
import type { Role } from '../../../wizard/plan/plan.ts';
import { type Given, permissionsIn, stateOf, testDecisions } from './access-state.ts';

/** `ops: read /ops/` */
function roleOf(text: string): Role {
  const [name = '', permissions = ''] = text.split(': ');
  return { name, permissions: permissionsIn(permissions) };
}

const unplanned: Given = { storedRoles: { old: 'read /old/' } };
const unplannedAndHeld: Given = { ...unplanned, storedUsers: { eve: 'old' } };
const both = (change: string) => ({ plan: change, store: change });

testDecisions('role add', (state, text: string) => decideRoleAddition(state, roleOf(text)), [
  ['a new role', {}, 'dev: read /c/', both('dev: read /c/')],
  ['the same role again', {}, 'ops: read /ops/', { store: 'ops: read /ops/' }],
  ['other permissions than in the plan', {}, 'ops: read /c/', /plan already has the role ops.*role grant/],
  [
    'an interrupted command is completed',
    { storedRoles: { team: 'read /b/' } },
    'team: readwrite /a/, read /b/',
    { store: 'team: readwrite /a/, read /b/' },
  ],
  ['an unused role of the store is replaced', unplanned, 'old: read /c/', both('old: read /c/')],
  ['one with a holder is not', unplannedAndHeld, 'old: read /c/', /store already has.*1 user has the role old: eve/],
  ['one with a holder is declared as it is', unplannedAndHeld, 'old: read /old/', both('old: read /old/')],
  [
    "root is left to the plan's rules, which say that it is built in",
    { storedRoles: { root: '' }, storedUsers: { eve: 'root' } },
    'root: read /c/',
    both('root: read /c/'),
  ],
]);

const widen = (state: AccessState, text: string): AccessDecision => decideRoleWidening(state, roleOf(text));

testDecisions('role grant', widen, [
  ['a role that only the store has', unplanned, 'old: read /c/', /no role "old"/],
  [
    'a role that the store lacks gets all of its permissions',
    { storedRoles: { ops: null } },
    'ops: read /c/',
    both('ops: read /ops/, read /c/'),
  ],
  ['a permission that it has', {}, 'team: read /b/', { store: 'team: readwrite /a/, read /b/' }],
  [
    'read and write for one prefix are merged',
    {},
    'team: write /b/',
    { plan: 'team: readwrite /a/, readwrite /b/', store: 'team: readwrite /a/, read /b/, write /b/' },
  ],
]);

const singleKey = { access: 'read', key: '/k' } as const;

testDecisions('role revoke', (state, text: string) => decideRoleNarrowing(state, roleOf(text)), [
  ['one permission', {}, 'team: read /b/', both('team: readwrite /a/')],
  [
    'of a role that the store lacks',
    { storedRoles: { team: null } },
    'team: read /b/',
    { plan: 'team: readwrite /a/' },
  ],
  [
    'while the store is down',
    { storedRoles: { team: null }, unreachable: 'down' },
    'team: read /b/',
    both('team: readwrite /a/'),
  ],
  [
    'one that the plan has never had is not saved then',
    { unreachable: 'down' },
    'team: read /b/, read /x/',
    { ...both('team: readwrite /a/'), unsaved: 'read prefix /x/' },
  ],
  ['half of one', {}, 'team: write /a/', both('team: read /a/, read /b/')],
  ['a narrower one stays', { roles: { ops: 'read /a/, read /a/b/' } }, 'ops: read /a/', both('ops: read /a/b/')],
  ['of a role that only the store has', unplanned, 'old: read /old/', { store: 'old: none' }],
  ['a part of a prefix', {}, 'team: read /b/c/', /would still have read prefix \/b\/; .*exact prefix/],
  ['one of several is such a part', {}, 'team: write /a/, read /b/c/', /would still have read prefix \/b\//],
  [
    'a wider one covers it',
    { roles: { ops: 'read /a/, read /a/b/' } },
    'ops: read /a/b/',
    /still have read prefix \/a\/;/,
  ],
  [
    'a range that ends where the prefix does',
    { storedRoles: { old: [{ access: 'read', key: '/a', end: '/k0' }] } },
    'old: read /k/',
    /take only prefixes/,
  ],
  ['a prefix without its slash', {}, 'team: read /b', /would still have read prefix \/b\//],
  [
    'a single key',
    { storedRoles: { old: [singleKey, fromPlanPermission({ access: 'read', prefix: '/k/' })] } },
    'old: read /k',
    /take only prefixes/,
  ],
  ['a typo', {}, 'taem: read /b/', /did you mean team/],
  ['root', { storedRoles: { root: '' } }, 'root: read /b/', /no role "root"/],
]);

const twelveHolders = Object.fromEntries([...'abcdefghijkl'].map((name) => [name, 'ops']));

testDecisions('role remove', decideRoleRemoval, [
  ['an unused role', {}, 'ops', both('ops: deleted')],
  ['one that only the plan has', { storedRoles: { ops: null } }, 'ops', both('ops: deleted')],
  ['one that only the store has', unplanned, 'old', { store: 'old: deleted' }],
  ['a typo', {}, 'opps', /did you mean ops/],
  ['a holder in the plan', { storedUsers: { ann: null } }, 'team', /1 user has the role team: ann; .*user revoke/],
  ['a holder in the store', { storedUsers: { eve: 'ops' } }, 'ops', /1 user has the role ops: eve;/],
  ['ten holders are named', { users: twelveHolders }, 'ops', /12 users have the role ops: a, .*, j;/],
  ['the role of a group', { portal: { ofGroups: 'team' } }, 'team', /portal gives the role team/],
  ['one that can be requested', { portal: { requested: 'ops' } }, 'ops', /portal gives the role ops/],
  ['a portal that gives no roles', { portal: {} }, 'ops', both('ops: deleted')],
]);

test('role remove: only the store knows all holders', (t) => {
  t.throws(() => decideRoleRemoval(stateOf({ unreachable: 'connection refused' }), 'ops'), { code: 'not-running' });
});

const owner: Given = { roles: { 'bob-reader': 'read /c/' }, users: { bob: 'ops, bob-reader' } };
const withOwnRole = {
  plan: 'bob-reader: deleted; bob: deleted',
  store: 'bob-reader: deleted',
};
const alone = { plan: 'bob: deleted' };

testDecisions('user remove', (state) => decideRemovals(state, ['bob']).decision, [
  ['a role without an owner stays', { users: { bob: 'ops' } }, {}, alone],
  ['their own role is removed', owner, {}, withOwnRole],
  ['also with a portal', { ...owner, portal: {} }, {}, withOwnRole],
  ['it stays while the store is down', { ...owner, unreachable: 'connection refused' }, {}, alone],
  [
    'it stays for a holder in the store',
    { ...owner, storedUsers: { eve: 'bob-reader' } },
    {},
    { ...alone, notes: 'the role bob-reader is kept for eve' },
  ],
  [
    'it stays for a holder in the plan',
    { ...owner, users: { bob: 'bob-reader', eve: 'bob-reader' }, storedUsers: { eve: null } },
    {},
    alone,
  ],
  [
    'it stays for a grant that a restore has lost',
    { ...owner, events: [{ kind: 'granted', user: 'eve', role: 'bob-reader', source: 'request' }] },
    {},
    alone,
  ],
  ['it stays for requests', { ...owner, portal: { requested: 'bob-reader' } }, {}, alone],
  ['it stays for a group', { ...owner, portal: { ofGroups: 'bob-reader' } }, {}, alone],
]);
