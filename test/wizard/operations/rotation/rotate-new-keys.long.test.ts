import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { createAuthority } from '#pki';
import { testEngine } from '../../../support/engines.ts';
import { canWrite, copyKit, copyOut, exits, type KitCopy, kitIn } from '../../../support/kit-copies.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { quorate } from '../../../support/quorate.ts';
import { releasedMain } from '../../../support/released.ts';
import { requires } from '../../../support/required-tools.ts';

const tools = requires('etcd', 'etcdctl', 'openssl');
const rotateCa = ['cert', 'rotate-ca'];

/** The contents of all keys and passwords in use, by path. */
function secretsIn(dir: string): ReadonlyMap<string, string> {
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' });
  const secrets = paths.filter((path) => /\.(key|password)$/.test(path) && !path.startsWith('retired'));
  return new Map(secrets.map((path) => [path, readFileSync(join(dir, path), 'utf8')]));
}

/** The paths in DIR whose secret is also in the copy. */
function sharedSecrets({ dir }: TestCluster, copy: string): readonly string[] {
  const leaked = new Set(secretsIn(copy).values());
  return [...secretsIn(dir)].filter(([, secret]) => leaked.has(secret)).map(([path]) => path);
}

/**
 * A certificate for root that openssl signs with a CA key of the copy.
 * @param issuer - path without extension
 */
