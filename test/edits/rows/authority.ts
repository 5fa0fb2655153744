// A CA certificate can't be edited, so these fields take effect with the next CA.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Cluster } from '../cluster.ts';
import { add, remove, rename, reorder, set } from '../edit.ts';
import { daysLeft, handshake, keyTypeOf, oldKit, servedCertificate } from '../observe.ts';
import type { Round, Topic } from '../row.ts';

const constraints = 'pki.nameConstraints';

/** The intermediate CA that each member presents. */
const servedIssuers = (cluster: Cluster): Promise<X509Certificate[]> =>
  cluster.atEveryMember(async ({ host, clientPort }) => {
    const chain = await handshake(cluster, `${host}:${clientPort}`, '-showcerts');
    return new X509Certificate(chain.match(/-----BEGIN.*?END CERTIFICATE-----/gs)?.[1] ?? '');
  });

const permits = (expected: readonly string[]) => async (cluster: Cluster) => {
  for (const issuer of await servedIssuers(cluster)) {
    const text = await cluster.shell(`echo '${issuer}' | openssl x509 -noout -text`);
    assert.deepEqual(text.match(/\w+\.example/g)?.sort() ?? [], expected);
  }
};

async function rotate(cluster: Cluster, printed: string): Promise<void> {
  await cluster.followHints(printed, 'cert rotate-ca');
  await cluster.quorate(['cert', 'rotate-ca', '--finish', '--yes']);
  await cluster.handOutKits();
}

const order: Round = {
  rows: [
    {
      edits: [add('members[m1].addresses', 'store.forbidden.example')],
      outcome: 'refused',
      says: /store\.forbidden\.example.*rotate-ca/s,
    },
    { edits: [reorder(constraints)], outcome: 'in effect' },
  ],
};

const nextAuthority: Round = {
  rows: [
    {
      edits: [
        add(constraints, 'c.example'),
        remove(constraints, 'a.example'),
        rename(constraints, 'b.example', 'd.example'),
      ],
      outcome: 'left to the user',
      says: /pki\.nameConstraints/,
      check: permits(['c.example', 'd.example']),
    },
    {
      edits: [set('pki.keyType', 'ecdsa-p256')],
      outcome: 'left to the user',
      says: /pki\.keyType.*rotate-ca/s,
      async check(cluster) {
        const served = await cluster.atEveryMember((member) => servedCertificate(cluster, member, 'clientPort'));
        const own = new X509Certificate(await readFile(oldKit(cluster, 'app').certificate));
        for (const each of [...served, ...(await servedIssuers(cluster)), own])
          assert.equal(keyTypeOf(each), 'prime256v1');
      },
    },
    {
      edits: [set('pki.organization', 'Acme')],
      outcome: 'in effect',
      async check(cluster) {
        const served = await cluster.atEveryMember((member) => servedCertificate(cluster, member, 'clientPort'));
        for (const { subject } of [...served, ...(await servedIssuers(cluster))]) assert.match(subject, /^O=Acme$/m);
      },
    },
    {
      edits: [set('pki.caDays', 2000)],
      outcome: 'in effect',
      check: async (cluster) =>
        assert.equal(daysLeft(new X509Certificate(await readFile(oldKit(cluster, 'app').ca))), 2000),
    },
    {
      edits: [set('pki.intermediateDays', 1000)],
      outcome: 'in effect',
      check: async (cluster) => assert.deepEqual((await servedIssuers(cluster)).map(daysLeft), [1000, 1000, 1000]),
    },
  ],
  followUp: rotate,
};

const plainAuthority: Round = {
  rows: [
    {
      edits: [set(constraints, false)],
      outcome: 'left to the user',
      says: /pki\.nameConstraints/,
      check: (cluster) => cluster.quorate(['cert', 'issue', 'server', 'any.example']),
    },
    {
      edits: [set('pki.authority', 'root'), set('pki.intermediateDays', undefined)],
      outcome: 'left to the user',
      says: /pki\.authority/,
      async check(cluster) {
        const { ca, certificate } = oldKit(cluster, 'app');
        await cluster.shell(`openssl verify -CAfile ${ca} ${certificate}`);
      },
    },
  ],
  followUp: rotate,
};

const token: Round = {
  rows: [
    { edits: [set('pki.authority', 'intermediate')], outcome: 'refused', says: /pki\.authority.*rotate-ca/s },
    {
      edits: [set('pki.key', (cluster) => `pkcs11:token=ca;object=ca?module-path=${cluster.file('token.so')}`)],
      outcome: 'left to the user',
      says: /pki\.key.*rotate-ca/s,
    },
    { edits: [set(constraints, true)], outcome: 'left to the user', says: /pki\.nameConstraints.*rotate-ca/s },
  ],
  // This user decides against another rotation.
  async followUp(cluster) {
    await cluster.edit([set('pki.key', undefined), set(constraints, undefined)]);
    await cluster.quorate(['apply', '--yes']);
  },
};

export const authorityTopic: Topic = {
  title: 'the CA',
  initial: [set('pki.authority', 'intermediate'), set(constraints, ['a.example', 'b.example'])],
  rounds: [order, nextAuthority, plainAuthority, token],
};
