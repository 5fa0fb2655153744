import { X509Certificate } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'node:tls';
import test from 'ava';
import { createAuthority } from '#pki';
import { nextCaName } from '../../../../wizard/certificates/ca.ts';
import { runDoctor } from '../../../support/final-checks/doctor.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';

const read = (cluster: TestCluster, path: string): string => readFileSync(cluster.at(path), 'utf8');
const issuerOf = (cluster: TestCluster, path: string): string =>
  new X509Certificate(read(cluster, path)).issuer.replace(/^CN=/, '');
const server = 'members/m1/etc/quorate/server.crt';
const certificatesIn = (pem: string): number => pem.match(/-----BEGIN CERTIFICATE/g)?.length ?? 0;

/** Whether a member answers whoever has this certificate. */
function isAdmitted(cluster: TestCluster, tls: { ca: string; cert: string; key: string }): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port: cluster.members[0]?.clientPort ?? 0, ...tls });
    // A refusal comes after the handshake with TLS 1.3.
    socket.once('secureConnect', () => socket.write('GET /health HTTP/1.1\r\nHost: a\r\n\r\n'));
    socket.once('data', () => {
      resolve(true);
      socket.destroy();
    });
    socket.once('error', () => resolve(false));
    socket.once('close', () => resolve(false));
  });
}

const kitOf = (cluster: TestCluster, user: string) => ({
  ca: read(cluster, `users/${user}/ca.crt`),
  cert: read(cluster, `users/${user}/${user}.crt`),
  key: read(cluster, `users/${user}/${user}.key`),
});

test('a CA is rotated in stages, after which its certificates are rejected', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const old = kitOf(cluster, 'app');
  const byHand = await cluster.run(['cert', 'issue', 'metrics-client', 'scraper', '--out', cluster.at('..')]);
  t.is(byHand.code, 0, byHand.stderr);
  const first = await cluster.run(['cert', 'rotate-ca', '--json']);
  t.deepEqual([first.code, JSON.parse(first.stdout)], [0, { stage: 'leaves-replaced', over: false }], first.stderr);
  t.regex(first.stderr, /issue these certificates again .*: metrics-client scraper$/m);
  t.is(issuerOf(cluster, server), 'demo CA');
  t.is(issuerOf(cluster, 'users/app/app.crt'), 'demo CA 2');
  t.is(certificatesIn(read(cluster, 'users/app/ca.crt')), 2);
  t.true(await isAdmitted(cluster, old), 'before it is dropped');
  t.true(await isAdmitted(cluster, kitOf(cluster, 'app')));
  t.regex(
    (await cluster.run(['doctor'])).stdout,
    /rotation is not finished\n.*abandon it with --cancel.*\n.*rotate-ca --finish/,
  );

  const second = await cluster.run(['cert', 'rotate-ca', '--finish', '--yes']);
  t.is(second.code, 0, second.stderr);
  t.is(issuerOf(cluster, server), 'demo CA 2');
  t.is(certificatesIn(read(cluster, 'users/app/ca.crt')), 1);
  t.false(await isAdmitted(cluster, { ...old, ca: kitOf(cluster, 'app').ca }));
  t.true(await isAdmitted(cluster, kitOf(cluster, 'app')));
  t.is(readdirSync(cluster.at('retired')).length, 1);
  t.notRegex((await cluster.run(['cert', 'verify', '--json'])).stdout, /"severity": "(error|warning)"/);
  const status = await cluster.run(['cert', 'rotate-ca', '--status']);
  t.is(status.stdout, 'the CA is not being replaced\n');
});