function signedWith(issuer: string, ca: string): KitCopy {
  const [key, cert] = [`${issuer}-root.pem`, `${issuer}-root.crt`];
  const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', key];
  const extensions = ['-addext', 'basicConstraints=CA:FALSE', '-addext', 'extendedKeyUsage=clientAuth'];
  const signer = ['-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`];
  execFileSync('openssl', ['req', '-x509', ...newKey, '-subj', '/CN=root', ...extensions, ...signer, '-out', cert], {
    stdio: 'pipe',
  });
  return { ca, cert, key };
}

/** The kit with an intermediate certificate appended. */
function withChain(kit: KitCopy, intermediate: string): KitCopy {
  const cert = `${kit.cert}.chain`;
  writeFileSync(cert, readFileSync(kit.cert, 'utf8') + readFileSync(intermediate, 'utf8'));
  return { ...kit, cert };
}

for (const [engine, when] of [
  [testEngine(), 'before'],
  [testEngine('etcd'), 'during'],
] as const)
  tools.serial(`after --new-keys nothing works from a copy of DIR made ${when} the rotation: ${engine}`, async (t) => {
    const cluster = await appliedCluster(t, { engine });
    const port = await freePort();
    const withPassword = (text: string): string =>
      text.replace('roles: [writer] }', 'roles: [writer], password: true }');
    cluster.writePlan((text) => `${withPassword(text)}portal: { host: localhost, port: ${port} }\n`);
    await exits(t, cluster, 0, 'apply');
    await exits(t, cluster, 0, 'up', '-d');
    await exits(t, cluster, 0, 'kubeadm');
    await exits(t, cluster, 0, 'cert', 'issue', 'metrics-client', 'scraper');
    const earlierKits = [copyKit(cluster, 'app')];
    if (when === 'during') {
      await exits(t, cluster, 0, ...rotateCa);
      earlierKits.push(copyKit(cluster, 'app'));
    }
    const leak = copyOut(cluster, '.');
    const ca = cluster.at('users/root/ca.crt');
    const byCa = signedWith(join(leak, 'pki/ca'), ca);
    const byPortal = signedWith(join(leak, 'portal/clients-ca'), ca);
    const viaPortal = (): KitCopy => withChain(byPortal, cluster.at('portal/clients-ca.crt'));
    const passwordIn = (dir: string) => `app:${readFileSync(join(dir, 'users/app/app.password'), 'utf8').trim()}`;
    const fromLeak = (kit: KitCopy): Promise<boolean[]> =>
      Promise.all([
        canWrite(cluster, byCa),
        canWrite(cluster, viaPortal()),
        canWrite(cluster, { ...kitIn(join(leak, 'users/root'), 'root'), ca }),
        canWrite(cluster, kit, passwordIn(leak)),
      ]);
    t.deepEqual(await fromLeak(copyKit(cluster, 'app')), [true, true, true, true]);

    const first = await exits(t, cluster, 0, ...rotateCa, '--new-keys', '--json');
    t.deepEqual(JSON.parse(first.stdout), { stage: 'leaves-replaced', newKeys: true, over: false });
    const app = copyKit(cluster, 'app');
    t.true(await canWrite(cluster, app, passwordIn(leak)), 'the first stage ends no password');
    for (const kit of [...earlierKits, app]) t.true(await canWrite(cluster, kit), kit.cert);
    await exits(t, cluster, 0, ...rotateCa, '--new-keys');
    t.regex((await exits(t, cluster, 64, ...rotateCa, '--finish')).stderr, /app: its password is replaced/);
    const { stderr } = await exits(t, cluster, 0, ...rotateCa, '--finish', '--yes');
    t.regex(stderr, /new passwords, and need their kits again: app$/m);

    t.deepEqual(sharedSecrets(cluster, leak), []);
    t.true(await canWrite(cluster, app, passwordIn(cluster.dir)));
    t.deepEqual(await fromLeak(app), [false, false, false, false]);
    await exits(t, cluster, 0, 'cert', 'verify', '--live', '--strict');
    t.deepEqual(
      readdirSync(cluster.dir).filter((name) => name.startsWith('pki')),
      ['pki'],
    );
  });

test('--new-keys is remembered after an interruption, and replaces a new CA that was not in use yet', async (t) => {
  const cluster = await appliedCluster(t, { count: 3 });
  await exits(t, cluster, 0, 'up', '-d');
  await cluster.kill('m3');
  // As a rotation leaves it that is killed after its first step.
  const next = { folder: cluster.at('pki-next'), commonName: 'demo CA 2', days: 3650, now: new Date() };
  await (await createAuthority({ ...next, keyType: 'ecdsa-p384' })).close();
  const leak = copyOut(cluster, '.');
  await exits(t, cluster, 1, ...rotateCa, '--new-keys');
  await exits(t, cluster, 0, 'up', '-d');
  await exits(t, cluster, 0, ...rotateCa);
  await exits(t, cluster, 0, ...rotateCa, '--finish');
  t.deepEqual(sharedSecrets(cluster, leak), []);
});

tools.serial('passwords that were replaced while the cluster was stopped are set when it starts', async (t) => {
  const cluster = await appliedCluster(t);
  cluster.writePlan((text) => text.replace('roles: [writer] }', 'roles: [writer], password: true }'));
  await exits(t, cluster, 0, 'apply');
  await exits(t, cluster, 0, 'up', '-d');
  await exits(t, cluster, 0, 'down');
  const login = () => `app:${readFileSync(cluster.at('users/app/app.password'), 'utf8').trim()}`;
  const leaked = login();
  await exits(t, cluster, 0, ...rotateCa, '--new-keys');
  await exits(t, cluster, 0, ...rotateCa, '--finish', '--yes');
  await exits(t, cluster, 0, 'up', '-d');
  const app = copyKit(cluster, 'app');
  t.deepEqual([await canWrite(cluster, app, login()), await canWrite(cluster, app, leaked)], [true, false]);
});

/** 0.10.0, the last release that replaced passwords in the first stage. */
const earlyPasswordsCommit = '83065b10';

tools.serial('--finish keeps the passwords that 0.10.0 replaced when it began the rotation', async (t) => {
  const released = await releasedMain(earlyPasswordsCommit);
  const cluster = await appliedCluster(t);
  await exits(t, cluster, 0, 'up', '-d');
  await exits(t, cluster, 0, 'user', 'add', 'ann', '--role', 'writer', '--password');
  const login = () => `ann:${readFileSync(cluster.at('users/ann/ann.password'), 'utf8').trim()}`;
  const leaked = login();
  t.like(await quorate([...rotateCa, '--new-keys', '--dir', cluster.dir], '', {}, released), { code: 2 });
  const [ann, sent] = [copyKit(cluster, 'ann'), login()];
  await exits(t, cluster, 0, ...rotateCa, '--finish');
  t.deepEqual([await canWrite(cluster, ann, sent), await canWrite(cluster, ann, leaked)], [true, false]);
});
