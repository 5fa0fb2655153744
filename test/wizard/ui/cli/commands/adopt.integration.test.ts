import { chmod, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withUsers } from '../../../../../wizard/plan/edit-text.ts';
import { parsePlanText } from '../../../../../wizard/plan/parse.ts';
import { startEtcd } from '../../../../support/etcd.ts';
import { runDoctor } from '../../../../support/final-checks/doctor.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { handMadeEtcd } from '../../../../support/hand-made-etcd.ts';
import { appliedCluster, plannedCluster } from '../../../../support/local-cluster.ts';
import { execute } from '../../../../support/programs.ts';
import { runHere } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';

const withTools = requires('etcd', 'etcdctl', 'openssl');

withTools.test(
  'adopt writes a plan for a manually installed etcd without changing it, and new users get certificates from its CA',
  async (t) => {
    const { folder, endpoints, asRoot, etcdctl, stop } = await handMadeEtcd(t, { asks: true });
    await etcdctl('role', 'add', 'app');
    await etcdctl('role', 'grant-permission', 'app', '--prefix', 'readwrite', '/app/');
    await etcdctl('user', 'add', 'old:secret');
    await etcdctl('user', 'grant-role', 'old', 'app');
    await etcdctl('user', 'add', 'root', '--no-password');
    await etcdctl('user', 'grant-role', 'root', 'root');
    await etcdctl('auth', 'enable');
    const state = () => etcdctl('endpoint', 'hashkv', '--write-out=json');
    const before = await state();

    const dir = join(folder, 'dir');
    const run = (...words: readonly string[]) => runHere([...words, '--dir', dir]);
    const adopted = await run('adopt', '--endpoints', endpoints[0] ?? '', ...asRoot);
    t.is(adopted.code, 0, adopted.stdout + adopted.stderr);
    t.regex(adopted.stderr, /wrote a plan with 3 members, 1 role, 2 users; nothing was changed on the cluster\n/);
    t.regex(adopted.stderr, /will not include \*\.example\.net: if clients use these names/);
    const { plan } = parsePlanText(await readFile(join(dir, 'quorate.yaml'), 'utf8'), 'quorate.yaml');
    t.deepEqual(
      plan.members
        .map(({ name, clientPort, addresses }) => [name, `https://127.0.0.1:${clientPort}`, addresses])
        .sort(),
      endpoints.map((endpoint, at) => [`n${at}`, endpoint, ['etcd.example.org']]),
    );
    t.like(plan, { cluster: { engine: 'etcd' }, pki: { keyType: 'rsa-2048' } });
    t.deepEqual(plan.access.roles, [{ name: 'app', permissions: [{ access: 'readwrite', prefix: '/app/' }] }]);

    // Without the CA's key all works that issues no certificates.
    const same = await run('access', 'plan');
    t.is(same.code, 0, same.stdout + same.stderr);
    t.regex((await run('user', 'list')).stdout, /^old .* unknown$/m);
    t.is((await run('apply', '--yes', '--set', 'pki.certDays=90')).code, 0);
    const written = await readFile(join(dir, 'quorate.yaml'), 'utf8');
    t.regex(await readFile(join(dir, 'applied.yaml'), 'utf8'), /certDays: 90/);
    await writeFile(join(dir, 'quorate.yaml'), withUsers(written, [{ name: 'new', roles: [], password: false }]));
    const early = await run('apply', '--yes');
    t.is(early.code, 1);
    t.regex(early.stderr, /quorate cert ca-import/);
    await writeFile(join(dir, 'quorate.yaml'), written);
    t.regex((await run('cert', 'list')).stderr, /quorate cert ca-import/);
    t.is((await run('cert', 'ca-import', join(folder, 'ca.crt'), join(folder, 'ca.key'))).code, 0);
    t.is((await run('apply', '--yes')).code, 0);
    t.is((await run('plan')).code, 0, 'the members may keep their own files');
    t.is(await state(), before);
    t.is((await run('plan', '--offline')).code, 0);

    const added = await run('user', 'add', 'new', '--role', 'app');
    t.is(added.code, 0, added.stderr);
    const put = `. '${dir}/users/new/new.env'; etcdctl put /app/x y`;
    t.is((await execute('sh', ['-c', put])).stdout, 'OK\n');
    t.is(await etcdctl('--user', 'old:secret', 'get', '/app/x'), '/app/x\ny\n');

    t.regex((await run('up', '--detach')).stderr, /data is not in this folder\nhint: they can stay as they are/);
    t.notRegex((await run('doctor')).stdout, /is in use|they are stopped|quorate deploy/);

    // As the command says at its end.
    await stop();
    for (const at of [0, 1, 2]) await rename(join(folder, `data${at}/member`), join(dir, `data/n${at}/member`));
    const up = await runHere(['up', '--detach', '--dir', dir]);
    t.teardown(() => run('down'));
    t.is(up.code, 0, up.stderr);
    t.is(await etcdctl('--user', 'old:secret', 'get', '/app/x'), '/app/x\ny\n');
    const checked = await runDoctor((args) => run(...args));
    t.not(checked.code, 1, checked.stdout);
  },
);

