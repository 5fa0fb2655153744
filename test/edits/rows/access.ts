import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { openHistoryFile } from '../../../wizard/access/history/file.ts';
import { activeGrants } from '../../../wizard/access/history/grants.ts';
import { credentialFlags } from '../../lifecycle/etcdctl.ts';
import type { Cluster } from '../cluster.ts';
import { add, remove, rename, reorder, set } from '../edit.ts';
import { clientUrl, type Kit, namesInStore, newKit, oldKit, request, responds } from '../observe.ts';
import type { Round, Topic } from '../row.ts';

/** A role that reads the keys below its name. */
export const readerOf = (name: string) => ({ name, permissions: [{ access: 'read', prefix: `/${name}/` }] });

export const recipient = 'age1sakaqsms4s0syu4l9xy8sp7k9dsr73h9d7q0gun689jhy4zk6d6ssmynvk';

const lacks = async (cluster: Cluster, kind: 'user' | 'role', name: string): Promise<void> =>
  assert(!(await namesInStore(cluster, kind)).includes(name), `the store has the ${kind} ${name}`);

async function isRemoved(cluster: Cluster, user: string): Promise<void> {
  await lacks(cluster, 'user', user);
  await request(cluster, oldKit(cluster, user), 'get /a/', 'rejected');
}

/** The password in a kit, on a connection with the certificate of app, which can't read /a/. */
async function passwordOf(cluster: Cluster, user: string, { key }: Kit): Promise<Kit> {
  const password = await readFile(join(dirname(key), `${user}.password`), 'utf8');
  return { ...oldKit(cluster, 'app'), login: `${user}:${password.trim()}` };
}

/** Gives two roles of the plan to a user whom Quorate does not know. */
async function addOutsider(cluster: Cluster): Promise<void> {
  const flags = credentialFlags({ ...oldKit(cluster, 'root'), endpoints: cluster.members.map(clientUrl) });
  for (const words of ['add outsider:secret', 'grant-role outsider lent', 'grant-role outsider shared'])
    await cluster.shell(`etcdctl ${flags.join(' ')} user ${words}`);
}

const outsider = (cluster: Cluster): Kit => ({ ...oldKit(cluster, 'app'), login: 'outsider:secret' });

const permissions = 'access.roles[mixed].permissions';

const roles: Round = {
  rows: [
    { edits: [remove('access.roles', 'a')], outcome: 'refused', says: /access\.users\[\d+\]\.roles/ },
    {
      edits: [set(`${permissions}[0].access`, 'read')],
      outcome: 'in effect',
      check: responds('ann', { 'put /narrowed/ x': 'denied', 'get /narrowed/': 'allowed' }),
    },
    {
      edits: [set(`${permissions}[1].prefix`, '/wide/part/')],
      outcome: 'in effect',
      check: responds('ann', { 'get /wide/rest': 'denied', 'get /wide/part/': 'allowed' }),
    },
    {
      edits: [set(`${permissions}[2].key`, 'c'), set(`${permissions}[2].end`, 'e')],
      outcome: 'in effect',
      check: responds('ann', { 'get b': 'denied', 'get d': 'allowed', 'get f': 'denied' }),
    },
    {
      edits: [rename(permissions, '3', '/after', 'key')],
      outcome: 'in effect',
      check: responds('ann', { 'get /before': 'denied', 'get /after': 'allowed' }),
    },
    { edits: [remove(permissions, '4')], outcome: 'in effect', check: responds('ann', { 'get /removed': 'denied' }) },
    {
      edits: [add(permissions, { access: 'write', key: '/added' })],
      outcome: 'in effect',
      check: responds('ann', { 'put /added x': 'allowed' }),
    },
    {
      edits: [add('access.roles', readerOf('e')), add('access.users[bob].roles', 'e')],
      outcome: 'in effect',
      check: responds('bob', { 'get /e/': 'allowed' }),
    },
    {
      edits: [remove('access.users[bob].roles', 'a')],
      outcome: 'in effect',
      check: responds('bob', { 'get /a/': 'denied' }),
    },
    {
      edits: [remove('access.roles', 'b'), remove('access.users[bob].roles', 'b')],
      outcome: 'in effect',
      check: (cluster) => lacks(cluster, 'role', 'b'),
    },
    {
      edits: [remove('access.roles', 'lent')],
      outcome: 'in effect',
      warns: /role lent/,
      async check(cluster) {
        await request(cluster, outsider(cluster), 'get /lent/', 'denied');
        await lacks(cluster, 'role', 'lent');
      },
      keeps: async (cluster) => assert((await namesInStore(cluster, 'user')).includes('outsider')),
    },
    {
      edits: [rename('access.roles', 'c', 'renamed'), rename('access.users[bob].roles', 'c', 'renamed')],
      outcome: 'in effect',
      check: (cluster) => lacks(cluster, 'role', 'c'),
      keeps: responds('bob', { 'get /c/': 'allowed' }),
    },
    {
      edits: [set('access.roles[mixed].owner', 'ann')],
      outcome: 'in effect',
      keeps: responds('ann', { 'get /narrowed/': 'allowed' }),
    },
    {
      edits: [set('access.users[bob].until[d]', '2020-01-01')],
      outcome: 'in effect',
      check: responds('bob', { 'get /d/': 'denied' }),
    },
  ],
};

