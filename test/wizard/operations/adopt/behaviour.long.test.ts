import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import type { Plan } from '../../../../wizard/plan/plan.ts';
import { quorate, runHere } from '../../../support/quorate.ts';
import { recordPlan } from '../../../support/record.ts';
import { createPlan, readPlan, writeDir, writePlan } from '../../decisions/fixtures.ts';
import { adopted, handMade, test } from './adopted.ts';

test('an etcd with passwords and server TLS only is managed with the password of its adoption', async (t) => {
  const { cluster, home, dir, said, run, handOut } = await adopted(t, { certificates: 'ignored', auth: 'password' });
  t.regex(said, /certificates do not sign in here, so new users get passwords/);
  t.regex(await run(0, 'status'), /: healthy/);
  await run(0, 'access', 'plan');
  await run(0, 'snapshot', 'save', join(home, 'backup.db'));
  t.regex(await run(0, 'user', 'add', 'ann', '--role', 'app'), /added ann \(verified at n0\)/);
  const writes = await handOut('ann', '/app/a');
  t.true(await writes());
  await run(0, 'user', 'kit', 'ann');

  t.deepEqual((await readdir(join(dir, 'users'))).sort(), ['ann', 'root']);
  t.regex(await run(1, 'user', 'add', 'app', '--role', 'app'), /a kit would need their password/);
  t.is(await cluster.etcdctl(['put', '/app/a', '1'], cluster.app), 'OK\n');

  await run(0, 'user', 'add', 'bob', '--role', 'app');
  const leakedWrites = await handOut('bob', '/app/a');
  t.regex(await run(0, 'cert', 'revoke', 'bob', '--reason', 'key-compromise', '--yes'), /only passwords count/);
  t.false(await leakedWrites());
  t.notRegex(await run(0, 'status'), /revoked certificate/);

  await cluster.etcdctl(['user', 'add', 'boss:changed']);
  await cluster.etcdctl(['user', 'grant-role', 'boss', 'root']);
  await runHere(['adopt', '--user', 'boss', '--dir', dir], 0, { QUORATE_PASSWORD: 'changed' });
  t.regex(await readFile(join(dir, 'state.json'), 'utf8'), /"user": "boss"/);
  await run(0, 'user', 'remove', 'ann', '--yes');
  t.false(await writes());
});

test('without a CA key or any client certificate, such an etcd is still managed', async (t) => {
  const { run } = await adopted(t, { certificates: 'ignored', auth: 'password', key: 'missing' });
  t.regex(await run(0, 'status'), /: healthy/);
  t.regex(await run(1, 'user', 'add', 'ann', '--role', 'app'), /needs the key of the cluster's CA/);
  await run(0, 'user', 'grant', 'app', 'root');
  await run(0, 'user', 'remove', 'app', '--yes');
});

test('no command takes the role root from the only user whom DIR can sign in as', async (t) => {
  const { cluster, dir, run } = await adopted(t, { certificates: 'ignored', auth: 'password', key: 'missing' });
  await cluster.etcdctl(['user', 'add', 'boss:secret']);
  await cluster.etcdctl(['user', 'grant-role', 'boss', 'root']);
  await runHere(['adopt', '--user', 'boss', '--dir', dir], 0, { QUORATE_PASSWORD: 'secret' });
  const refusal = /signed in as boss, who would lose the role root/;
  t.regex(await run(1, 'user', 'revoke', 'boss', 'root', '--yes'), refusal);
  t.regex(await run(1, 'user', 'remove', 'boss', '--yes'), refusal);

  const planFile = join(dir, 'quorate.yaml');
  const plan: Plan = parse(await readFile(planFile, 'utf8'));
  const users = [...plan.access.users.filter(({ name }) => name !== 'boss'), { name: 'boss', key: 'existing' }];
  await writeFile(planFile, stringify({ ...plan, access: { ...plan.access, users } }));
  t.regex(await run(1, 'access', 'apply'), refusal);
  t.regex(await cluster.etcdctl(['user', 'get', 'boss']), /Roles: root/);
});

test("a cluster is not adopted into a folder that has another cluster's CA", async (t) => {
  const { cluster, dir, run } = await handMade(t, {});
  await mkdir(dir);
  await writeDir(dir, createPlan());
  await rm(join(dir, 'quorate.yaml'));
  t.regex(await run(1, ...cluster.adoption().args), /--cacert is a different CA than/);
});

test("a repeated adopt refuses a folder that has another cluster's CA", async (t) => {
  const { cluster, dir, run } = await handMade(t, { key: 'missing' });
  await run(2, ...cluster.adoption().args, '--external');
  const plan = readPlan(dir);
  await rm(dir, { recursive: true });
  await mkdir(dir);
  await writeDir(dir, createPlan());
  writePlan(dir, plan);
  await recordPlan(dir);
  t.regex(await run(1, ...cluster.adoption().args), /--cacert is a different CA than/);
});

test('an issuing CA is trusted without its root, and kits keep it', async (t) => {
  const { cluster, home, run, handOut } = await handMade(t, { auth: 'certificate', ca: 'issuing' });
  const connection = ['adopt', '--endpoints', cluster.endpoints.join(), '--ca-key', cluster.clientCa.key];
  t.regex(await run(1, ...connection, '--cacert', cluster.serverCa), /lacks the root .*\nhint: append .*Company Root/);

  const chain = [cluster.serverCa, join(cluster.pki, '../../vault/root/ca.crt')].map((path) => readFile(path));
  await writeFile(join(home, 'chain.crt'), Buffer.concat(await Promise.all(chain)));
  const { stderr } = await runHere([...connection, '--cacert', join(home, 'chain.crt'), '--dir', join(home, 'dir')]);
  t.regex(stderr, /issued a key and a certificate for .*root.*, in /);
  await run(0, 'user', 'add', 'ann', '--role', 'app');
  t.true(await (await handOut('ann', '/app/a'))());
});

test('of separate CAs, the one that members accept from clients is imported', async (t) => {
  const { cluster, said, run, handOut } = await adopted(t, { auth: 'certificate', ca: 'separate' });
  t.regex(said, /with the key of its clients' CA, "Hand-made CA"/);
  const serverKey = join(cluster.pki, '../../vault/servers/ca.key');
  t.regex(await run(1, 'cert', 'ca-import', cluster.serverCa, serverKey), /its certificates are rejected at n0/);
  t.notRegex(await run(0, 'cert', 'ca-import', cluster.clientCa.certificate, cluster.clientCa.key), /warning/);
  await run(0, 'apply', '--yes');
  await run(0, 'user', 'add', 'ann', '--role', 'app');
  t.true(await (await handOut('ann', '/app/a'))());
});

test('a password is used where the certificate of the adoption names no user', async (t) => {
  const { run } = await adopted(t, { auth: 'password', key: 'missing' });
  t.regex(await run(0, 'status'), /: healthy/);
  await run(0, 'user', 'remove', 'app', '--yes');
});

test('a mistyped password does not replace the one that an adopted user has', async (t) => {
  const { cluster, dir } = await adopted(t, { auth: 'certificate', client: 'http' });
  const add = (input: string) =>
    quorate(['user', 'add', 'app', '--for', 'patroni', '--password-stdin', '--dir', dir], input);
  const mistyped = await add('app-password-by-hnad');
  t.is(mistyped.code, 1);
  t.regex(mistyped.stderr, /does not sign in with this password/);
  await cluster.etcdctl(['get', '/app/seed'], cluster.app);
  const correct = await add('app-password-by-hand');
  t.is(correct.code, 0, correct.stderr);
  await cluster.etcdctl(['get', '/app/seed'], cluster.app);
});
