import { X509Certificate } from 'node:crypto';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { mayBeMemberCertificate } from '../../../cluster/tls/certificate-id.ts';
import type { TlsFiles } from '../../../cluster/tls/pair.ts';
import { until } from '../../support/wait.ts';
import { folderOf, issue, makeAuthority } from '../tls/certificates.ts';
import { Revocations } from '../tls/revocations.ts';
import { contexts, heartbeat, introduce, type Member, openMember } from './peers.ts';

function certified(t: ExecutionContext) {
  const folder = folderOf(t);
  const authority = makeAuthority(folder);
  const revocations = new Revocations(folder, authority);
  const crl = join(folder, 'ca.crl');
  revocations.write(crl);
  const certificate = (name: string, names?: string): TlsFiles => ({
    ...issue(folder, authority, names === undefined ? { name } : { name, names }),
    crl,
  });
  return { folder, authority, revocations, crl, certificate };
}

const hears = (from: Member, to: Member, context: number): Promise<boolean> => {
  from.network.send([heartbeat(from, to, context)]);
  return until(`${to.peer.name} hearing ${context}`, () => contexts(to.heard).includes(context));
};

const warningOf = (member: Member, pattern: RegExp) =>
  until(`${member.peer.name} warning of ${pattern.source}`, () =>
    member.logger.lines.find(
      ({ level, fields }) => level === 'warn' && pattern.test(`${fields.reason} ${fields.error}`),
    ),
  );

test('no messages are exchanged with a member once its certificate is revoked', async (t) => {
  const { revocations, crl, certificate } = certified(t);
  const one = await openMember(t, { id: 1n, files: certificate('m1') });
  // The stolen member does not look at the list itself.
  const { crl: _, ...files } = certificate('m2');
  const two = await openMember(t, { id: 2n, files });
  introduce(one, two);
  await hears(one, two, 1);
  await hears(two, one, 2);

  revocations.revoke(files.cert);
  revocations.write(crl);
  await warningOf(one, /its certificate was revoked undefined/);
  await warningOf(one, /refused to connect to m2: its certificate was revoked/);
  const [before, heardByTwo] = [one.heard.length, two.heard.length];
  one.network.send([heartbeat(one, two, 3)]);
  two.network.send([heartbeat(two, one, 4)]);
  await until('a refused attempt', () => one.logger.warnings().some((line) => line.startsWith('rejected connection')));
  t.deepEqual([one.heard.length, two.heard.length], [before, heardByTwo]);
});

test('no message is lost when a certificate is renewed and the old one is revoked', async (t) => {
  const { folder, revocations, crl, certificate } = certified(t);
  const one = await openMember(t, { id: 1n, files: certificate('m1') });
  const files = certificate('m2');
  const two = await openMember(t, { id: 2n, files });
  introduce(one, two);
  await hears(one, two, 0);
  await hears(two, one, 0);
  // The first attempts to connect may have failed.
  for (const { unreachable } of [one, two]) unreachable.length = 0;
  let sent = 0;
  const sending = setInterval(() => {
    sent += 1;
    one.network.send([heartbeat(one, two, sent)]);
    two.network.send([heartbeat(two, one, sent)]);
  }, 1);
  t.teardown(() => clearInterval(sending));
  const logged = (pattern: RegExp) =>
    until(`both logging ${pattern.source}`, () =>
      [one, two].every(({ logger }) => logger.lines.some(({ message }) => pattern.test(message))),
    );

  const old = join(folder, 'old.crt');
  copyFileSync(files.cert, old);
  certificate('m2');
  await logged(/^replaced the connection to peer/);
  revocations.revoke(old);
  revocations.write(crl);
  await until('both reading the list', () => [one, two].every(({ material }) => material?.pair.revocation?.size === 1));
  clearInterval(sending);
  await hears(one, two, sent + 1);
  await hears(two, one, sent + 1);
  for (const { heard, unreachable, logger } of [one, two]) {
    t.is(new Set(contexts(heard)).size, sent + 2);
    t.deepEqual(unreachable, []);
    t.false(logger.warnings().some((line) => line.startsWith('lost connection')));
  }
});

test('a connection stays in use if the new certificate is refused', async (t) => {
  const { folder, certificate } = certified(t);
  const one = await openMember(t, { id: 1n, files: certificate('m1') });
  const two = await openMember(t, { id: 2n, files: certificate('m2') });
  introduce(one, two);
  await hears(two, one, 1);
  issue(folder, makeAuthority(folder, 'other'), { name: 'm2' });
  await until('the warning', () => two.logger.warnings().some((line) => /keeping the old connection/.test(line)));
  t.true(await hears(two, one, 2));
});

