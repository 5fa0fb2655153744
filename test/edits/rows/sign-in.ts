import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Cluster } from '../cluster.ts';
import { add, remove, rename, reorder, set } from '../edit.ts';
import { oldKit, request } from '../observe.ts';
import { firstPortal, installedSettings, portalUrl } from '../portal-client.ts';
import { issuerOf, providerLog, proxyUrl, signIn, startProviders } from '../providers.ts';
import type { Round, Topic } from '../row.ts';
import { readerOf } from './access.ts';
import { initialJobs, jobRows } from './jobs.ts';

const account = (name: string, claims: object = {}): object => ({
  preferred_username: name,
  email: `${name}@corp.example`,
  email_verified: true,
  groups: ['dev'],
  ...claims,
});

const admits = (name: string, claims?: object) => async (cluster: Cluster) =>
  assert.equal(await signIn(cluster, account(name, claims)), name);

const denies = (name: string, claims?: object) => async (cluster: Cluster) =>
  assert.equal(await signIn(cluster, account(name, claims)), undefined);

/** For a user who signed in before the edit. */
const hasRoles = (user: string, roles: readonly string[]) => async (cluster: Cluster) => {
  for (const response of await request(cluster, oldKit(cluster, 'root'), `user get ${user} -w json`))
    assert.deepEqual(JSON.parse(response).roles ?? [], roles);
};

/** Checks the authorization request to which the portal redirects a browser. */
const sendsParameter = (name: string, value: string) => async (cluster: Cluster) => {
  const url = await cluster.shell(`curl -ksS -o /dev/null -w '%{redirect_url}' ${portalUrl(cluster)}/sign-in`);
  assert.equal(new URL(url).searchParams.get(name), value);
};

const providerSees = (line: RegExp) => async (cluster: Cluster) => {
  await admits('eve')(cluster);
  assert.match(await readFile(providerLog(cluster), 'utf8'), line);
};

const devRoles = 'portal.signIn.roles[dev]';
const scopes = 'portal.signIn.scopes';
const groups = 'portal.signIn.groups';
const blocked = 'portal.signIn.blocked';
const formerIssuers = 'portal.signIn.formerIssuers';

const roles: Round = {
  rows: [
    {
      edits: [add(devRoles, 'c'), remove(devRoles, 'a'), rename(devRoles, 'b', 'writer'), reorder(devRoles)],
      outcome: 'in effect',
      check: hasRoles('ann', ['c', 'writer']),
    },
    { edits: [add(blocked, 'bob'), reorder(blocked)], outcome: 'in effect', check: hasRoles('bob', []) },
    { edits: [remove(blocked, 'cy')], outcome: 'in effect', check: admits('cy') },
    { edits: [rename(blocked, 'dee', 'dora')], outcome: 'in effect', check: denies('dora') },
    {
      edits: [add(scopes, 'phone'), remove(scopes, 'profile'), rename(scopes, 'email', 'address'), reorder(scopes)],
      outcome: 'in effect',
      check: sendsParameter('scope', 'openid phone address'),
    },
    {
      edits: [set('portal.signIn.parameters[ui_locales]', 'fr')],
      outcome: 'in effect',
      check: sendsParameter('ui_locales', 'fr'),
    },
    {
      edits: [add(groups, 'units'), reorder(groups)],
      outcome: 'in effect',
      check: admits('fay', { groups: [], units: ['dev'] }),
    },
    {
      edits: [rename(groups, 'teams', 'clubs')],
      outcome: 'in effect',
      check: admits('gil', { groups: [], clubs: ['dev'] }),
    },
    {
      edits: [set('portal.signIn.clientAuth', 'post')],
      outcome: 'in effect',
      check: providerSees(/secret in the body/),
    },
    { edits: [set('portal.signIn.proxy', proxyUrl)], outcome: 'in effect', check: providerSees(/tunnel to first/) },
    {
      edits: [set('portal.signIn.checkMinutes', 30), set('portal.signIn.maxDays', 14)],
      outcome: 'in effect',
      check: async (cluster) => assert.match(await installedSettings(cluster), /"checkMinutes": 30,\s+"maxDays": 14/),
    },
    ...jobRows,
  ],
};

const names: Round = {
  rows: [
    {
      edits: [set('portal.signIn.user', 'email'), set('portal.signIn.replace', { '@corp.example': '' })],
      outcome: 'in effect',
      check: admits('hal', { preferred_username: undefined }),
    },
    {
      edits: [set('portal.signIn.replace[_]', '-')],
      outcome: 'in effect',
      // An account keeps its first name, so each attempt needs a new one.
      check: async (cluster) =>
        assert.match(`${await signIn(cluster, account(`x_${randomUUID().slice(0, 8)}`))}`, /^x-/),
    },
    { edits: [remove(groups, 'units')], outcome: 'in effect', check: denies('fay', { groups: [], units: ['dev'] }) },
  ],
};

const otherProvider: Round = {
  rows: [
    {
      edits: [
        set('portal.signIn.issuer', issuerOf('second')),
        set('portal.signIn.clientId', 'second'),
        set('portal.signIn.secretFile', (cluster) => cluster.file('second.secret')),
        set('portal.signIn.caFile', (cluster) => cluster.file('second.crt')),
      ],
      outcome: 'in effect',
      check: sendsParameter('client_id', 'second'),
      keeps: admits('ida'),
    },
    {
      edits: [add(formerIssuers, issuerOf('first')), reorder(formerIssuers)],
      outcome: 'in effect',
      check: admits('ann', { account: 'new' }),
    },
    {
      edits: [set('portal.signIn.assumeEmailVerified', true)],
      outcome: 'in effect',
      check: admits('jo', { email_verified: undefined }),
    },
    { edits: [set(groups, 'groups')], outcome: 'in effect', check: denies('kim', { groups: [], clubs: ['dev'] }) },
  ],
};

const afterMigration: Round = {
  rows: [
    {
      edits: [set('portal.signIn.allowUnverifiedEmail', true)],
      outcome: 'in effect',
      check: admits('lee', { email_verified: false }),
    },
    // The next row checks that cy is denied after this one: a sign-in before it would move the account.
    { edits: [remove(formerIssuers, issuerOf('first'))], outcome: 'in effect' },
  ],
};

const lateMigration: Round = {
  rows: [
    {
      edits: [rename(formerIssuers, 'https://former.example', issuerOf('first'))],
      outcome: 'in effect',
      check: admits('cy'),
    },
  ],
};

export const signInTopic: Topic = {
  title: 'single sign-on and CI jobs',
  prepare: startProviders,
  initial: [
    ...['a', 'b', 'c'].map((name) => add('access.roles', readerOf(name))),
    set('portal', firstPortal),
    set('portal.signIn', (cluster) => ({
      issuer: issuerOf('first')(cluster),
      formerIssuers: ['https://former.example'],
      clientId: 'first',
      secretFile: cluster.file('first.secret'),
      caFile: cluster.file('first.crt'),
      scopes: ['profile', 'email'],
      groups: ['groups', 'teams'],
      roles: { dev: ['a', 'b'] },
      blocked: ['cy', 'dee'],
    })),
    ...initialJobs,
  ],
  async afterStart(cluster) {
    for (const name of ['ann', 'bob']) await admits(name)(cluster);
  },
  rounds: [roles, names, otherProvider, afterMigration, lateMigration],
};