withTools.test('adopt reports the security problems of an etcd', async (t) => {
  const { folder, endpoints, asRoot } = await handMadeEtcd(t, { asks: false });
  await chmod(join(folder, 'root.key'), 0o644);
  const { code, stdout } = await runHere([
    'adopt',
    '--endpoints',
    endpoints.join(','),
    ...asRoot,
    '--dir',
    join(folder, 'dir'),
  ]);
  t.is(code, 2);
  t.regex(stdout, /accepts clients without a certificate/);
  t.regex(stdout, /accepts members without a certificate/);
  t.regex(stdout, /auth is disabled/);
  t.regex(stdout, /root\.key: .*read/);
});

withTools.test('an etcd without TLS is not adopted, and an existing plan is kept', async (t) => {
  const { endpoint } = await startEtcd(t);
  const dir = join(temporaryFolder(t), 'dir');
  const refused = await runHere(['adopt', '--endpoints', endpoint, '--dir', dir]);
  t.is(refused.code, 1);
  t.regex(
    refused.stderr,
    /clients connect to judge without TLS, at http:.*\nhint: move the data, users and roles to a new cluster/,
  );
  const cluster = await plannedCluster(t);
  t.regex((await cluster.run(['adopt', '--endpoints', endpoint])).stderr, /quorate\.yaml already exists/);
});

withTools.test('a member of the included store is adopted as well', async (t) => {
  const cluster = await appliedCluster(t);
  const up = await cluster.run(['up', '--detach']);
  t.is(up.code, 0, up.stderr);
  const kit = ['ca.crt', 'root.crt', 'root.key'].map((name) => cluster.at(`users/root/${name}`));
  const [ca = '', certificate = '', key = ''] = kit;
  const endpoint = `https://127.0.0.1:${cluster.members[0]?.clientPort}`;
  const dir = join(temporaryFolder(t), 'dir');
  const tls = ['--cacert', ca, '--cert', certificate, '--key', key];
  const { code, stderr } = await runHere(['adopt', '--endpoints', endpoint, ...tls, '--dir', dir]);
  t.is(code, 0, stderr);
  const { plan } = parsePlanText(await readFile(join(dir, 'quorate.yaml'), 'utf8'), 'quorate.yaml');
  t.is(plan.cluster.engine, 'included');
});

withTools.test("an adoption that fails leaves nothing behind, and kubeasz's member names are adopted", async (t) => {
  const { folder, endpoints } = await handMadeEtcd(t, { asks: true, prefix: 'etcd-10.0.0.' });
  const dir = join(folder, 'dir');
  const run = (...words: readonly string[]) => runHere([...words, '--dir', dir]);
  const ca = ['--cacert', join(folder, 'ca.crt'), '--ca-key', join(folder, 'ca.key')];
  const adopt = () => run('adopt', '--endpoints', endpoints[0] ?? '', ...ca);
  // This file takes the place of a folder that is written after the plan and the CA.
  await mkdir(dir);
  await writeFile(join(dir, 'members'), '');
  const failed = await adopt();
  t.is(failed.code, 1, failed.stderr);
  t.deepEqual(await readdir(dir), ['members']);

  await rm(join(dir, 'members'));
  const adopted = await adopt();
  t.is(adopted.code, 2, `auth is disabled: ${adopted.stderr}`);
  const saved = await run('snapshot', 'save', join(folder, 'backup.db'));
  t.is(saved.code, 0, saved.stderr);
});
