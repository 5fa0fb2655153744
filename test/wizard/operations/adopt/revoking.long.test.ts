import { copyFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Verification } from '../../../../wizard/access/probes/verification.ts';
import { recordRemovalOfAdoptedUsers } from '../../../../wizard/dir/adoption.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { findNameRisks } from '../../../../wizard/dir/name-risks.ts';
import { execute } from '../../../support/programs.ts';
import { runHere } from '../../../support/quorate.ts';
import { adopted, handMade, test } from './adopted.ts';

const results = ({ verifications }: { readonly verifications: readonly Verification[] }): string[] =>
  verifications.map(({ member, claim, outcome }) => `${member} ${claim} ${outcome}`).sort();

const unenforced = ({ findings }: { readonly findings: readonly Record<string, string>[] }): string[] =>
  findings.filter(({ code }) => code === 'revocation-not-enforced').map(({ severity }) => String(severity));

test('a revoked key that still works is reported until the member reads the revocation list', async (t) => {
  const { cluster, dir, run, json, handOut } = await adopted(t, { auth: 'certificate' });
  t.regex(await run(0, 'user', 'add', 'sai', '--role', 'app'), /added sai \(verified at n0\)/);
  const leakedWrites = await handOut('sai', '/app/a');

  const revocation = await json(1, 'cert', 'revoke', 'sai', '--reason', 'key-compromise', '--yes');
  t.deepEqual(results(revocation), ['n0 certificate-rejected refuted']);
  t.like(revocation.stillWorks.at(-1), { kind: 'revoked-certificate', user: 'sai', members: ['n0'] });
  t.true(await leakedWrites());
  t.regex(await run(1, 'user', 'add', 'sai', '--role', 'app'), /certificate is revoked.*\n.*cert renew sai --new-key/);
  await run(0, 'cert', 'renew', 'sai', '--new-key');
  t.deepEqual(unenforced(await json(0, 'status')), ['error']);
  t.regex(await run(0, 'user', 'show', 'sai'), /revoked, but still accepted at n0/);

  const [, list = ''] = /a copy of (\S+) as its --client-crl-file/.exec(revocation.verifications[0].hint) ?? [];
  await copyFile(list, cluster.crlFile);
  await cluster.restart({ readsCrl: true });
  t.false(await leakedWrites());
  t.deepEqual(unenforced(await json(0, 'status')), []);
  t.regex(await run(0, 'cert', 'revoke', revocation.revoked[0], '--yes', '--no-restart'), /\(verified at n0\)/);
  t.notRegex(await readFile(join(dir, 'state.json'), 'utf8'), /PRIVATE KEY/);
});

test("a removed user's name is refused while their certificate would sign in", async (t) => {
  const { cluster, dir, run, json, handOut } = await adopted(t, { auth: 'certificate' });
  await run(0, 'user', 'add', 'bob', '--role', 'app');
  const plan = await readFile(join(dir, 'quorate.yaml'), 'utf8');
  const leaverWrites = await handOut('bob', '/app/a');
  t.deepEqual(results(await json(0, 'user', 'remove', 'bob', '--yes')), [
    'n0 certificate-unusable confirmed',
    'n0 user-removed confirmed',
  ]);
  t.deepEqual(unenforced(await json(0, 'status')), ['warning']);

  t.regex(await run(1, 'user', 'add', 'bob', '--role', 'app'), /the name bob can't be used again/);
  const without = await readFile(join(dir, 'quorate.yaml'), 'utf8');
  t.notRegex(without, /bob/);
  await writeFile(join(dir, 'quorate.yaml'), plan.replace('revision: 1', 'revision: 2'));
  for (const words of ['access apply', 'bootstrap', 'apply --live --yes'])
    t.regex(await run(1, ...words.split(' ')), /the name bob can't be used again/);
  t.false(await leaverWrites());

  await writeFile(join(dir, 'quorate.yaml'), without);
  await copyFile(join(dir, 'pki/ca.crl.der'), cluster.crlFile);
  await cluster.restart({ readsCrl: true });
  // Nothing shows that this process has had the list since its start.
  t.regex(await run(1, 'user', 'add', 'bob', '--role', 'app'), /would get the new access too.*restart n0/s);
  await run(2, 'restart');
  await cluster.restart();
  await run(0, 'user', 'add', 'bob', '--role', 'app');
  t.true(await (await handOut('bob', '/app/a'))());
  t.false(await leaverWrites());
});

test('the name of a user whose certificate was never found is not used again', async (t) => {
  const { cluster, run, adopt } = await handMade(t, { auth: 'certificate' });
  await rm(join(cluster.pki, 'app.crt'));
  await adopt();
  await run(0, 'user', 'remove', 'app', '--yes');
  t.regex(await run(1, 'user', 'add', 'app', '--role', 'app'), /certificate from before the adoption/);
  await t.throwsAsync(cluster.etcdctl(['get', '/app/seed'], cluster.app), { message: /denied/ });
});

test('a member that does not respond is not verified, and the others are', async (t) => {
  const { cluster, dir, run, json } = await adopted(t, { auth: 'certificate', members: 3 });
  await run(0, 'user', 'add', 'ann', '--role', 'app');
  await copyFile(join(dir, 'pki/ca.crl.der'), cluster.crlFile);
  await cluster.restart({ readsCrl: true });
  await cluster.stop(2);
  t.deepEqual(results(await json(1, 'cert', 'revoke', 'ann', '--yes')), [
    'n0 certificate-rejected refuted',
    'n1 certificate-rejected refuted',
    'n2 certificate-rejected unverified',
  ]);
  await copyFile(join(dir, 'pki/ca.crl.der'), cluster.crlFile);
  await cluster.resume();
  cluster.suspend(2);
  t.deepEqual(results(await json(2, 'cert', 'revoke', 'ann', '--yes', '--no-restart')), [
    'n0 certificate-rejected confirmed',
    'n1 certificate-rejected confirmed',
    'n2 certificate-rejected unverified',
  ]);
});

test("a removed user's name is at risk until all of their found certificates are revoked", async (t) => {
  const { cluster, dir, adopt } = await handMade(t, { auth: 'certificate' });
  const [first, second] = [join(cluster.pki, 'app.crt'), join(cluster.pki, 'second.crt')];
  const signer = ['-CA', cluster.clientCa.certificate, '-CAkey', cluster.clientCa.key];
  const subject = ['-subj', '/CN=app', '-config', '/dev/null', '-key', join(cluster.pki, 'app.key')];
  await execute('openssl', ['req', '-x509', ...subject, ...signer, '-set_serial', '77', '-out', second]);
  await adopt();
  await recordRemovalOfAdoptedUsers(onDisk(dir), ['app'], false);
  for (const file of [first, second]) {
    await runHere(['cert', 'revoke', file, '--reason', 'superseded', '--yes', '--dir', dir]);
    t.like(await findNameRisks(onDisk(dir), ['app'], new Date()), [{ hasUnknownCertificate: file === first }]);
  }
});
