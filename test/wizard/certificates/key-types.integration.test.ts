import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateHybridIdentity, identityToRecipient } from 'age-encryption';
import test, { type ExecutionContext } from 'ava';
import { supportsMlDsa } from '#pki';
import { openCluster } from '../../../wizard/index.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { keyTypesIn, keyTypesOfText } from '../../support/keys.ts';
import { exits } from '../../support/kit-copies.ts';
import { appliedCluster, plannedCluster } from '../../support/local-cluster.ts';
import { runHere } from '../../support/quorate.ts';
import { requires, unavailable } from '../../support/required-tools.ts';

const withMlDsa = supportsMlDsa() ? requires() : unavailable('this Node.js lacks ML-DSA', true);

test('a new cluster gets only P-384 keys', async (t) => {
  const dir = temporaryFolder(t);
  const { code, stderr } = await runHere(['init', '127.0.0.91', '--files-only', '--yes', '--dir', dir]);
  t.is(code, 0, stderr);
  t.regex(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), /keyType: ecdsa-p384/);
  t.deepEqual(keyTypesIn(dir), ['secp384r1']);
  t.notRegex((await runHere(['doctor', '--json', '--dir', dir])).stdout, /ca-key-type/);
});

/**
 * Applies a plan with an intermediate CA and an administrator's hybrid key, and fetches the copy of DIR with that key.
 */
async function checkAllKeys(t: ExecutionContext, keyType: string, expected: string, more = ''): Promise<void> {
  const [dir, other, identity] = [temporaryFolder(t), temporaryFolder(t), await generateHybridIdentity()];
  const plan = `version: 1
cluster: { name: demo, run: systemd }
members: [{ name: m1, host: 127.0.0.1, clientPort: 1, peerPort: 2 }]
pki: { authority: intermediate, ${keyType} }
admins: [{ name: ops, key: ${await identityToRecipient(identity)} }]
upkeep: { onHosts: true }
${more}`;
  writeFileSync(join(dir, 'quorate.yaml'), plan);
  const { stderr } = await runHere(['apply', '--dir', dir]);
  await runHere(['cert', 'issue', 'client', 'job', '--dir', dir]);
  t.deepEqual(keyTypesIn(dir), [expected], stderr);
  t.regex(readFileSync(join(dir, 'backups/demo.copy'), 'latin1'), /^-> mlkem768x25519 /m);
  const keyFile = join(other, 'key.txt');
  writeFileSync(keyFile, `${identity}\n${/^# demo SHA256:.*/m.exec(stderr)?.[0]}\n`);
  const pulled = await runHere([
    'pull',
    '--identity',
    keyFile,
    '--from',
    join(dir, 'backups'),
    '--dir',
    join(other, 'dir'),
  ]);
  t.regex(pulled.stderr, /now has copy 2 of demo/);
}

test('all keys of DIR have the default type, and its copy can be encrypted for a hybrid key', (t) =>
  checkAllKeys(t, '', 'secp384r1', 'portal: { host: 127.0.0.1, port: 3, member: m1 }\n'));

withMlDsa.test('all keys of DIR follow keyType: ml-dsa-87', (t) => checkAllKeys(t, 'keyType: ml-dsa-87', 'ml-dsa-87'));

test('a plan without keyType keeps the type of its CA, of which doctor makes a note', async (t) => {
  const cluster = await appliedCluster(t, { keyType: 'ecdsa-p256' });
  t.notRegex(readFileSync(cluster.at('quorate.yaml'), 'utf8'), /keyType/);
  t.notRegex((await exits(t, cluster, 0, 'apply')).stderr, /keyType/);
  await exits(t, cluster, 0, 'cert', 'issue', 'client', 'job');
  await exits(t, cluster, 0, 'cert', 'renew', 'app', '--new-key');
  await exits(t, cluster, 0, 'cert', 'rotate-ca');
  await exits(t, cluster, 0, 'cert', 'renew', 'issued/client/job');
  await exits(t, cluster, 0, 'cert', 'rotate-ca', '--finish', '--yes');
  t.deepEqual(keyTypesIn(cluster.dir), ['prime256v1']);
  const { stdout } = await exits(t, cluster, 0, 'doctor');
  t.deepEqual(stdout.match(/^.*P-256.*$/gm), ['note the CA: demo CA 2 has a P-256 key']);

  const members = cluster.members.map((member) => ({ ...member, host: '127.0.0.1' }));
  await openCluster({ dir: cluster.dir, plan: { version: 1, cluster: { name: 'demo' }, members } });
  t.regex(readFileSync(cluster.at('quorate.yaml'), 'utf8'), /keyType: ecdsa-p256/);
});

test('a rotation to another key type names the keys that it keeps', async (t) => {
  const cluster = await appliedCluster(t, { keyType: 'ed25519' });
  await exits(t, cluster, 0, 'cert', 'issue', 'client', 'job');
  t.regex((await cluster.run(['doctor'])).stdout, /demo CA has an Ed25519 key/);
  appendFileSync(cluster.at('quorate.yaml'), 'pki: { keyType: ecdsa-p384 }\n');
  const { stderr } = await exits(t, cluster, 0, 'cert', 'rotate-ca');
  t.regex(stderr, /these keep their ed25519 keys, .*--new-key.*: issued\/client\/job$/m);
  t.notRegex(stderr, /issue these certificates again.*(root|app)\b/);
  await exits(t, cluster, 0, 'cert', 'renew', 'issued/client/job', '--new-key');
  await exits(t, cluster, 0, 'cert', 'rotate-ca', '--finish');
  t.deepEqual(keyTypesIn(cluster.dir, /^retired/), ['secp384r1']);
});

for (const [what, edit, reason] of [
  ['etcd', (plan: string) => plan.replace('included', 'etcd'), /works only with the included store/],
  ['a portal', (plan: string) => `${plan}portal: { host: localhost }\n`, /can't be combined with a portal/],
  [
    'a token',
    (plan: string) => plan.replace('pki: {', 'pki: { key: "pkcs11:token=a;object=b?module-path=/x",'),
    /can't be combined with pki\.key/,
  ],
] as const)
  test(`ML-DSA with ${what} is refused before anything is written`, async (t) => {
    const cluster = await plannedCluster(t);
    cluster.writePlan((plan) => edit(`${plan}pki: { keyType: ml-dsa-65 }\n`));
    t.regex((await exits(t, cluster, 1, 'apply')).stderr, reason);
    t.deepEqual(keyTypesIn(cluster.dir), []);
  });

test("a member's or a user's own keyType takes precedence over that of the plan", async (t) => {
  const dir = temporaryFolder(t);
  const own = ['members[m2].keyType=ecdsa-p256', 'access.users[app].keyType=ed25519'].flatMap((edit) => [
    '--set',
    edit,
  ]);
  const hosts = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
  const { code, stderr } = await runHere(['init', ...hosts, '--files-only', ...own, '--yes', '--dir', dir]);
  t.is(code, 0, stderr);
  const typesOf = (path: string): string[] => keyTypesOfText(readFileSync(join(dir, path), 'utf8'));
  for (const file of ['server.key', 'peer.key']) {
    t.deepEqual(typesOf(`members/m1/etc/quorate/${file}`), ['secp384r1']);
    t.deepEqual(typesOf(`members/m2/etc/quorate/${file}`), ['prime256v1']);
  }
  t.deepEqual(typesOf('users/app/app.key'), ['ed25519']);
});
