// With --client-cert-file, the gateway signs in with another certificate than the one that its member presents.

import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import which from 'which';
import { withoutMember } from '../../../../wizard/plan/edit-text.ts';
import { etcdctlFor, kitIn } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { until } from '../../../support/wait.ts';
import { adopted } from './adopted.ts';

const { serial: test } = requires('etcd-3.5', 'etcdctl', 'openssl');

async function adoptedWithAuth(t: ExecutionContext, members = 1) {
  const bin = temporaryFolder(t);
  symlinkSync(await which('etcd-3.5'), join(bin, 'etcd'));
  process.env.PATH = `${bin}${delimiter}${process.env.PATH}`;
  const site = await adopted(t, { auth: 'certificate', members });
  const etcdctl = etcdctlFor({ endpoints: site.cluster.endpoints, ...kitIn(join(site.dir, 'users/root'), 'root') });
  return { ...site, etcdctl };
}

test("no gateway certificate is issued while the gateway's own certificate has a role", async (t) => {
  const { cluster, dir, run, etcdctl } = await adoptedWithAuth(t);
  for (const [gatewayIdentity, expected] of [
    ['admin', /permissions of the user root.*--client-cert-file/s],
    ['app', /permissions of the user app.*user remove app/s],
  ] as const) {
    await cluster.restart({ gatewayIdentity });
    for (const line of ['user add pg --for patroni', 'cert issue proxy-client pg'])
      t.regex(await run(1, ...line.split(' ')), expected);
  }
  t.false(existsSync(join(dir, 'users/pg')));

  await run(0, 'user', 'revoke', 'app', 'app', '--yes', '--no-restart');
  await run(0, 'user', 'add', 'pg', '--for', 'patroni');
  t.notRegex((await runHere(['doctor', '--dir', dir])).stdout, /permissions of the user/);
  t.regex(await run(1, 'user', 'grant', 'app', 'app', '--yes'), /app can't have a role/);
  await etcdctl('user', 'grant-role', 'app', 'app');
  t.regex(await run(1, 'doctor'), /^error .*permissions of the user app/m);
});

test('the gateway of a member that is down does not count as safe', async (t) => {
  const { cluster, dir, run } = await adoptedWithAuth(t, 3);
  const notVerified = /not verified at n2 that the HTTP gateway gives no access without a password/;
  await cluster.stop(2);
  for (const line of ['cert issue proxy-client pg', 'user add pg --for patroni'])
    t.regex(await run(1, ...line.split(' ')), new RegExp(`${notVerified.source}.*once n2 responds`, 's'));
  await cluster.resume();
  await run(0, 'user', 'add', 'pg', '--for', 'patroni');
  await cluster.stop(2);
  t.regex((await runHere(['doctor', '--dir', dir])).stdout, notVerified);
  t.regex(await run(0, 'user', 'grant', 'pg', '--read', '/other/', '--yes'), notVerified);

  // The hint for a member that is gone for good.
  const [, id = ''] = /^(\w+), started, n2,/m.exec(await cluster.etcdctl(['member', 'list'])) ?? [];
  await until('n2 is removed', () => cluster.etcdctl(['member', 'remove', id]).then(Boolean, () => false));
  const plan = join(dir, 'quorate.yaml');
  writeFileSync(plan, withoutMember(readFileSync(plan, 'utf8'), 'n2'));
  await run(0, 'apply', '--yes');
  await run(0, 'cert', 'issue', 'proxy-client', 'web');
});
