import test from 'ava';
import {
  decideNewUsers,
  parseApplication,
  type UserGrants,
  type UserRequest,
} from '../../../wizard/operations/users/new-user.ts';
import type { AccessState } from '../../../wizard/operations/users/state.ts';
import type { User } from '../../../wizard/plan/plan.ts';
import type { WizardError } from '../../../wizard/util/errors/errors.ts';
import { type Given, permissionsIn, stateOf, testDecisions } from './access-state.ts';

const addBoth = (state: AccessState, fields: Partial<UserRequest>) =>
  decideNewUsers(state, { name: 'bob', roles: ['ops'], permissions: [], ...fields }, ['bob', 'eve'], {});
const eachHas = (entry: string) => ({ plan: `bob: ${entry}; eve: ${entry}`, store: 'bob + ops; eve + ops' });

testDecisions('several new users', addBoth, [
  ['each gets the end date', {}, { until: '2031-01-31' }, eachHas('ops 2031-01-31')],
  ['each is long-lived', {}, { longLived: true }, eachHas('ops longLived=true')],
  ['each gets a password', {}, { password: true }, eachHas('ops password=true')],
  ['each is for the application', {}, { application: 'patroni' }, eachHas('ops application=patroni password=true')],
  [
    'they share the role of the first',
    {},
    { roles: [], permissions: permissionsIn('read /c/') },
    {
      plan: 'bob-reader: read /c/; bob: bob-reader; eve: bob-reader',
      store: 'bob-reader: read /c/; bob + bob-reader; eve + bob-reader',
    },
  ],
]);

const addOne = (state: AccessState, { name = 'bob', ...fields }: Partial<UserRequest>) =>
  decideNewUsers(state, { name, roles: [], permissions: [], ...fields }, [name], {});
const invited: Given = { fields: { ann: { key: 'portal' } } };

testDecisions('the name of a new user', addOne, [
  ['root', {}, { name: 'root' }, /root always exists/],
  ['a slash', {}, { name: 'a/b' }, /not a valid user name; use letters.* or _$/],
  ['a colon, as in an adopted certificate', {}, { name: 'system:node' }, /use letters.*; .*etcdctl user add/],
  ['too long', {}, { name: 'a'.repeat(65) }, /at most 64 .*; choose another name$/],
  ['that of an invited user', invited, { name: 'ann', roles: ['team'] }, /ann was invited/],
  ['beside an invited user', invited, { roles: ['team'] }, { plan: 'bob: team', store: 'bob + team' }],
]);

const readsC = { permissions: permissionsIn('read /c/') };
const withRole = (role: string) => ({
  plan: `${role}: read /c/; bob: ${role}`,
  store: `${role}: read /c/; bob + ${role}`,
});

testDecisions("a new user's own role", addOne, [
  [
    'one permission to write names it',
    {},
    { roles: ['ops'], permissions: permissionsIn('read /c/, write /d/') },
    {
      plan: 'bob-writer: read /c/, write /d/; bob: ops, bob-writer',
      store: 'bob-writer: read /c/, write /d/; bob + ops, bob-writer',
    },
  ],
  [
    'names of other roles are skipped',
    { roles: { 'bob-reader': 'read /x/' }, storedRoles: { 'bob-reader2': 'read /y/' } },
    readsC,
    withRole('bob-reader3'),
  ],
  [
    'so is a role that fits only in the store',
    { roles: { 'bob-reader': 'read /' }, storedRoles: { 'bob-reader': 'read /c/' } },
    readsC,
    withRole('bob-reader2'),
  ],
  [
    'so is a role that fits only in the plan',
    { roles: { 'bob-reader': 'read /c/' }, storedRoles: { 'bob-reader': 'read /' } },
    readsC,
    withRole('bob-reader2'),
  ],
  [
    'an equal role is used as it is',
    { roles: { 'bob-reader': 'read /c/' } },
    readsC,
    { plan: 'bob: bob-reader', store: 'bob + bob-reader' },
  ],
  [
    'an equal role of the store is not claimed',
    { storedRoles: { 'bob-reader': 'read /c/' } },
    readsC,
    { ...withRole('bob-reader'), plan: 'bob-reader: read /c/ owner=undefined; bob: bob-reader' },
  ],
  [
    'an interrupted command is completed',
    { roles: { 'bob-reader': 'read /c/' }, users: { bob: 'bob-reader' }, storedRoles: { 'bob-reader': '' } },
    readsC,
    { store: 'bob-reader: read /c/; bob + bob-reader' },
  ],
]);

