import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { adopted, test } from '../../operations/adopt/adopted.ts';

test('where passwords sign in, a revoked certificate without a user is reported as still working', async (t) => {
  const { cluster, run } = await adopted(t, { certificates: 'trusted', auth: 'password' });
  await run(0, 'user', 'add', 'ann', '--role', 'app');
  t.regex(await run(0, 'user', 'remove', 'ann', '--yes'), /without another user's password it reaches no key/);

  const stillWorks = /of admin still works with any user's valid password/;
  t.regex(await run(1, 'cert', 'revoke', join(cluster.pki, 'admin.crt'), '--yes'), stillWorks);
  t.is(await cluster.etcdctl(['put', '/app/a', '1']), 'OK\n');
  t.regex(await run(0, 'status'), stillWorks);

  await run(1, 'cert', 'revoke', join(cluster.pki, 'server.crt'), '--yes');
  t.regex(await run(0, 'status'), /n0 presents a revoked certificate/);
});

test('bootstrap says that only passwords protect an etcd that asks for no certificate', async (t) => {
  const { run } = await adopted(t, { certificates: 'ignored', auth: 'password' });
  const said = await run(0, 'bootstrap', '--yes');
  t.regex(said, /no certificate at n0: only passwords protect the keys/);
  t.notRegex(said, /without a certificate are rejected/);
});

test('a member that allows only certain host names has rejected root, and is not said to be down', async (t) => {
  const { cluster, run } = await adopted(t, {});
  process.env.ETCD_CLIENT_CERT_ALLOWED_HOSTNAME = 'localhost';
  t.teardown(() => void delete process.env.ETCD_CLIENT_CERT_ALLOWED_HOSTNAME);
  // The administrator has to use a certificate with that name.
  await copyFile(join(cluster.pki, 'server.crt'), cluster.admin.certificate);
  await copyFile(join(cluster.pki, 'server.key'), cluster.admin.key);
  await cluster.restart();
  for (const name of ['ann', 'bob', 'eve'])
    t.regex(await run(1, 'user', 'add', name, '--role', 'root'), /--client-cert-allowed-hostname/);
});
