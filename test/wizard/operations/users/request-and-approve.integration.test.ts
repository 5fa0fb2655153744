import { execFileSync } from 'node:child_process';
import { createPublicKey, X509Certificate } from 'node:crypto';
import { copyFileSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { etcdctlFor } from '../../../support/etcdctl.ts';
import { filesBelow, temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

const openssl = requires('openssl');

const request = async (folder: string, name: string, ...more: readonly string[]) =>
  runHere(['user', 'request', name, '--out', folder, ...more]);

openssl.test('user request needs no DIR, and writes a private key and a CSR that openssl verifies', async (t) => {
  const folder = temporaryFolder(t);
  const { code, stdout, stderr } = await request(folder, 'ann');
  t.deepEqual([code, stdout, filesBelow(folder)], [0, `${folder}/ann.csr\n`, ['ann.csr', 'ann.key']], stderr);
  t.is(statSync(join(folder, 'ann.key')).mode & 0o777, 0o600);
  const said = execFileSync('openssl', ['req', '-in', `${folder}/ann.csr`, '-noout', '-verify', '-subject'], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  t.regex(said, /CN ?= ?ann/);
  const der = execFileSync('openssl', ['pkey', '-in', `${folder}/ann.key`, '-pubout', '-outform', 'DER']);
  const digest = execFileSync('openssl', ['dgst', '-sha256', '-binary'], { input: der }).toString('base64');
  t.true(stderr.includes(`SHA256:${digest.replace(/=+$/, '')}`), stderr);
});

test('user request rejects invalid names, and overwrites no file', async (t) => {
  const folder = temporaryFolder(t);
  symlinkSync('/nonexistent', join(folder, 'ann.key'));
  writeFileSync(join(folder, 'bob.csr'), 'x');
  for (const [name, code, said] of [
    ['ann', 1, /ann\.key already exists\nhint: to start again, move ann\.key/],
    ['bob', 1, /bob\.csr already exists/],
    ['../x', 64, /is not a valid user name/],
    ['rооt', 64, /mixes letters of several scripts/],
  ] as const) {
    const ended = await request(folder, name);
    t.is(ended.code, code);
    t.regex(ended.stderr, said);
  }
  t.deepEqual(filesBelow(folder), ['ann.key', 'bob.csr']);
  t.is(readFileSync(join(folder, 'bob.csr'), 'utf8'), 'x');
});

const approve = (cluster: TestCluster, folder: string, name: string, ...roles: readonly string[]) =>
  cluster.run(['user', 'approve', join(folder, `${name}.csr`), '--role', ...roles]);

test('user approve writes a kit without a key while the cluster is stopped, and leaves nothing to apply', async (t) => {
  const [cluster, folder] = [await appliedCluster(t), temporaryFolder(t)];
  await request(folder, 'ann', '--key-type', 'ed25519');
  const { code, stdout, stderr } = await approve(cluster, folder, 'ann', 'writer');
  t.deepEqual([code, stdout], [0, `${cluster.at('users/ann')}\n`], stderr);
  t.regex(stderr, /ann is not in the store yet: quorate up --detach --dir \S+\n/);
  t.deepEqual(filesBelow(cluster.at('users/ann')), ['README.md', 'ann.crt', 'ann.csr', 'ann.env', 'ca.crt']);
  const { publicKey, subject } = new X509Certificate(readFileSync(cluster.at('users/ann/ann.crt')));
  t.is(subject, 'CN=ann');
  t.true(publicKey.equals(createPublicKey(readFileSync(join(folder, 'ann.key'), 'utf8'))));
  t.regex(readFileSync(cluster.at('users/ann/README.md'), 'utf8'), /Copy your private key into this folder/);
  t.is((await cluster.run(['plan'])).code, 0);

  const certificate = readFileSync(cluster.at('users/ann/ann.crt'), 'utf8');
  t.is((await approve(cluster, folder, 'ann', 'writer')).code, 0, 'once more');
  t.is(readFileSync(cluster.at('users/ann/ann.crt'), 'utf8'), certificate);
});

for (const engine of ['included', 'etcd'] as const) {
  requires('etcd', 'etcdctl').test(
    `an approved user connects to ${engine} with the key that they generated`,
    async (t) => {
      const [cluster, folder] = [await appliedCluster(t, { engine }), temporaryFolder(t)];
      const up = await cluster.run(['up', '-d']);
      t.is(up.code, 0, up.stderr);
      await request(folder, 'ann');
      const approved = await approve(cluster, folder, 'ann', 'writer');
      t.is(approved.code, 0, approved.stderr);
      copyFileSync(join(folder, 'ann.key'), cluster.at('users/ann/ann.key'));
      const etcdctl = etcdctlFor({ kit: { folder: cluster.at('users/ann'), name: 'ann' } });
      t.is(await etcdctl('put', '/app/x', 'y'), 'OK\n');
      await t.throwsAsync(etcdctl('put', '/other', 'y'), { message: /permission denied/ });
    },
  );
}

test('user approve rejects an invalid request with the reason, and changes nothing', async (t) => {
  const [cluster, folder] = [await appliedCluster(t), temporaryFolder(t)];
  for (const name of ['app', 'APP', 'арр', 'm1', 'root', 'ann', 'bob']) await request(folder, name);
  const bob = readFileSync(join(folder, 'bob.csr'), 'utf8');
  const der = Buffer.from(bob.replace(/-----.*-----/g, ''), 'base64');
  der[der.length - 1] = (der.at(-1) ?? 0) ^ 1;
  writeFileSync(join(folder, 'bob.csr'), der);
  const before = filesBelow(cluster.dir).map((path) => [path, readFileSync(cluster.at(path), 'utf8')]);
  for (const [name, role, said] of [
    [
      'app',
      'writer',
      /is for app, who already has a key and a certificate in users\/app; nothing was changed\nhint: if app will keep the key/,
    ],
    ['APP', 'writer', /"APP" is already the name of access\.users\[0\]/],
    ['арр', 'writer', /"арр" looks like the name of access\.users\[0\]/],
    ['m1', 'writer', /m1 is also the name of a member/],
    ['root', 'root', /is for root, who already has a key/],
    ['ann', 'writter', /unknown role "writter"; nothing was changed\nhint: did you mean writer\?/],
    ['bob', 'writer', /bob\.csr: csr: its signature is invalid/],
  ] as const) {
    const { code, stdout, stderr } = await approve(cluster, folder, name, role);
    t.deepEqual([code, stdout], [1, ''], stderr);
    t.regex(stderr, said);
  }
  const none = await cluster.run(['user', 'approve', join(folder, 'ann.csr')]);
  t.is(none.code, 64);
  t.deepEqual(
    filesBelow(cluster.dir).map((path) => [path, readFileSync(cluster.at(path), 'utf8')]),
    before,
  );
});

test("a second request with another key does not replace a user's approved one", async (t) => {
  const [cluster, folder, other] = [await appliedCluster(t), temporaryFolder(t), temporaryFolder(t)];
  await Promise.all([request(folder, 'ann'), request(other, 'ann')]);
  t.is((await approve(cluster, folder, 'ann', 'writer')).code, 0);
  const certificate = readFileSync(cluster.at('users/ann/ann.crt'), 'utf8');
  const { code, stderr } = await approve(cluster, other, 'ann', 'writer');
  t.is(code, 1);
  t.regex(stderr, /another request of ann was approved before: .*users\/ann\/ann\.csr\nhint: if ann has a new key/);
  t.is(readFileSync(cluster.at('users/ann/ann.crt'), 'utf8'), certificate);
});

test('user approve --until gives the roles of a CSR an end date', async (t) => {
  const cluster = await appliedCluster(t, { count: 1 });
  const folder = temporaryFolder(t);
  await request(folder, 'ann');
  const { code, stderr } = await approve(cluster, folder, 'ann', 'writer', '--until', '2099-01-31');
  t.is(code, 0, stderr);
  t.regex(readFileSync(cluster.at('quorate.yaml'), 'utf8'), /until:[\s{]+writer: "?2099-01-31/);
});
