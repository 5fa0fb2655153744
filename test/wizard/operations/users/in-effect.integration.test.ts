import { userInfo } from 'node:os';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { discardData } from '../../../support/filled-clusters.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';
import { fails, jsonOf, runOk } from '../../portal/kits.ts';

const { test } = requires('etcdctl');

test('user list shows the roles that are held, and marks those that differ from the grants', async (t) => {
  const cluster = await appliedCluster(t);
  await runOk(t, cluster, 'up', '--detach');
  const root = etcdctlAs(cluster, 'root');
  await runOk(t, cluster, 'user', 'add', 'bob', '--role', 'writer');
  await runOk(t, cluster, 'user', 'grant', 'app', 'root', '--until', '2099-01-31');
  cluster.writePlan((plan) => plan.replace('2099-01-31', '2020-01-31'));
  await recordPlan(cluster.dir);
  await root('user', 'grant-role', 'bob', 'root');
  await root('user', 'revoke-role', 'bob', 'writer');
  await root('user', 'add', 'other', '--no-password');
  const { stdout } = await cluster.run(['user', 'list']);
  t.regex(stdout, /^app +writer, root \(until 2020-01-31, overdue\) +here/m);
  t.regex(stdout, /^bob +writer \(pending\), root \(direct\) +here/m);
  t.regex(stdout, /^other +- +unknown/m);
  t.like(await jsonOf(t, cluster, 'user', 'show', 'bob'), {
    roles: ['root'],
    owner: 'plan',
  });
  t.regex(
    (await cluster.run(['user', 'show', 'bob'])).stdout,
    /root: administrator of all keys, users and members; .*\(direct\)/,
  );

  await runOk(t, cluster, 'user', 'grant', 'bob', 'writer');
  t.regex(await root('user', 'get', 'app'), /root/, 'a command for one user changes no other');
  await runOk(t, cluster, 'upkeep');
  t.notRegex(await root('user', 'get', 'app'), /root/);
  await runOk(t, cluster, 'user', 'revoke', 'app', 'root');
  await root('user', 'grant-role', 'app', 'root');
  await root('user', 'grant-role', 'other', 'writer');
  await runOk(t, cluster, 'access', 'apply');
  t.like((await jsonOf(t, cluster, 'access', 'history', '--user', 'app')).grants?.at(-1), {
    role: 'root',
    source: 'store',
    endedBy: userInfo().username,
  });
  t.regex((await cluster.run(['user', 'list'])).stdout, /^other +writer \(direct\)/m);
  t.regex(await runOk(t, cluster, 'access', 'history', '--user', 'App'), /the history has no user "App"/);
  await runOk(t, cluster, 'down');
  t.like(await jsonOf(t, cluster, 'user', 'show', 'app'), { grants: [{ role: 'writer', state: 'unverified' }] });
});

test('user show names a role that has other permissions in the store', async (t) => {
  const cluster = await appliedCluster(t);
  await runOk(t, cluster, 'up', '--detach');
  const show = () => cluster.run(['user', 'show', 'app']);
  t.like(await show(), { code: 0, stderr: '' });
  await etcdctlAs(cluster, 'root')('role', 'grant-permission', 'writer', 'read', '/direct');
  const { stdout, stderr } = await show();
  t.regex(stdout, /\/direct/);
  t.regex(stderr, /^warning: the plan has other permissions for writer; to see them: quorate access plan/);
  await runOk(t, cluster, 'access', 'apply', '--yes');
  t.like(await show(), { code: 0, stderr: '' });
});

test('a removed role stays removed after a restore, and a new role has only the given permissions', async (t) => {
  const cluster = await appliedCluster(t);
  await runOk(t, cluster, 'up', '--detach');
  const root = etcdctlAs(cluster, 'root');
  await runOk(t, cluster, 'role', 'add', 'old', '--readwrite', '/secret/');
  await root('user', 'add', 'other', '--no-password');
  await root('user', 'grant-role', 'other', 'old');
  await runOk(t, cluster, 'snapshot', 'save', cluster.at('../saved.db'));
  await root('user', 'revoke-role', 'other', 'old');
  await runOk(t, cluster, 'role', 'remove', 'old');
  await discardData(t, cluster);
  await runOk(t, cluster, 'snapshot', 'restore', cluster.at('../saved.db'));
  await runOk(t, cluster, 'up', '--detach');
  t.regex(await root('role', 'list'), /^quorate-cluster\/\w+\nroot\nwriter\n$/);

  await root('role', 'add', 'old');
  await root('role', 'grant-permission', 'old', 'readwrite', '/secret');
  await root('user', 'grant-role', 'other', 'old');
  t.regex(
    await fails(t, cluster, 'role', 'add', 'old', '--read', '/public/'),
    /1 user has the role old: other; nothing was changed/,
  );
  await root('user', 'revoke-role', 'other', 'old');
  await runOk(t, cluster, 'role', 'add', 'old', '--read', '/public/');
  t.notRegex(await root('role', 'get', 'old'), /secret/);
});