const users: Round = {
  rows: [
    {
      edits: [set('access.users[ann].key', 'elsewhere')],
      outcome: 'refused',
      says: /key of user ann.*user request ann/s,
    },
    {
      // A user of the plan holds this role too.
      edits: [remove('access.roles', 'shared'), remove('access.users[ann].roles', 'shared')],
      outcome: 'in effect',
      async check(cluster) {
        await request(cluster, outsider(cluster), 'get /shared/', 'denied');
        await responds('ann', { 'get /shared/': 'denied' })(cluster);
      },
    },
    {
      edits: [add('access.users', { name: 'gil', roles: ['a'] })],
      outcome: 'in effect',
      check: (cluster) => request(cluster, newKit(cluster, 'gil'), 'get /a/'),
    },
    {
      edits: [remove('access.users', 'cy')],
      outcome: 'in effect',
      warns: /cy.* locks out/,
      check: (cluster) => isRemoved(cluster, 'cy'),
    },
    {
      edits: [rename('access.users', 'dee', 'dora')],
      outcome: 'in effect',
      async check(cluster) {
        await isRemoved(cluster, 'dee');
        await request(cluster, newKit(cluster, 'dora'), 'get /a/');
      },
    },
    {
      edits: [set('access.users[eve].password', true), set('access.users[eve].needsPassword', true)],
      outcome: 'in effect',
      check: async (cluster) => request(cluster, await passwordOf(cluster, 'eve', newKit(cluster, 'eve')), 'get /a/'),
      keeps: responds('eve', { 'get /a/': 'allowed' }),
    },
    {
      edits: [set('access.users[hal].application', 'patroni')],
      outcome: 'in effect',
      async check(cluster) {
        const kit = newKit(cluster, 'hal');
        const stem = join(dirname(kit.key), 'hal-gateway');
        const login = await passwordOf(cluster, 'hal', kit);
        await request(cluster, { ...login, certificate: `${stem}.crt`, key: `${stem}.key` }, 'get /a/');
      },
    },
    {
      edits: [set('access.users[dns].prefix', '/d/')],
      outcome: 'in effect',
      says: /changes from \/a\/ to \/d\//,
      async check(cluster) {
        const settings = join(dirname(newKit(cluster, 'dns').key), 'coredns-etcd.conf');
        assert.match(await readFile(settings, 'utf8'), /path \/d\//);
      },
    },
    {
      edits: [set('access.users[app].recipient', recipient)],
      outcome: 'in effect',
      warns: /kit of app +the key age1\w+ gains all access/,
    },
    {
      edits: [set('access.users[fay].password', false)],
      outcome: 'in effect',
      check: async (cluster) =>
        request(cluster, await passwordOf(cluster, 'fay', oldKit(cluster, 'fay')), 'get /a/', 'denied'),
      keeps: responds('fay', { 'get /a/': 'allowed' }),
    },
    {
      edits: [set('access.users[bob].until[d]', '2099-01-01')],
      outcome: 'in effect',
      check: responds('bob', { 'get /d/': 'allowed' }),
    },
    {
      edits: ['access.roles', permissions, 'access.users', 'access.users[bob].roles'].map(reorder),
      outcome: 'in effect',
      keeps: responds('ann', { 'put /narrowed/ x': 'denied', 'get /after': 'allowed' }),
    },
  ],
};

/** Checks the history, whose end dates the portal and the hosts enforce. */
const isPermanent = (user: string) => async (cluster: Cluster) => {
  const grants = activeGrants(await openHistoryFile(cluster.dir).read());
  assert.deepEqual(
    grants.filter((grant) => grant.user === user && grant.until !== undefined),
    [],
  );
};

/** This edit has a round of its own, so that it is all that `plan` has to list. */
const endDates: Round = {
  rows: [
    {
      edits: [set('access.users[bob].until', undefined)],
      outcome: 'in effect',
      warns: /user bob +keeps role d without an end date, instead of until 2099-01-01/,
      check: isPermanent('bob'),
    },
  ],
};

export const accessTopic: Topic = {
  title: 'users and roles',
  initial: [
    ...['a', 'b', 'c', 'd', 'lent', 'shared'].map((name) => add('access.roles', readerOf(name))),
    add('access.roles', {
      name: 'mixed',
      permissions: [
        { access: 'readwrite', prefix: '/narrowed/' },
        { access: 'read', prefix: '/wide/' },
        { access: 'read', key: 'a', end: 'g' },
        { access: 'read', key: '/before' },
        { access: 'read', key: '/removed' },
      ],
    }),
    add('access.users', { name: 'ann', roles: ['mixed', 'shared'] }),
    add('access.users', { name: 'bob', roles: ['a', 'b', 'c', 'd'] }),
    ...['cy', 'dee', 'eve'].map((name) => add('access.users', { name, roles: ['a'] })),
    add('access.users', { name: 'dns', roles: ['a', 'd'], application: 'coredns', prefix: '/a/' }),
    ...['fay', 'hal'].map((name) => add('access.users', { name, roles: ['a'], password: true })),
  ],
  afterStart: addOutsider,
  rounds: [roles, users, endDates],
};
