import { X509Certificate } from 'node:crypto';
import { copyFileSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { filesBelow, temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { runHere } from '../../../support/quorate.ts';

// Whose key it is: compared when access is given, shown again when it is renewed.

const request = (folder: string, name: string, ...more: readonly string[]) =>
  runHere(['user', 'request', name, '--out', folder, '--json', ...more]);

test('user renew --request accepts only a CSR for the same user and key', async (t) => {
  const [cluster, own, other] = [await appliedCluster(t), temporaryFolder(t), temporaryFolder(t)];
  await Promise.all([request(own, 'ann'), request(other, 'ann'), request(other, 'bob')]);
  const approved = await cluster.run(['user', 'approve', join(own, 'ann.csr'), '--role', 'writer', '--yes']);
  t.is(approved.code, 0, approved.stderr);
  const certificate = () => new X509Certificate(readFileSync(cluster.at('users/ann/ann.crt')));
  const before = certificate();

  rmSync(join(own, 'ann.csr'));
  const key = join(own, 'ann.key');
  const asked = await runHere(['user', 'request', 'ann', '--out', own, '--key', key]);
  t.is(asked.code, 0, asked.stderr);
  t.regex(asked.stderr, /who runs: quorate user renew ann --request ann\.csr\n/);
  t.deepEqual(filesBelow(own), ['ann.csr', 'ann.key']);
  const renewed = await cluster.run(['user', 'renew', 'ann', '--request', join(own, 'ann.csr')]);
  t.is(renewed.code, 0, renewed.stderr);
  t.not(certificate().serialNumber, before.serialNumber);
  t.true(certificate().publicKey.equals(before.publicKey));

  const { serialNumber } = certificate();
  for (const [file, said] of [
    ['ann.csr', /has the key [0-9a-f ]{24}, but the certificate of ann has the key/],
    ['bob.csr', /bob\.csr is not a request of ann: it is for "bob"/],
    ['ann.key', /contains a private key, not a certificate request/],
  ] as const) {
    const refused = await cluster.run(['user', 'renew', 'ann', '--request', join(other, file)]);
    t.is(refused.code, 1);
    t.regex(refused.stderr, said);
  }
  t.is(certificate().serialNumber, serialNumber);
  t.is((await cluster.run(['plan', '--offline'])).code, 0);
});

test('user request --key rejects invalid keys and conflicting options, and overwrites nothing', async (t) => {
  const folder = temporaryFolder(t);
  await request(folder, 'ann');
  const key = join(folder, 'ann.key');
  for (const [out, more, code, said] of [
    [folder, ['--key', key], 1, /ann\.csr already exists/],
    [folder, ['--key', key, '--key-type', 'ed25519'], 64, /--key and --key-type exclude each other/],
    [temporaryFolder(t), ['--key', join(folder, 'nothing')], 1, /nothing/],
    [temporaryFolder(t), ['--key', join(folder, 'ann.csr')], 1, /ann\.csr contains no readable private key/],
  ] as const) {
    const ended = await runHere(['user', 'request', 'ann', '--out', out, ...more]);
    t.is(ended.code, code, ended.stderr);
    t.regex(ended.stderr, said);
  }
  t.deepEqual(filesBelow(folder), ['ann.csr', 'ann.key']);
});

test('user approve --fingerprint rejects a substituted request', async (t) => {
  const [cluster, own, evil] = [await appliedCluster(t), temporaryFolder(t), temporaryFolder(t)];
  const told = JSON.parse((await request(own, 'ann')).stdout) as { spoken: string; fingerprint: string };
  await request(evil, 'ann');
  const onItsWay = join(temporaryFolder(t), 'ann.csr');
  copyFileSync(join(evil, 'ann.csr'), onItsWay);
  const before = filesBelow(cluster.dir);
  const approve = (file: string, fingerprint: string) =>
    cluster.run(['user', 'approve', file, '--role', 'writer', '--fingerprint', fingerprint]);
  for (const fingerprint of [told.spoken, told.fingerprint, '', told.spoken.slice(0, 4)]) {
    const swapped = await approve(onItsWay, fingerprint);
    t.is(swapped.code, 1, swapped.stderr);
    t.regex(swapped.stderr, /ann\.csr has a key with the fingerprint [0-9a-f ]{24}, not "/);
  }
  t.deepEqual(filesBelow(cluster.dir), before);
  const approved = await approve(join(own, 'ann.csr'), told.spoken.toUpperCase().replaceAll(' ', ''));
  t.is(approved.code, 0, approved.stderr);
  const again = await approve(join(own, 'ann.csr'), told.fingerprint);
  t.is(again.code, 0, again.stderr);
});
