import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { fallbackLogin } from '../../../../wizard/dir/admin-login.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { openCluster } from '../../../../wizard/index.ts';
import { shell } from '../../../support/shell.ts';
import { adopted, test } from './adopted.ts';

for (const [certificates, reason] of [
  ['trusted', /root could not sign in: etcd ignores the names in certificates at n0/],
  ['ignored', /clients need no certificate at n0/],
] as const)
  test(`bootstrap locks no client out of an etcd whose certificates are only ${certificates}`, async (t) => {
    const { cluster, run } = await adopted(t, { certificates, auth: 'off' });
    await run(0, 'user', 'add', 'app', '--readwrite', '/app/');

    const refusal = await run(1, 'bootstrap', '--yes');
    t.regex(refusal, reason);
    t.regex(refusal, /hint: restart every member with --client-cert-auth/);
    t.notRegex(refusal, /to undo it/);
    t.is(await cluster.etcdctl(['put', '/other', '1'], cluster.app), 'OK\n');
    t.is(await cluster.etcdctl(['user', 'list']), 'app\n');

    await cluster.restart({ certificates: 'required' });
    const undo = /to undo it: (.*)/.exec(await run(0, 'bootstrap', '--yes'))?.[1] ?? 'false';
    t.is(await cluster.etcdctl(['user', 'list']), 'app\nroot\n');
    await t.throwsAsync(cluster.etcdctl(['put', '/other', '1'], cluster.app), { message: /denied/ });
    await shell(undo);
    t.is(await cluster.etcdctl(['put', '/other', '1'], cluster.app), 'OK\n');
  });

test('a bootstrap that was killed after it had enabled auth is undone by the next one', async (t) => {
  const { cluster, dir, run } = await adopted(t, { certificates: 'trusted', auth: 'off' });
  const login = { user: 'quorate-enabling-auth', password: 'saved-before' };
  await fallbackLogin.write(onDisk(dir), login);
  for (const words of [
    'user add root --no-password',
    'user grant-role root root',
    `user add ${login.user}:${login.password}`,
    `user grant-role ${login.user} root`,
    'auth enable',
  ])
    await cluster.etcdctl(words.split(' '));

  t.regex(await run(1, 'bootstrap', '--yes'), /auth stays disabled/);
  t.is(await cluster.etcdctl(['put', '/other', '1'], cluster.app), 'OK\n');
  t.is(await cluster.etcdctl(['user', 'list']), 'root\n');
});

test('bootstrap names a role that was granted by hand, instead of taking it for disabled auth', async (t) => {
  const { cluster, run } = await adopted(t, { auth: 'certificate' });
  await cluster.etcdctl(['user', 'grant-role', 'app', 'root']);
  t.regex(await run(0, 'bootstrap'), /the store grants more than the plan to user app \(role root\)/);
});

test('a client that has a gateway certificate is not reported as keeping access', async (t) => {
  const { run } = await adopted(t, { auth: 'off', client: 'http' });
  await run(0, 'user', 'add', 'app', '--readwrite', '/app/', '--password');
  await run(0, 'cert', 'issue', 'proxy-client', 'app-gateway', '--before-auth');
  const said = await run(0, 'bootstrap', '--yes');
  t.regex(said, /locked out until it has a new password and certificate: app .*configure app with/s);
  t.notRegex(said, /app keeps access/);
});

test('no route gives a limited certificate before auth is on, except the deliberate one', async (t) => {
  const { cluster, home, dir, run, handOut } = await adopted(t, { auth: 'off' });
  t.regex(await run(0, 'user', 'add', 'ann', '--readwrite', '/shop/'), /bootstrap.*--before-auth/s);
  await run(0, 'user', 'add', 'web', '--role', 'ann-writer', '--for', 'http');
  await run(0, 'user', 'request', 'eve', '--out', home);
  for (const words of [
    ['user', 'add', 'bob', '--role', 'ann-writer', '--pack', join(home, 'bob.kit')],
    ['user', 'approve', join(home, 'eve.csr'), '--role', 'ann-writer', '--yes'],
    ['cert', 'issue', 'client', 'ann'],
    ['cert', 'issue', 'proxy-client', 'web-gateway'],
  ])
    t.regex(await run(1, ...words), /auth is not enabled yet.*bootstrap.*--before-auth/s);
  t.regex(await run(1, 'invite', 'bob', '--role', 'ann-writer'), /auth is not enabled yet/);
  const library = await openCluster({ dir });
  await t.throwsAsync(library.addUser('bob', { roles: ['ann-writer'] }), { message: /auth is not enabled yet/ });
  await run(64, 'cert', 'renew', 'ann');
  await run(0, 'cert', 'renew', '--all');
  await run(0, 'cert', 'verify');
  await run(0, 'access', 'apply', '--yes');
  await run(2, 'apply', '--yes');
  await run(0, 'status');
  t.deepEqual(readdirSync(join(dir, 'users/ann')), []);
  t.deepEqual(readdirSync(join(dir, 'users/web')), ['web.password']);

  t.regex(await run(0, 'user', 'add', 'early', '--role', 'ann-writer', '--before-auth'), /has all permissions/);
  await run(0, 'cert', 'renew', 'early');
  const early = await handOut('early', '/pay/a');
  t.true(await early());

  const said = await run(0, 'bootstrap', '--yes', '--lock-out', 'app');
  t.regex(said, /new client kits to hand out.*: ann, web/);
  t.false(await early());
  t.true(await (await handOut('ann', '/shop/a'))());
  t.false(await (await handOut('ann', '/pay/a'))());
  await run(0, 'status');

  await shell(/to undo it: (.*)/.exec(said)?.[1] ?? 'false');
  t.is(await cluster.etcdctl(['put', '/other', '1'], cluster.app), 'OK\n');
  t.regex(await run(1, 'status'), /auth is disabled/);
  await run(0, 'user', 'add', 'late', '--role', 'ann-writer');
  await run(2, 'apply', '--yes');
  t.false(existsSync(join(dir, 'users/late/late.crt')));
});

test('bootstrap leaves a step while a watch from before is open', async (t) => {
  const { cluster, run } = await adopted(t, { auth: 'off' });
  const watcher = new Etcd3({
    hosts: [...cluster.endpoints],
    credentials: {
      rootCertificate: readFileSync(cluster.serverCa),
      certChain: readFileSync(cluster.app.certificate),
      privateKey: readFileSync(cluster.app.key),
    },
    grpcOptions: { 'grpc.ssl_target_name_override': 'localhost' },
  });
  t.teardown(() => watcher.close());
  const watch = await watcher.watch().prefix('/pay/').create();
  t.regex(await run(2, 'bootstrap', '--yes', '--lock-out', 'app'), /auth was enabled, but etcd keeps serving watches/);
  await run(2, 'bootstrap', '--yes');
  await watch.cancel();
  await run(0, 'bootstrap', '--yes');
});