const forDns = { application: 'coredns' } as const;
const dnsWith = (role: string) => ({ plan: `bob: ${role} application=coredns`, store: `bob + ${role}` });
const dnsWithOwn = (prefix: string) => ({
  plan: `bob-reader: read ${prefix}; bob: bob-reader application=coredns`,
  store: `bob-reader: read ${prefix}; bob + bob-reader`,
});

testDecisions('the access of an application', addOne, [
  ['its usual prefix', {}, forDns, dnsWithOwn('/skydns/')],
  ['its usual role', { roles: { coredns: 'read /skydns/' } }, forDns, dnsWith('coredns')],
  ['not a wider role of that name', { roles: { coredns: 'read /' } }, forDns, dnsWithOwn('/skydns/')],
  ['a given prefix', {}, { ...forDns, ...readsC }, dnsWithOwn('/c/')],
  ['a given role', {}, { ...forDns, roles: ['ops'] }, dnsWith('ops')],
  [
    'both',
    {},
    { ...forDns, ...readsC, roles: ['ops'] },
    {
      plan: 'bob-reader: read /c/; bob: ops, bob-reader application=coredns',
      store: 'bob-reader: read /c/; bob + ops, bob-reader',
    },
  ],
  ['the roles that the user has', { users: { bob: 'ops' } }, forDns, { ...dnsWith('ops'), store: 'bob + none' }],
  [
    'root for Kubernetes',
    {},
    { application: 'kubernetes' },
    { plan: 'bob: root application=kubernetes', store: 'bob + root' },
  ],
  ['none without an application', {}, {}, { plan: 'bob: none', store: 'bob + none' }],
]);

/** The plan has bob with the usual role and a pending one, and the store has bob without roles. */
const halfAdded = (application: 'coredns' | 'kubernetes', role: string): Given => ({
  roles: { coredns: 'read /skydns/' },
  users: { bob: `${role}, ops` },
  fields: { bob: { application } },
  storedUsers: { bob: '' },
});
const halfDns = halfAdded('coredns', 'coredns');

testDecisions('repeating user add without access', addOne, [
  ["an interrupted run gets only the application's role", halfDns, forDns, { store: 'bob + coredns' }],
  [
    'for Kubernetes, that is root',
    halfAdded('kubernetes', 'root'),
    { application: 'kubernetes' },
    { store: 'bob + root' },
  ],
  [
    'a user whom the history has gets nothing',
    { ...halfDns, events: [{ kind: 'granted', user: 'bob', role: 'team', source: 'plan' }] },
    forDns,
    { store: 'bob + none' },
  ],
  [
    'a user whom the store lacks gets all roles',
    { ...halfDns, storedUsers: { bob: null } },
    forDns,
    { store: 'bob + coredns, ops' },
  ],
]);

test('a new HTTP client has to name its access', (t) => {
  t.throws(() => addOne(stateOf({}), { application: 'http' }), { code: 'usage', message: /needs permissions/ });
});

test('user add may change recorded end dates only if it names one', (t) => {
  const redatedBy = (fields: Partial<UserRequest>) => [...addOne(stateOf({}), { roles: ['ops'], ...fields }).redated];
  t.deepEqual(redatedBy({}), []);
  t.deepEqual(redatedBy({ until: '2031-01-31' }), [['bob', ['ops']]]);
});

