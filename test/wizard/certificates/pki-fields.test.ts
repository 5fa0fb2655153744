// Every field of the plan's `pki`, and what openssl reads in the certificates that it affects.

import { join } from 'node:path';
import test from 'ava';
import { dayMs } from '#pki';
import { pkiSchema } from '../../../wizard/plan/schema.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { execute } from '../../support/programs.ts';
import { requires } from '../../support/required-tools.ts';
import { createPlan, run, writeDir } from '../decisions/fixtures.ts';

const ca = 'pki/ca.crt';
const server = 'members/m1/etc/quorate/server.crt';
const peer = 'members/m1/etc/quorate/peer.crt';
const client = 'users/root/root.crt';

interface Case {
  readonly pki: object;
  readonly engine?: 'etcd';
  /** A command that issues a further certificate. */
  readonly command?: string;
  /** By file, a part of openssl's text or the validity in days. */
  readonly expected: Readonly<Record<string, RegExp | number>>;
}

const cases: Readonly<Record<Exclude<keyof typeof pkiSchema.shape, 'key' | 'trustedCas'>, Case>> = {
  keyType: {
    pki: { keyType: 'ed25519' },
    expected: { [ca]: /ED25519/, [server]: /Key Algorithm: ED25519/, [client]: /Key Algorithm: ED25519/ },
  },
  authority: { pki: { authority: 'intermediate' }, expected: { [ca]: /Issuer: CN ?= ?demo root CA/ } },
  caDays: { pki: { caDays: 1000 }, expected: { [ca]: 1000 } },
  intermediateDays: { pki: { authority: 'intermediate', intermediateDays: 500 }, expected: { [ca]: 500 } },
  certDays: { pki: { certDays: 45 }, expected: { [server]: 45, [peer]: 45, [client]: 45 } },
  longLived: { pki: { longLived: true, caDays: 2000 }, expected: { [server]: 2000, [peer]: 2000 } },
  organization: {
    pki: { organization: 'Acme' },
    expected: { [ca]: /Subject: .*O ?= ?Acme/, [server]: /Subject: .*O ?= ?Acme/ },
  },
  nameConstraints: {
    pki: { nameConstraints: ['example.org'] },
    expected: { [ca]: /Name Constraints: critical\s+Permitted:.*DNS:example\.org/s },
  },
  peerDomain: { pki: { peerDomain: 'example.org' }, engine: 'etcd', expected: { [peer]: /DNS:\S+\.example\.org/ } },
  profiles: {
    pki: { profiles: [{ name: 'web', usages: ['serverAuth'], names: ['dns'], days: 20 }] },
    command: 'cert issue web www.example.org',
    expected: { 'issued/web/www.example.org.crt': 20 },
  },
};

function daysIn(text: string): number {
  const [from = 0, to = 0] = ['Before', 'After '].map((end) =>
    Date.parse(new RegExp(`Not ${end}: (.*)`).exec(text)?.[1] ?? ''),
  );
  return Math.round((to - from) / dayMs);
}

// `key` says where the CA's key is kept, and has its own tests with a token. `trustedCas` affects no certificate.
test('every field of pki has a case', (t) => {
  t.deepEqual([...Object.keys(cases), 'key', 'trustedCas'].sort(), Object.keys(pkiSchema.shape).sort());
});

for (const [field, { pki, engine = 'included', command, expected }] of Object.entries(cases))
  requires('openssl').test(`pki.${field} shows in the certificates`, async (t) => {
    const dir = temporaryFolder(t);
    await writeDir(dir, createPlan({ cluster: { name: 'demo', engine }, pki }));
    if (command !== undefined) await run(t, dir, command);
    for (const [file, wanted] of Object.entries(expected)) {
      const { stdout } = await execute('openssl', ['x509', '-noout', '-text', '-in', join(dir, file)]);
      if (typeof wanted === 'number') t.is(daysIn(stdout), wanted, file);
      else t.regex(stdout, wanted, file);
    }
  });