test('a revoked certificate stays rejected during and after a rotation', async (t) => {
  endsBroken(t, 'the kit of app stays revoked');
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const revoked = kitOf(cluster, 'app');
  const revoke = await cluster.run(['cert', 'revoke', 'app', '--yes']);
  t.is(revoke.code, 0, revoke.stderr);
  await eventually('it is refused', async () => ((await isAdmitted(cluster, revoked)) ? undefined : true));
  t.is((await cluster.run(['cert', 'rotate-ca'])).code, 0);
  await delay(1500);
  t.false(await isAdmitted(cluster, { ...revoked, ca: kitOf(cluster, 'app').ca }));
  t.true(await isAdmitted(cluster, kitOf(cluster, 'root')));
  t.is(read(cluster, 'users/app/app.crt'), revoked.cert, 'a revoked certificate stays revoked with the new CA');

  // A member with a revoked certificate would never switch to the new CA.
  const { serialNumber } = new X509Certificate(read(cluster, 'members/m1/etc/quorate/peer.crt'));
  t.like(await cluster.run(['cert', 'revoke', serialNumber, '--yes']), { code: 0 });
  t.regex((await cluster.run(['cert', 'rotate-ca', '--finish'])).stderr, /of members are revoked: m1\/peer/);
  t.like(await cluster.run(['cert', 'renew', 'm1/peer', '--new-key']), { code: 0 });
  const finished = await cluster.run(['cert', 'rotate-ca', '--finish']);
  t.is(finished.code, 0, finished.stderr);
  t.is((await cluster.run(['apply'])).code, 0);
  t.is(read(cluster, 'users/app/app.crt'), revoked.cert);
  t.regex((await cluster.run(['cert', 'renew', '--check'])).stdout, /^app +revoked/m);
  t.false(await isAdmitted(cluster, { ...revoked, ca: kitOf(cluster, 'app').ca }));
});

for (const engine of ['included', 'etcd'] as const)
  requires('etcd').test(`a user who is removed during a rotation loses access immediately: ${engine}`, async (t) => {
    const cluster = await appliedCluster(t, { engine });
    t.is((await cluster.run(['up', '-d'])).code, 0);
    const old = kitOf(cluster, 'app');
    t.is((await cluster.run(['cert', 'rotate-ca'])).code, 0);
    const [next, { ca }] = [kitOf(cluster, 'app'), kitOf(cluster, 'root')];
    const removed = await cluster.run(['user', 'remove', 'app', '--yes', '--json']);
    t.is(removed.code, 0, removed.stderr);
    const { revoked, store } = JSON.parse(removed.stdout);
    t.deepEqual([store, revoked.length], ['removed', 2]);
    t.deepEqual(await rootClient(t, cluster).auth.userList(), ['root']);
    await eventually('the old one is refused', async () =>
      (await isAdmitted(cluster, { ...old, ca })) ? undefined : true,
    );
    await eventually('the new one is refused', async () => ((await isAdmitted(cluster, next)) ? undefined : true));
    const finished = await cluster.run(['cert', 'rotate-ca', '--finish']);
    t.is(finished.code, 0, finished.stderr);
    t.false(await isAdmitted(cluster, next));
  });

const ended = [
  'has ended',
  -4_000,
  /CA: it expired at .*\nhint: quorate cert rotate-ca/,
  /the CA has expired: /,
] as const;
/** The clock was years ahead when it was made. */
const early = [
  'has not begun',
  4_000,
  /CA: it is not valid before .*\nhint: .*quorate cert rotate-ca/,
  /the CA is not valid yet: /,
] as const;

for (const [engine, [what, days, refusal, notWhileRunning]] of [
  ['included', ended],
  ['etcd', ended],
  ['included', early],
] as const)
  requires('etcd').test(
    `a CA that ${what} is replaced in one step while the cluster is stopped: ${engine}`,
    async (t) => {
      const cluster = await appliedCluster(t, { engine });
      t.is((await cluster.run(['up', '-d'])).code, 0);
      const root = kitOf(cluster, 'root');
      const other = await appliedCluster(t, { engine, now: new Date(Date.now() + days * 86_400_000) });
      for (const path of ['pki', 'users', 'members']) {
        rmSync(cluster.at(path), { recursive: true });
        cpSync(other.at(path), cluster.at(path), { recursive: true });
      }
      const added = await cluster.run(['user', 'add', 'ann', '--role', 'writer']);
      t.is(added.code, 1);
      t.regex(added.stderr, refusal);
      const running = await cluster.run(['cert', 'rotate-ca']);
      t.is(running.code, 1);
      t.regex(running.stderr, notWhileRunning);
      t.regex(running.stderr, /\nhint: quorate down --dir \S+, then run the same command again/);
      t.is((await cluster.run(['down'])).code, 0);
      const rotated = await cluster.run(['cert', 'rotate-ca']);
      t.is(rotated.code, 0, rotated.stderr);
      t.is(certificatesIn(read(cluster, 'users/app/ca.crt')), 1);
      t.is((await cluster.run(['up', '-d'])).code, 0);
      t.is((await cluster.run(['user', 'add', 'ann', '--role', 'writer'])).code, 0, 'what was refused is done');
      t.true(await isAdmitted(cluster, kitOf(cluster, 'ann')));
      t.false(await isAdmitted(cluster, { ...root, ca: kitOf(cluster, 'root').ca }));
      const found = await runDoctor(cluster.run);
      t.is(found.code, 0, found.stdout);
      t.notRegex(found.stdout, /rotation is not finished/);
    },
  );

