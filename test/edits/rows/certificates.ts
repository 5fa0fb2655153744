import assert from 'node:assert/strict';
import { randomUUID, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { rootCertificates } from 'node:tls';
import type { Cluster } from '../cluster.ts';
import { add, type Edit, remove, rename, reorder, set } from '../edit.ts';
import { daysLeft, handshake, keyTypeOf, newKit, request, servedCertificate } from '../observe.ts';
import type { InEffect, Round, Row, Topic } from '../row.ts';

/**
 * @param words - of `cert issue`
 * @returns the certificate as openssl prints it with its days left, or else the error
 */
async function issue(cluster: Cluster, words: string): Promise<string> {
  const folder = cluster.file(randomUUID());
  const { code, stderr } = await cluster.attempt('cert', 'issue', ...words.split(' '), '--out', folder);
  if (code !== 0) return stderr;
  const text = await cluster.shell(`openssl x509 -text -in "$(ls ${folder}/*.crt | grep -v /ca.crt)"`);
  return `${text}${daysLeft(new X509Certificate(text))} days left`;
}

const issues = (edits: readonly Edit[], words: string, expected: RegExp): InEffect => ({
  edits,
  outcome: 'in effect',
  check: async (cluster) => assert.match(await issue(cluster, words), expected),
});

const profile = (name: string, fields: object = {}) => ({ name, usages: ['clientAuth'], names: ['dns'], ...fields });

const profiles: Round = {
  rows: [
    issues([add('pki.profiles', profile('added')), reorder('pki.profiles')], 'added job', /CN ?= ?job/),
    issues([remove('pki.profiles', 'removed')], 'removed job', /error: .*removed/),
    issues([rename('pki.profiles', 'before', 'after')], 'after job', /CN ?= ?job/),
    issues([set('pki.profiles[a].organization', 'batch')], 'a job', /O ?= ?batch/),
    issues([set('pki.profiles[a].keyType', 'ed25519')], 'a job', /Public Key Algorithm: ED25519/),
    issues([set('pki.profiles[a].days', 5)], 'a job', /^5 days left/m),
    issues([set('pki.profiles[a].daysMax', 10)], 'a job --days 11', /error: .*10/),
    issues(
      [add('pki.profiles[a].names', 'ip'), reorder('pki.profiles[a].names')],
      'a job 192.0.2.1',
      /IP Address:192\.0\.2\.1/,
    ),
    issues([rename('pki.profiles[a].names', 'dns', 'uri')], 'a job urn://job', /URI:urn:\/\/job/),
    issues([remove('pki.profiles[b].names', 'ip')], 'b job.example 192.0.2.1', /error: .*192\.0\.2\.1/),
    issues([remove('pki.profiles[b].usages', 'clientAuth')], 'b job.example', /^ +TLS Web Server Authentication$/m),
    issues(
      [add('pki.profiles[c].usages', 'serverAuth'), reorder('pki.profiles[c].usages')],
      'c job.example',
      /Authentication, TLS Web/,
    ),
    issues(
      [rename('pki.profiles[d].usages', 'clientAuth', 'serverAuth')],
      'd job.example',
      /^ +TLS Web Server Authentication$/m,
    ),
    issues([set('pki.profiles[d].commonName', 'absent')], 'd job.example', /Subject:(?!.*CN)/),
    issues([set('pki.profiles[e].namesRequired', true)], 'e job', /error: .*name/),
    issues([set('pki.certDays', 90)], 'client job', /^90 days left/m),
  ],
};

async function checkMemberKey(cluster: Cluster, name: string, keyType: string): Promise<void> {
  for (const port of ['clientPort', 'peerPort'] as const) {
    const certificate = await servedCertificate(cluster, cluster.member(name), port);
    assert.equal(keyTypeOf(certificate), keyType);
    assert.equal(daysLeft(certificate), 90);
  }
}

async function checkUserKey(cluster: Cluster, name: string, keyType: string): Promise<void> {
  const kit = newKit(cluster, name);
  assert.equal(keyTypeOf(new X509Certificate(await readFile(kit.certificate))), keyType);
  await request(cluster, kit, 'get /app/first');
}

// `apply` never replaces a key.
const keyTypes: Round = {
  rows: [
    {
      edits: [set('members[m1].keyType', 'rsa-2048')],
      outcome: 'left to the user',
      says: /cert renew .*m1.* --new-key/,
      check: (cluster) => checkMemberKey(cluster, 'm1', 'rsa'),
    },
    {
      edits: [set('access.users[app].keyType', 'ed25519')],
      outcome: 'left to the user',
      says: /cert renew .*app.* --new-key/,
      check: (cluster) => checkUserKey(cluster, 'app', 'ed25519'),
    },
  ],
  followUp: (cluster, printed) => cluster.followHints(printed, 'cert renew'),
};

const nineYears = 9 * 365;

const longLived: Round = {
  rows: [
    {
      edits: [set('pki.longLived', true)],
      outcome: 'in effect',
      check: (cluster) =>
        cluster.atEveryMember(async (member) => {
          for (const port of ['clientPort', 'peerPort'] as const)
            assert.ok(daysLeft(await servedCertificate(cluster, member, port)) > nineYears);
        }),
    },
    {
      edits: [set('access.users[app].longLived', true)],
      outcome: 'in effect',
      async check(cluster) {
        const kit = newKit(cluster, 'app');
        assert.ok(daysLeft(new X509Certificate(await readFile(kit.certificate))) > nineYears);
        await request(cluster, kit, 'get /app/first');
      },
    },
  ],
};

const peerDomain: Round = {
  rows: [
    {
      edits: [set('pki.peerDomain', 'corp.example')],
      only: 'etcd',
      outcome: 'after a restart',
      restarts: 'all',
      check: (cluster) =>
        cluster.atEveryMember(async (member) =>
          assert.match((await servedCertificate(cluster, member, 'peerPort')).subjectAltName ?? '', /\.corp\.example/),
        ),
    },
    { edits: [set('pki.peerDomain', 'corp.example')], only: 'included', outcome: 'in effect' },
  ],
};

const otherPeerDomain: Round = {
  rows: ['other.example', undefined].map((domain) => ({
    edits: [set('pki.peerDomain', domain)],
    only: 'etcd',
    outcome: 'refused',
    says: /pki\.peerDomain.*corp\.example/s,
  })),
};

/** Any CAs will do, because members announce the CAs that they accept. */
export const otherCas = rootCertificates
  .filter((pem) => /^CN=[\w ]+$/m.test(new X509Certificate(pem).subject))
  .slice(0, 5);
const [kept = '', removed = '', renamed = '', added = '', last = ''] = otherCas;

const announces = (pem: string, expected: boolean) => (cluster: Cluster) =>
  cluster.atEveryMember(async ({ host, clientPort }) => {
    const [, name = ''] = /^CN=(.*)/m.exec(new X509Certificate(pem).subject) ?? [];
    assert.equal((await handshake(cluster, `${host}:${clientPort}`, '-tls1_2')).includes(name), expected);
  });

/** etcd reads its CAs only when it starts. */
const changesTrust = (edit: Edit, check: NonNullable<InEffect['check']>): Row[] => [
  { edits: [edit], only: 'etcd', outcome: 'after a restart', restarts: 'all', check },
  { edits: [edit], only: 'included', outcome: 'in effect', check },
];

const trustedCas: Round = {
  rows: [
    { edits: [reorder('pki.trustedCas')], outcome: 'in effect', keeps: announces(kept, true) },
    ...changesTrust(remove('pki.trustedCas', removed), announces(removed, false)),
    ...changesTrust(rename('pki.trustedCas', renamed, added), announces(added, true)),
    ...changesTrust(add('pki.trustedCas', last), announces(last, true)),
  ],
};

export const certificatesTopic: Topic = {
  title: 'certificates and profiles',
  initial: [
    ...['removed', 'before', 'a', 'c', 'd'].map((name) => add('pki.profiles', profile(name))),
    add('pki.profiles', profile('b', { usages: ['serverAuth', 'clientAuth'], names: ['dns', 'ip'] })),
    add('pki.profiles', profile('e', { names: ['uri'] })),
    set('pki.trustedCas', [kept, removed, renamed]),
  ],
  rounds: [profiles, keyTypes, longLived, trustedCas, peerDomain, otherPeerDomain],
};
