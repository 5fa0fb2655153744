import assert from 'node:assert/strict';
import type { X509Certificate } from 'node:crypto';
import { main } from '../../support/quorate.ts';
import type { Cluster } from '../cluster.ts';
import { add, remove, rename, reorder, set } from '../edit.ts';
import { daysLeft, listeners, responds } from '../observe.ts';
import {
  createSelfSigned,
  enrol,
  fetchPage,
  firstPortal,
  installedSettings,
  portalHost,
  portalUrl,
} from '../portal-client.ts';
import type { Round, Topic } from '../row.ts';
import { readerOf } from './access.ts';

const invite = async (cluster: Cluster, ...args: readonly string[]): Promise<{ link: string; code: string }> =>
  JSON.parse((await cluster.quorate(['invite', ...args, '--yes', '--json'])).stdout).invitations[0];

async function inviteAndEnrol(cluster: Cluster, name: string): Promise<X509Certificate> {
  const { link, code } = await invite(cluster, name);
  return enrol(cluster, link.replace(/#.*/, ''), { code });
}

const renewsOldKit = (cluster: Cluster): Promise<string> => cluster.shell(`sh ${cluster.file('kits/ida/renew.sh')}`);
const requestPage = (cluster: Cluster): Promise<string> => fetchPage(cluster, `${portalUrl(cluster)}/request`);

const offers = (roles: readonly string[]) => async (cluster: Cluster) =>
  assert.deepEqual((await requestPage(cluster)).match(/(?<=<option value=")\w+/g), roles);

const secondHost = ({ site }: Cluster): string => (site.kind === 'local' ? 'localhost' : 'h2');
const secondUrl = (cluster: Cluster): string => `https://${secondHost(cluster)}:${cluster.port('second')}`;

const creation: Round = {
  rows: [
    {
      edits: [set('portal', firstPortal), set('portal.requests.roles', ['a', 'b'])],
      outcome: 'in effect',
      check: offers(['a', 'b']),
    },
  ],
  async followUp(cluster) {
    const { link, code } = await invite(cluster, 'ida', '--role', 'a');
    const join = `join '${link}' --code-env CODE --out ${cluster.file('kits/ida')}`;
    await cluster.shell(`CODE=${code} ${process.execPath} ${main} ${join}`);
  },
};

const requestRoles = 'portal.requests.roles';

const settings: Round = {
  only: 'local',
  rows: [
    { edits: [set('portal.member', 'm1')], only: 'local', outcome: 'refused', says: /portal\.member.*quorate portal/s },
    {
      edits: [set('portal.certificate', 'missing.crt'), set('portal.key', 'missing.key')],
      outcome: 'refused',
      says: /missing\.(crt|key)/,
    },
    {
      edits: [
        add(requestRoles, 'c'),
        remove(requestRoles, 'a'),
        rename(requestRoles, 'b', 'writer'),
        reorder(requestRoles),
      ],
      outcome: 'in effect',
      check: offers(['c', 'writer']),
    },
    {
      edits: [set('portal.requests.contact', 'the storage team')],
      outcome: 'in effect',
      check: async (cluster) => assert.match(await fetchPage(cluster, portalUrl(cluster)), /the storage team/),
    },
    {
      edits: [set('portal.days', 3)],
      outcome: 'in effect',
      check: async (cluster) => assert.equal(daysLeft(await inviteAndEnrol(cluster, 'ida')), 3),
    },
    {
      edits: [set('portal.graceDays', 12)],
      outcome: 'in effect',
      check: async (cluster) => assert.match(await installedSettings(cluster), /"graceDays": 12/),
    },
    {
      edits: [set('access.users[ann].key', 'portal')],
      outcome: 'in effect',
      says: /quorate invite/,
      keeps: responds('ann', { 'get /a/': 'allowed' }),
    },
  ],
};

const ownCertificate: Round = {
  rows: [
    {
      edits: [
        set('portal.certificate', (cluster) => cluster.file('public.crt')),
        set('portal.key', (cluster) => cluster.file('public.key')),
      ],
      outcome: 'in effect',
      check: (cluster) => fetchPage(cluster, portalUrl(cluster), cluster.file('public.crt')),
      keeps: renewsOldKit,
    },
    {
      edits: [set('portal.listen', (cluster) => (cluster.site.kind === 'local' ? '0.0.0.0' : portalHost(cluster)))],
      outcome: 'in effect',
      check: async (cluster) =>
        assert.match(await listeners(cluster, 'm1', cluster.port('portal')), /(0\.0\.0\.0|10\.78\.0\.11):\d/),
    },
  ],
};

const move: Round = {
  rows: [
    {
      edits: [
        set('portal.host', secondHost),
        set('portal.port', (cluster) => cluster.port('second')),
        ...['listen', 'certificate', 'key'].map((field) => set(`portal.${field}`, undefined)),
      ],
      outcome: 'in effect',
      warns: /kits.* locked out/,
      says: /ida.*renew\.sh --portal/s,
      async check(cluster) {
        await fetchPage(cluster, `${secondUrl(cluster)}/healthz`);
        assert.equal(await listeners(cluster, 'm1', cluster.port('portal')), '');
      },
      keeps: responds('ida', { 'get /a/': 'allowed' }),
    },
    {
      edits: [set('portal.member', 'm2')],
      only: 'servers',
      outcome: 'in effect',
      check: (cluster) => cluster.onHost('m2', 'systemctl is-active quorate-portal'),
    },
  ],
};

const publicUrl: Round = {
  only: 'local',
  rows: [
    {
      edits: [set('portal.url', (cluster) => `${secondUrl(cluster)}/store/`)],
      outcome: 'in effect',
      check: async (cluster) =>
        assert.match(await fetchPage(cluster, `${secondUrl(cluster)}/store/`), /href="\/store\/request"/),
    },
  ],
};

const removal: Round = {
  rows: [
    {
      edits: [set('portal', undefined)],
      only: 'local',
      outcome: 'in effect',
      warns: /kits.* locked out/,
      check: async (cluster) => assert.equal(await listeners(cluster, 'm2', cluster.port('second')), ''),
    },
    {
      edits: [set('portal', undefined)],
      only: 'servers',
      outcome: 'in effect',
      warns: /kits.* locked out/,
      async check(cluster) {
        assert.equal(await listeners(cluster, 'm2', cluster.port('second')), '');
        await cluster.onHost('m2', 'test ! -e /etc/quorate/portal/server.key');
      },
    },
  ],
};

export const portalTopic: Topic = {
  title: 'the portal',
  prepare: (cluster) => createSelfSigned(cluster, 'public', `IP:${portalHost(cluster)}`),
  initial: [
    ...['a', 'b', 'c'].map((name) => add('access.roles', readerOf(name))),
    add('access.users', { name: 'ann', roles: ['a'] }),
  ],
  rounds: [creation, settings, ownCertificate, move, publicUrl, removal],
};
