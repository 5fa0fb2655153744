import { PassThrough } from 'node:stream';
import test from 'ava';
import { gatewayFindings } from '../../../../wizard/doctor/gateway.ts';
import { hostRemedy, meansLostData } from '../../../../wizard/members/runtime/log-patterns.ts';
import { parsePlan } from '../../../../wizard/plan/parse.ts';
import { sayCertificates } from '../../../../wizard/ui/cli/commands/status-tables.ts';
import { Terminal } from '../../../../wizard/ui/cli/terminal.ts';
import { freePort } from '../../../support/ports.ts';

for (const [code, text, isLost] of [
  ['flag-refused', '--cert-file and --key-file must both be present, key-file is missing', false],
  ['flag-refused', 'member 1 has already been bootstrapped, as m1', true],
  ['disk-failed', 'log/1: the segment is missing', false],
  ['log-damaged', 'log/1: the segment is missing', true],
  ['data-unusable', 'any text', true],
] as const)
  test(`an exit with ${code} and "${text}" means ${isLost ? 'lost' : 'no lost'} data`, (t) => {
    t.is(meansLostData({ code, text }), isLost);
  });

test('a gateway that does not respond is reported as not checked', async (t) => {
  const found = await gatewayFindings(
    `https://127.0.0.1:${await freePort()}`,
    {},
    undefined,
    new AbortController().signal,
  );
  t.like(found, [{ code: 'not-checked' }]);
});

test('limiting TLS to 1.2 gets a warning only with P-384 keys', (t) => {
  const cluster = { name: 'demo', settings: { 'tls-max-version': 'TLS1.2' } };
  const members = [{ name: 'm1', host: '127.0.0.1' }];
  const warns = (keyType: string): boolean =>
    parsePlan({ version: 1, cluster, members, pki: { keyType } }, 'a plan').warnings.some(({ what }) =>
      /grpcio/.test(what),
    );
  t.deepEqual(['ecdsa-p384', 'ecdsa-p256'].map(warns), [true, false]);
});

test('status has one line for many users whose certificates are fine, and a row for each other one', (t) => {
  const stdout = new PassThrough({ encoding: 'utf8' });
  const options = { stdout, stderr: stdout, stdin: process.stdin, colors: false, plain: false };
  const terminal = new Terminal(options as unknown as ConstructorParameters<typeof Terminal>[0]);
  const certificates = Array.from({ length: 30 }, (_, n) => ({
    name: `user u${n}`,
    path: `users/u${n}/u${n}.crt`,
    daysLeft: 100 + n,
    ...(n === 0 && { reason: 'revoked' }),
  }));
  sayCertificates(terminal, certificates, new Date());
  t.regex(stdout.read(), /^CERTIFICATE.*\nuser u0 .*revoked\n29 certificates of users are fine, .* 101 days.*\n$/);
});

test('an etcd that is older than its data has a remedy that keeps the data', (t) => {
  const text = 'invalid downgrade; server version is lower than determined cluster version';
  t.regex(hostRemedy({ text }) ?? '', /install the newer etcd again/);
});

test("a client's denied request in a log is not taken for a file permission", (t) => {
  for (const text of ['auth: permission denied', 'etcdserver: permission denied'])
    t.is(hostRemedy({ text }), undefined);
  t.regex(hostRemedy({ text: 'open /data/member: permission denied' }) ?? '', /chown/);
});