test('a rotation resumes after being killed at any time, and leaves one CA', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  for (const words of [[], ['--finish']]) {
    for (let ms = 300; ms < 1800; ms += 150) {
      const running = cluster.start(['cert', 'rotate-ca', ...words]);
      const ended = running.ended.then(({ code }) => code);
      const code = await Promise.race([ended, delay(ms).then(() => undefined)]);
      if (code === 0) break;
      running.kill('SIGKILL');
      await ended;
    }
    const last = await cluster.run(['cert', 'rotate-ca', ...words]);
    t.is(last.code, 0, last.stderr);
  }
  t.is(issuerOf(cluster, server), 'demo CA 2');
  t.deepEqual(
    readdirSync(cluster.dir).filter((name) => /pki/.test(name)),
    ['pki'],
  );
  t.is((await cluster.run(['plan'])).code, 0);
  t.true(await isAdmitted(cluster, kitOf(cluster, 'app')));
  t.notRegex((await cluster.run(['cert', 'verify', '--json'])).stdout, /"severity": "(error|warning)"/);
});

test('apply completes a swap of CA folders that was interrupted between its renames', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['cert', 'rotate-ca'])).code, 0);
  renameSync(cluster.at('pki'), cluster.at('pki-next'));
  const apply = await cluster.run(['apply']);
  t.is(apply.code, 0, apply.stderr);
  t.false(existsSync(cluster.at('pki-next')));
  t.is(issuerOf(cluster, 'users/app/app.crt'), 'demo CA 2');
});

test('a rotation does not proceed while a member is stopped', async (t) => {
  endsBroken(t, 'm2 stays stopped');
  const cluster = await appliedCluster(t, { count: 3 });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  await cluster.kill('m2');
  const stopped = await cluster.run(['cert', 'rotate-ca']);
  t.is(stopped.code, 1);
  t.regex(stopped.stderr, /error: m2 is stopped.*\nhint: quorate up --detach/);
  t.is(issuerOf(cluster, server), 'demo CA');
});

test('--finish does not end a rotation that was interrupted before the new kits existed', async (t) => {
  const cluster = await appliedCluster(t);
  const next = { folder: cluster.at('pki-next'), commonName: 'demo CA 2', days: 3650, now: new Date() };
  await (await createAuthority({ ...next, keyType: 'ecdsa-p384' })).close();
  const early = await cluster.run(['cert', 'rotate-ca', '--finish']);
  t.is(early.code, 2, early.stderr);
  const finished = await cluster.run(['cert', 'rotate-ca', '--finish']);
  t.is(finished.code, 0, finished.stderr);
  t.is(issuerOf(cluster, server), 'demo CA 2');
});

test('the new CA key is encrypted with the passphrase of the old one', async (t) => {
  const cluster = await appliedCluster(t);
  const secret = { QUORATE_CA_PASSPHRASE: 'correct horse battery' };
  const sealed = await cluster.run(['cert', 'passphrase'], { QUORATE_CA_NEW_PASSPHRASE: 'correct horse battery' });
  t.is(sealed.code, 0, sealed.stderr);
  const without = await cluster.run(['cert', 'rotate-ca']);
  t.is(without.code, 1);
  t.false(existsSync(cluster.at('pki-next')));
  t.is((await cluster.run(['cert', 'rotate-ca'], secret)).code, 0);
  t.regex(read(cluster, 'pki/ca.key'), /ENCRYPTED/);
});

test("the next CA's name increments a counter, and has at most 64 characters", (t) => {
  t.is(nextCaName('demo CA'), 'demo CA 2');
  t.is(nextCaName('demo CA 9'), 'demo CA 10');
  const long = nextCaName(`${'x'.repeat(61)} CA`);
  t.regex(long, /^x{61} +2$/);
  t.true(long.length <= 64);
});
