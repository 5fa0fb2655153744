import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { serviceName } from '../../../wizard/plan/plan.ts';
import type { Cluster } from '../cluster.ts';
import { add, remove, rename, reorder, set } from '../edit.ts';
import { handshake, quotas } from '../observe.ts';
import type { Round, Topic } from '../row.ts';

const aes128 = 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256';
const aes256 = 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384';
const chacha = 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305';
const gibibyte = 2 ** 30;

/** Takes OpenSSL's names of ciphers. */
const acceptsCipher = (accepted: string, rejected: string) => (cluster: Cluster) =>
  cluster.atEveryMember(async ({ host, clientPort }) => {
    const offer = (cipher: string) => handshake(cluster, `${host}:${clientPort}`, `-tls1_2 -cipher ${cipher}`);
    assert.match(await offer(accepted), /Cipher is ECDHE/);
    assert.match(await offer(rejected), /Cipher is \(NONE\)/);
  });

const hasQuotas = (expected: readonly number[]) => async (cluster: Cluster) =>
  assert.deepEqual(await quotas(cluster), expected);

const hasUnitProperties = (member: string, expected: Readonly<Record<string, string>>) => async (cluster: Cluster) => {
  for (const [name, value] of Object.entries(expected))
    assert.equal((await cluster.onHost(member, `systemctl show -P ${name} ${serviceName(cluster)}`)).trim(), value);
};

const refusesRevision = (revision: number) => async (cluster: Cluster) => {
  const plan = await readFile(cluster.planFile);
  await cluster.edit([set('revision', revision)]);
  const { stderr } = await cluster.attempt('plan', '--offline');
  await writeFile(cluster.planFile, plan);
  assert.match(stderr, /the plan is outdated/);
};

const otherFolder = (cluster: Cluster): string =>
  cluster.site.kind === 'local' ? cluster.file('moved') : '/srv/moved';

const identity: Round = {
  rows: [
    { edits: [set('version', 2)], outcome: 'refused', says: /version/ },
    {
      edits: [set('revision', 4)],
      outcome: 'refused',
      says: /outdated: it has revision 4, and the cluster has revision 5/,
    },
    { edits: [set('cluster.name', 'prod')], outcome: 'refused', says: /cluster\.name.*demo.*snapshot/s },
    {
      edits: [set('cluster.engine', ({ engine }) => (engine === 'etcd' ? 'included' : 'etcd'))],
      outcome: 'refused',
      says: /cluster\.engine.*snapshot/s,
    },
    { edits: [set('cluster.run', 'external')], outcome: 'refused', says: /cluster\.run.*snapshot/s },
    { edits: [set('cluster.run', 'static-pod')], only: 'servers', outcome: 'refused', says: /cluster\.run/ },
    { edits: [set('cluster.run', 'local')], only: 'servers', outcome: 'refused', says: /cluster\.run/ },
    { edits: [set('cluster.instance', 'events')], only: 'servers', outcome: 'refused', says: /cluster\.instance/ },
    { edits: [set('cluster.dataDir', otherFolder)], outcome: 'refused', says: /dataDir.*move/s },
    { edits: [set('members[m2].dataDir', otherFolder)], outcome: 'refused', says: /dataDir.*move/s },
    { edits: [set('cluster.settings[data-dir]', '/srv/moved')], outcome: 'refused', says: /data-dir.*use dataDir/s },
    {
      // The members still have their ECDSA keys.
      edits: [set('pki.keyType', 'rsa-2048'), set('cluster.cipherSuites', ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'])],
      outcome: 'refused',
      says: /cluster\.cipherSuites.*--new-key/s,
    },
  ],
};

const oneMember: Round = {
  rows: [
    {
      edits: [set('members[m2].settings[quota-backend-bytes]', 3 * gibibyte)],
      outcome: 'after a restart',
      restarts: ['m2'],
      check: hasQuotas([2, 3, 2]),
    },
    {
      edits: [set('members[m2].systemd.Unit[Description]', 'second'), set('members[m2].systemd.Service[Nice]', 2)],
      only: 'servers',
      outcome: 'after a restart',
      restarts: ['m2'],
      check: hasUnitProperties('m2', { Description: 'second', Nice: '2' }),
    },
    { edits: [set('revision', 7)], outcome: 'in effect', check: refusesRevision(6) },
    // Fields of other run modes only cause a warning.
    {
      edits: [set('cluster.instance', 'events')],
      only: 'local',
      outcome: 'in effect',
      says: /instance: has no effect/,
    },
    { edits: [set('cluster.filesOnly', true)], only: 'local', outcome: 'in effect', says: /filesOnly: has no effect/ },
    { edits: [set('cluster.image', 'registry.example/store:2')], outcome: 'in effect', says: /image: has no effect/ },
    { edits: [set('cluster.kubernetes.context', 'other')], outcome: 'in effect', says: /kubernetes: has no effect/ },
    {
      edits: [set('cluster.kubeadm.pki', '/srv/pki'), set('cluster.kubeadm.manifests', '/srv/manifests')],
      outcome: 'in effect',
      says: /kubeadm: has no effect/,
    },
  ],
};

const allMembers: Round = {
  rows: [
    {
      edits: [set('cluster.settings[quota-backend-bytes]', 4 * gibibyte)],
      outcome: 'after a restart',
      restarts: ['m1', 'm3'],
      check: hasQuotas([4, 3, 4]),
    },
    {
      edits: [set('cluster.systemd.Unit[Description]', 'store'), set('cluster.systemd.Service[Nice]', 1)],
      only: 'servers',
      outcome: 'after a restart',
      restarts: ['m1', 'm3'],
      check: hasUnitProperties('m3', { Description: 'store', Nice: '1' }),
    },
    {
      edits: [rename('cluster.cipherSuites', aes256, chacha), reorder('cluster.cipherSuites')],
      outcome: 'after a restart',
      restarts: 'all',
      check: acceptsCipher('CHACHA20', 'AES256'),
    },
  ],
};

const backToDefaults: Round = {
  only: 'local',
  rows: [
    {
      edits: [set('cluster.settings', undefined), set('members[m2].settings', undefined)],
      outcome: 'after a restart',
      restarts: 'all',
      check: hasQuotas([2, 2, 2]),
    },
    {
      edits: [remove('cluster.cipherSuites', chacha), add('cluster.cipherSuites', aes256)],
      outcome: 'after a restart',
      restarts: 'all',
      check: acceptsCipher('AES256', 'CHACHA20'),
    },
  ],
};

export const clusterTopic: Topic = {
  title: 'cluster settings',
  initial: [set('revision', 5), set('cluster.cipherSuites', [aes128, aes256])],
  rounds: [identity, oneMember, allMembers, backToDefaults],
};
