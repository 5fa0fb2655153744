import test from 'ava';
import { testEngine } from '../../support/engines.ts';
import { etcdctlAs, isAllowed, kitFlags } from '../../support/etcdctl.ts';
import { discardData, succeed } from '../../support/filled-clusters.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { recordPlan } from '../../support/record.ts';
import { requires } from '../../support/required-tools.ts';
import { writeState } from '../../support/state.ts';

const engine = testEngine();

const withTools = requires('etcd', 'etcdctl');
const denied = /permission denied/;

withTools.test(`init and bootstrap revoke what the plan has narrowed, and nothing else: ${engine}`, async (t) => {
  const cluster = await appliedCluster(t, { engine });
  const run = (...words: string[]) => succeed(t, cluster.run(words));
  const edit = (from: string, to: string) => cluster.writePlan((plan) => plan.replace(from, to));
  const [root, app] = [etcdctlAs(cluster, 'root'), etcdctlAs(cluster, 'app')];
  await run('up', '-d');
  await root('user', 'add', 'other', '--no-password');
  await root('user', 'grant-role', 'other', 'writer');
  await root('role', 'grant-permission', 'writer', 'readwrite', '/direct');

  edit('access: readwrite', 'access: read');
  t.regex(await run('status'), /warning: .*pending edits of access\.roles\[writer\].*\nhint: quorate apply/s);
  await run('upkeep');
  t.is(await app('put', '/app/a', '1'), 'OK\n');
  t.like(await cluster.run(['up', '-d']), { code: 2 });
  t.is(await app('put', '/app/a', '1'), 'OK\n');
  t.regex(await run('bootstrap', '--verbose'), /revoked write prefix \/app\/ from role writer$/m);
  t.regex(await run('up', '-d'), /pending: .*\n +role writer: - readwrite key \/direct\n/);
  t.regex(await app('put', '/app/a', '2'), denied);
  t.is(await app('get', '/app/a'), '/app/a\n1\n');
  t.is(await app('put', '/direct', '1'), 'OK\n');

  edit('prefix: /app/', 'prefix: /app/public/');
  await run('bootstrap');
  t.regex(await app('get', '/app/a'), denied);

  await run('down');
  edit('roles: [writer]', 'roles: []');
  await run('init', '--yes');
  t.regex(await app('put', '/direct', '2'), denied);
  t.regex(await root('user', 'get', 'other'), /Roles: writer/);
  await run('access', 'apply');
  t.notRegex(await run('status'), /warning: (role|user) /);
});

withTools.test(`after a restore, access is that of the present plan: ${engine}`, async (t) => {
  const cluster = await appliedCluster(t, { engine });
  const run = (...words: string[]) => succeed(t, cluster.run(words));
  const [root, app] = [etcdctlAs(cluster, 'root'), etcdctlAs(cluster, 'app')];
  await run('up', '-d');
  await run('user', 'add', 'dan', '--role', 'root');
  const dan = { flags: kitFlags(cluster, 'dan') };
  await root('user', 'grant-role', 'app', 'root');
  await root('user', 'add', 'other', '--no-password');
  await run('snapshot', 'save', cluster.at('../saved.db'));
  await run('user', 'remove', 'dan', '--yes');
  await run('user', 'add', 'eve', '--role', 'writer');
  cluster.writePlan((plan) => plan.replace('name: app, roles: [writer]', 'name: app, roles: []'));
  await run('access', 'apply');

  await discardData(t, cluster);
  await run('snapshot', 'restore', cluster.at('../saved.db'));
  await run('up', '-d');
  t.is(await root('user', 'list'), 'app\neve\nother\nroot\n');
  t.regex(await app('put', '/app/a', '1'), denied);
  t.false(await isAllowed(dan, 'put', '/app/a', '1'));
  t.is(await etcdctlAs(cluster, 'eve')('put', '/app/a', '1'), 'OK\n');
});

test('without a history, a narrowed role is reported as pending; a damaged history is an error', async (t) => {
  const cluster = await appliedCluster(t);
  await succeed(t, cluster.run(['up', '-d']));
  writeState(cluster.dir, 'accessHistory', undefined);
  cluster.writePlan((plan) => plan.replace('access: readwrite', 'access: read'));
  await recordPlan(cluster.dir);
  t.regex(await succeed(t, cluster.run(['up', '-d'])), /access changes are pending: quorate access apply/);
  writeState(cluster.dir, 'accessHistory', '{');
  const { code, stderr } = await cluster.run(['bootstrap']);
  t.is(code, 1);
  t.regex(stderr, /state\.json is damaged in "accessHistory"\nhint: .*delete "accessHistory"/);
  writeState(cluster.dir, 'accessHistory', undefined);
  await succeed(t, cluster.run(['bootstrap']));
});

test('the self-check does not sign in with a revoked certificate', async (t) => {
  const cluster = await appliedCluster(t);
  const run = (...words: string[]) => succeed(t, cluster.run(words));
  await run('up', '-d');
  await run('cert', 'revoke', 'app', '--yes');
  t.regex(await run('bootstrap', '--verbose'), /verified: requests without a certificate are rejected/);
  await run('user', 'add', 'bob', '--role', 'writer');
  t.regex(await run('bootstrap', '--verbose'), /as are unauthorized requests by bob/);
});