const bob = (fields: Partial<User> = {}, grants = 'team'): Given => ({
  users: { bob: grants },
  fields: { bob: fields },
});
const again = (state: AccessState, fields: Partial<UserRequest>) => addOne(state, { roles: ['team'], ...fields });
const unchanged = { store: 'bob + team' };
const becomes = (entry: string) => ({ ...unchanged, plan: `bob: ${entry}` });
const temporary = bob({}, 'team 2031-01-31');
const withoutRoles: Given = { ...bob(), storedUsers: { bob: '' } };
const grantsOfBob = (fields: Partial<UserGrants>) => ({
  roles: [],
  grants: new Map([['bob', { roles: ['team'], ...fields }]]),
});

testDecisions('adding an existing user', again, [
  ['the same request', bob(), {}, unchanged],
  ['the roles in another order', bob({}, 'team, ops'), { roles: ['ops', 'team'] }, { store: 'bob + team, ops' }],
  ['other roles', bob(), { roles: ['ops'] }, /with the roles team; .*user grant/],
  ['a first role', bob({}, ''), {}, /with the roles none/],
  ['a first password', bob(), { password: true }, /without a password.*user passwd bob/],
  ['the password again', bob({ password: true }), { password: true }, unchanged],
  ['long-lived for the first time', bob(), { longLived: true }, /longLived: true/],
  ['long-lived again', bob({ longLived: true }), { longLived: true }, unchanged],
  ['the end date stays', temporary, {}, unchanged],
  ['another end date', temporary, { until: '2032-01-31' }, becomes('team 2032-01-31')],
  ['no end date on purpose', temporary, { isPermanent: true }, becomes('team')],
  ['a role that has ended', bob({}, 'team 2029-01-31'), {}, /the role team of bob ended/],
  [
    'a date without a role extends none',
    temporary,
    { ...forDns, roles: [], until: '2032-01-31' },
    /does not name that role/,
  ],
  [
    "another user's later date extends nothing",
    temporary,
    grantsOfBob({ until: { team: '2032-01-31' }, takenFrom: 'model' }),
    unchanged,
  ],
  ['a row completes an interrupted run', withoutRoles, grantsOfBob({}), unchanged],
  ["so do another user's roles", withoutRoles, grantsOfBob({ takenFrom: 'model' }), unchanged],
  ['packing a kit grants nothing', withoutRoles, grantsOfBob({ takenFrom: 'user' }), { store: 'bob + none' }],
  ['the application stays', bob(forDns), {}, unchanged],
  ['the application again', bob(forDns), forDns, unchanged],
  ['another application', bob(forDns), { application: 'traefik' }, /bob, for coredns/],
  [
    'an application keeps the password',
    bob({ password: true }),
    forDns,
    becomes('team application=coredns password=true'),
  ],
  ['Patroni gets a password', bob(), { application: 'patroni' }, becomes('team application=patroni password=true')],
  ['an adopted client gets a kit', bob({ key: 'existing' }, 'team 2031-01-31'), {}, becomes('team 2031-01-31')],
  ['an adopted client keeps its prefix', bob({ key: 'existing', prefix: '/a/' }), {}, becomes('team prefix=/a/')],
  ['an adopted client gets its first role', bob({ key: 'existing' }, ''), {}, becomes('team')],
  ['an adopted client with other roles', bob({ key: 'existing' }), { roles: ['ops'] }, /with the roles team/],
]);

test('--for takes an application, or app for none', (t) => {
  t.deepEqual(['patroni', 'app', undefined].map(parseApplication), ['patroni', undefined, undefined]);
  const hintFor = (given: string) => t.throws<WizardError>(() => parseApplication(given), { code: 'usage' }).hint ?? '';
  t.regex(hintFor('30d'), /^other HTTP clients use --for http.*--until$/);
  t.regex(hintFor('Prometheus'), /quorate monitoring FOLDER/);
});