test('members whose CN is not allowed are refused in both directions', async (t) => {
  const { certificate } = certified(t);
  const rules = { allowed: { kind: 'common-names', names: ['m1', 'm2'] } } as const;
  const one = await openMember(t, { id: 1n, files: certificate('m1'), rules });
  const two = await openMember(t, { id: 2n, files: certificate('m2'), rules });
  const three = await openMember(t, { id: 3n, files: certificate('m3') });
  introduce(one, two, three);
  await hears(one, two, 1);
  await warningOf(one, /refused to connect to m3: its certificate's CN is not allowed/);
  three.network.send([heartbeat(three, one, 2)]);
  await warningOf(one, /^its certificate's CN is not allowed/);
  t.deepEqual(contexts(one.heard), []);
});

test('a certificate that was issued for another purpose does not identify a member, whatever its names are', async (t) => {
  const { folder, authority } = certified(t);
  const as = (name: string, profile: string): TlsFiles =>
    issue(folder, authority, { name, comment: `issued by quorate as ${profile}` });
  const one = await openMember(t, { id: 1n, files: as('m1', 'peer') });
  const two = await openMember(t, { id: 2n, files: as('m2', 'peer') });
  const three = await openMember(t, { id: 3n, files: as('m3', 'server') });
  introduce(one, two, three);
  await hears(one, two, 1);
  await warningOf(one, /refused to connect to m3: its certificate has the profile server, but members need/);
  three.network.send([heartbeat(three, one, 2)]);
  await warningOf(one, /^its certificate has the profile server/);
  t.deepEqual(contexts(one.heard), []);
});

test('certificates without a purpose are accepted for members, except for client certificates when others have a purpose', (t) => {
  const { folder, authority } = certified(t);
  const made = (comment?: string, usages = 'serverAuth,clientAuth'): X509Certificate => {
    const subject = { name: 'm1', usages, ...(comment === undefined ? {} : { comment }) };
    return new X509Certificate(readFileSync(issue(folder, authority, subject).cert));
  };
  const [foreign, clients] = [made('OpenSSL Generated Certificate'), made(undefined, 'clientAuth')];
  const own = made('issued by quorate as peer');
  for (const each of [own, foreign, made()])
    t.deepEqual([mayBeMemberCertificate(each, own), mayBeMemberCertificate(each, foreign)], [true, true]);
  t.deepEqual([mayBeMemberCertificate(clients, own), mayBeMemberCertificate(clients, foreign)], [false, true]);
  for (const profile of ['client', 'server', 'proxy-client', 'of-ours'])
    t.false(mayBeMemberCertificate(made(`issued by quorate as ${profile}`), foreign), profile);
});

test('a member that connects from an address that is not in its certificate is refused, unless this check is disabled', async (t) => {
  const { certificate } = certified(t);
  const strict = await openMember(t, { id: 1n, files: certificate('m1'), rules: { fromItsAddress: true } });
  const lenient = await openMember(t, { id: 2n, files: certificate('m2'), rules: { fromItsAddress: false } });
  // Good for m3 by its name; it is reached at no address that anybody calls here.
  const away = await openMember(t, { id: 3n, files: certificate('m3', 'IP:10.1.2.3,DNS:m3') });
  away.network.setPeers([strict.peer, lenient.peer]);
  for (const member of [strict, lenient]) member.network.setPeers([away.peer]);
  await hears(away, lenient, 1);
  const { fields } = await warningOf(strict, /connects from 127\.0\.0\.1, which its certificate does not contain/);
  t.regex(String(fields.hint), /--peer-skip-client-san-verification/);
  t.deepEqual(contexts(strict.heard), []);
});

test('a member may use different certificates for outgoing and incoming connections', async (t) => {
  const { certificate, authority, folder, revocations, crl } = certified(t);
  const dialFiles = { ...issue(folder, authority, { name: 'm1', file: 'm1-out' }), crl };
  const one = await openMember(t, { id: 1n, files: certificate('m1'), dialFiles });
  const two = await openMember(t, { id: 2n, files: certificate('m2') });
  introduce(one, two);
  await hears(one, two, 1);
  await hears(two, one, 2);
  revocations.revoke(dialFiles.cert);
  revocations.write(crl);
  const { fields } = await warningOf(two, /its certificate was revoked/);
  t.is(fields.subject, 'CN=m1');
  await hears(two, one, 3);
});
