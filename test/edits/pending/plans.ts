// The applied plan of the comparison, and the edits that are pending meanwhile.

import type { Cluster } from '../cluster.ts';
import { add, type Edit, remove, rename, set } from '../edit.ts';
import { firstPortal } from '../portal-client.ts';
import { readerOf, recipient } from '../rows/access.ts';
import { otherCas } from '../rows/certificates.ts';
import { initialStatefulSet, statefulSetRows } from '../rows/statefulset.ts';

const setEach = (section: string, values: Readonly<Record<string, Parameters<typeof set>[1]>>): Edit[] =>
  Object.entries(values).map(([field, value]) => set(`${section}.${field}`, value));

const adminKeys = [
  'age1xlgy0flmuvk8v6vsryc0vxyal8f0cewwl8ce7t47q3jc8xggd5fsmfjj05',
  'age1744djqvazt98auar3vdreufj8ly05ps4lzmvq2vw4du6andq54lsll8fmg',
];

/** How the applied plan differs from that of `Cluster`. */
export const initial: readonly Edit[] = [
  set('revision', 1),
  remove('members', 'm2'),
  remove('members', 'm3'),
  set('pki', { keyType: 'ecdsa-p256', profiles: [{ name: 'job', usages: ['clientAuth'], names: ['dns'] }] }),
  ...['a', 'b', 'old'].map((name) => add('access.roles', readerOf(name))),
  add('access.roles', {
    name: 'team',
    permissions: [
      { access: 'readwrite', prefix: '/service/' },
      { access: 'read', prefix: '/pay/' },
      { access: 'read', key: 'a', end: 'g' },
    ],
  }),
  add('access.users', { name: 'ann', roles: ['team'], password: true }),
  add('access.users', { name: 'bob', roles: ['a', 'b', 'team'], until: { b: '2098-01-31' } }),
  ...['cy', 'dee', 'eve'].map((name) => add('access.users', { name, roles: ['a'] })),
  add('access.users', { name: 'dns', roles: ['a', 'b'], application: 'coredns', prefix: '/a/' }),
  set('admins', [{ name: 'ann', key: adminKeys[0] }]),
  set('portal', firstPortal),
];

/** Nothing listens on this port. */
const unused = (cluster: Cluster): number => cluster.port('unused');
const url = (path: string) => (cluster: Cluster) => `https://127.0.0.1:${unused(cluster)}/${path}`;
const unit = (description: string) => ({ Unit: { Description: description }, Service: { Nice: 1 } });

const ofCluster: readonly Edit[] = [
  ...setEach('cluster', {
    name: 'renamed',
    filesOnly: true,
    image: 'registry.example/store:2',
    etcdVersion: '3.5.21',
    cipherSuites: ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'],
    settings: { 'snapshot-count': 4321 },
    systemd: unit('store'),
    ssh: (cluster) => ({ user: 'admin', port: unused(cluster), key: 'key', jump: '127.0.0.1', config: 'config' }),
    kubeadm: { pki: '/srv/pki', manifests: '/srv/manifests' },
    'kubernetes.context': 'other',
  }),
  ...[...initialStatefulSet, ...statefulSetRows.flatMap(({ edits }) => edits)].filter(({ path }) =>
    /^cluster\.(pod|kubernetes)/.test(path),
  ),
  ...setEach('members[m1]', {
    host: '127.0.0.11',
    peerHost: '127.0.0.12',
    clientPort: (cluster) => cluster.port('client'),
    peerPort: (cluster) => cluster.port('peer'),
    addresses: ['store.corp.example'],
    keyType: 'ed25519',
    ssh: '127.0.0.11',
    local: true,
    listen: '0.0.0.0',
    settings: { 'quota-backend-bytes': 3 * 2 ** 30 },
    systemd: unit('first'),
  }),
  add('members', ({ site }) => ({ name: 'm3', ...site.memberFields(2), joins: true })),
];

const ofCertificates: readonly Edit[] = [
  ...setEach('pki', {
    keyType: 'ecdsa-p384',
    caDays: 2000,
    certDays: 90,
    longLived: true,
    organization: 'Acme',
    nameConstraints: ['corp.example'],
    peerDomain: 'corp.example',
    trustedCas: [otherCas[0]],
  }),
  ...setEach('pki.profiles[job]', {
    usages: ['serverAuth'],
    names: ['dns', 'ip'],
    namesRequired: true,
    commonName: 'absent',
    organization: 'batch',
    keyType: 'ed25519',
    days: 5,
    daysMax: 10,
  }),
  add('pki.profiles', { name: 'added', usages: ['clientAuth'] }),
];

