import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withUsers } from '../../../../wizard/plan/edit-text.ts';
import { etcdctlFor, kitIn } from '../../../support/etcdctl.ts';
import { execute } from '../../../support/programs.ts';
import { adopted, test } from './adopted.ts';

/** Posts a request as Python's clients do: without an Accept header. */
async function postAsPg(kit: string, url: string, body: object): Promise<object> {
  const pair = join(kit, 'pg-gateway');
  const tls = ['--cacert', join(kit, 'ca.crt'), '--cert', `${pair}.crt`, '--key', `${pair}.key`];
  const request = ['-H', 'Accept:', '-d', JSON.stringify(body), url];
  const { stdout } = await execute('curl', ['-s', '--noproxy', '*', ...tls, ...request]);
  return JSON.parse(stdout);
}

const readsWithoutPassword = async (kit: string, endpoint = ''): Promise<boolean> =>
  'header' in (await postAsPg(kit, `${endpoint}/v3/kv/range`, { key: 'L2s=' }));

test("no gateway certificate is issued while the members' name has a role", async (t) => {
  const { run } = await adopted(t, { identity: 'member' });
  await run(0, 'user', 'add', 'app', '--role', 'root');
  await run(0, 'bootstrap', '--yes');
  for (const line of [
    'user add pg --for patroni',
    'user add web --for http --read /web/',
    'cert issue proxy-client pg',
  ])
    t.regex(await run(1, ...line.split(' ')), /permissions of the user app.*user remove app/s);
  await run(0, 'user', 'remove', 'app', '--yes');
  await run(0, 'user', 'add', 'pg', '--for', 'patroni');
});

test('user add warns if an older Patroni does not recognize that auth is disabled', async (t) => {
  const { cluster, dir, run } = await adopted(t, {});
  const output = await run(0, 'user', 'add', 'pg', '--for', 'patroni', '--before-auth');
  const response = await postAsPg(join(dir, 'users/pg'), `${cluster.endpoints[0]}/v3/auth/authenticate`, {
    name: 'pg',
  });
  t.regex(output, 'error' in response ? /\(verified at / : /not verified.*only once auth is enabled/);
});

test("the members' name gets no role beside a gateway certificate, and a role from etcdctl is reported", async (t) => {
  const { cluster, dir, run } = await adopted(t, { identity: 'member' });
  const kit = join(dir, 'users/pg');
  await run(0, 'user', 'add', 'pg', '--for', 'patroni');
  t.regex(await run(1, 'user', 'add', 'app', '--role', 'root'), /app can't have a role/);
  await run(0, 'bootstrap', '--yes', '--lock-out', 'app');
  const planFile = join(dir, 'quorate.yaml');
  const plan = await readFile(planFile, 'utf8');
  await writeFile(planFile, withUsers(plan, [{ name: 'app', roles: ['root'], password: false, key: 'existing' }]));
  t.regex(await run(1, 'access', 'apply'), /app can't have a role/);
  await writeFile(planFile, plan);
  t.false(await readsWithoutPassword(kit, cluster.endpoints[0]));

  const etcdctl = etcdctlFor({ endpoints: cluster.endpoints, ...kitIn(join(dir, 'users/root'), 'root') });
  await etcdctl('user', 'add', 'app', '--no-password');
  await etcdctl('user', 'grant-role', 'app', 'root');
  t.true(await readsWithoutPassword(kit, cluster.endpoints[0]));
  t.regex(await run(1, 'doctor'), /permissions of the user app/);
  t.regex(await run(1, 'bootstrap', '--yes'), /permissions of the user app/);
  t.regex(await run(1, 'user', 'remove', 'pg', '--yes'), /still works without a password, as the user app/);
});
