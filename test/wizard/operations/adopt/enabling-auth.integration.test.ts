import { fallbackLogin } from '../../../../wizard/dir/admin-login.js';
import { shell } from '../../../support/shell.js';
import { adopted, test } from './adopted.js';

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
  await fallbackLogin.write(dir, login);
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
  await run(0, 'cert', 'issue', 'proxy-client', 'app-gateway');
  const said = await run(0, 'bootstrap', '--yes');
  t.regex(said, /locked out until it has a new password and certificate: app .*configure app with/s);
  t.notRegex(said, /app keeps access/);
});