const ofAccess: readonly Edit[] = [
  ...setEach('access.roles[team].permissions', { '0.access': 'read', '1.prefix': '/', '2.key': 'c', '2.end': 'e' }),
  set('access.roles[team].owner', 'ann'),
  remove('access.roles', 'old'),
  add('access.roles', readerOf('secret')),
  add('access.users', { name: 'gil', roles: ['secret'], key: 'portal' }),
  add('access.users[app].roles', 'root'),
  ...setEach('access.users[ann]', { password: false, longLived: true, keyType: 'ed25519', recipient }),
  remove('access.users[bob].roles', 'a'),
  set('access.users[bob].until[b]', '2020-01-01'),
  rename('access.users', 'cy', 'cyd'),
  set('access.users[dee].key', 'portal'),
  ...setEach('access.users[eve]', { password: true, needsPassword: true, application: 'patroni' }),
  set('access.users[dns].prefix', '/b/'),
];

const provider = { issuer: url('issuer'), caFile: 'provider.crt', proxy: url('') };

const ofServices: readonly Edit[] = [
  set('upkeep.keepHistory', true),
  ...setEach('upkeep.backups', {
    folder: 'elsewhere',
    keep: 1,
    everyHours: 1,
    command: ({ dir }) => `cat > ${dir}/off-site`,
    encrypt: true,
    hostFolder: '/srv/saved',
  }),
  add('admins', { name: 'bob', key: adminKeys[1] }),
  ...setEach('portal', {
    host: 'localhost',
    port: (cluster) => cluster.port('second'),
    url: url('store/'),
    listen: '0.0.0.0',
    days: 3,
    graceDays: 12,
    certificate: 'public.crt',
    key: 'public.key',
    requests: { roles: ['secret'], contact: 'the storage team' },
    jobs: [{ user: 'gil', audience: 'demo', claims: { project: 'shop' }, minutes: 120 }],
  }),
  ...setEach('portal.jobs[0]', provider),
  ...setEach('portal.signIn', {
    ...provider,
    formerIssuers: (cluster) => [url('former')(cluster)],
    clientId: 'demo',
    secretFile: 'client.secret',
    clientAuth: 'post',
    scopes: ['email'],
    parameters: { ui_locales: 'fr' },
    user: 'email',
    replace: { '@corp.example': '' },
    assumeEmailVerified: true,
    allowUnverifiedEmail: true,
    groups: ['teams'],
    roles: { dev: ['secret'] },
    blocked: ['ann'],
    checkMinutes: 30,
    maxDays: 14,
  }),
  set('controlPlane', { hosts: ['127.0.0.13'], folder: '/srv/store' }),
];

const common = [...ofCluster, ...ofCertificates, ...ofAccess, ...ofServices];

export interface PendingPlan {
  readonly title: string;
  readonly edits: readonly Edit[];
  readonly isInvalid?: true;
  /** Appended to the text. */
  readonly tail?: string;
  /** Set if commands can't write to the plan file, so that only the urgent ones may edit the plan. */
  readonly refusal?: RegExp;
}

/** Some fields exclude each other, so there are two valid plans. */
export const pendingPlans: readonly PendingPlan[] = [
  {
    title: 'every field of a local cluster edited',
    edits: [
      ...common,
      set('cluster.dataDir', (cluster) => cluster.file('moved')),
      set('members[m1].dataDir', (cluster) => cluster.file('own')),
      set('cluster.etcdPath', '/opt/etcd/bin/etcd'),
      ...setEach('pki', { authority: 'intermediate', intermediateDays: 1000 }),
    ],
  },
  {
    title: 'every field edited, for another engine and run mode',
    edits: [
      ...common,
      set('cluster.engine', ({ engine }) => (engine === 'etcd' ? 'included' : 'etcd')),
      set('members[m1].replaces', '127.0.0.1'),
      add('members', { name: 'm9', host: '127.0.0.19', removed: true }),
      ...setEach('cluster', { run: 'external', instance: 'events' }),
      set('pki.key', (cluster) => `pkcs11:token=ca;object=ca?module-path=${cluster.file('token.so')}`),
    ],
  },
  {
    title: 'an invalid plan',
    // The second and third edit need hosts, which can't have this machine's addresses.
    edits: [
      ...common,
      set('version', 2),
      set('upkeep.onHosts', true),
      set('portal.member', 'm1'),
      add('access.users[app].roles', 'typo'),
    ],
    isInvalid: true,
  },
  { title: 'an unparsable plan', edits: common, tail: 'access: [\n', refusal: /quorate\.yaml/ },
  { title: 'an outdated plan', edits: [...common, set('revision', 0)], refusal: /the plan is outdated/ },
];
