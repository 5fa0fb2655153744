import { cpSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { keysWithPrefix } from '#cluster';
import { testEngine } from '../../support/engines.ts';
import { rootClient, type TestCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';
import { writeState } from '../../support/state.ts';
import { canRenew, inviteAndJoin, isRejected, runOk, snapshotOf, statusOf, untilRenewed, writes } from './kits.ts';
import { runningPortal } from './portal.ts';

const engine = testEngine();

const deleteLine = (cluster: TestCluster, name: string): void =>
  cluster.writePlan((text) => {
    const next = text.replace(new RegExp(`,\\s*\\{\\s*name: ${name},[^}]*\\}`), '');
    if (next === text) throw new Error(`no ${name} in ${text}`);
    return next;
  });

const { serial } = requires('etcdctl', 'curl', ...(engine === 'etcd' ? ['etcd'] : []));

serial(`${engine}: a restore brings no removed user back, and loses no user who joined later`, async (t) => {
  const portal = await runningPortal(t, { engine });
  const { cluster } = portal;
  const dan = await inviteAndJoin(t, portal, 'dan', 'root');
  await runOk(t, cluster, 'user', 'add', 'pat', '--role', 'root', '--password');
  const password = readFileSync(cluster.at('users/pat/pat.password'), 'utf8').trim();
  const restore = await snapshotOf(t, cluster);
  for (const name of ['dan', 'pat']) await runOk(t, cluster, 'user', 'remove', name, '--yes');
  await runOk(t, cluster, 'user', 'add', 'pat', '--role', 'writer');
  const eve = await inviteAndJoin(t, portal, 'eve');
  // No command sees this certificate before the restore.
  const rob = await inviteAndJoin(t, portal, 'rob');

  await restore();
  const { auth } = rootClient(t, cluster);
  t.false((await auth.userList()).includes('dan'));
  t.false((await auth.userGet('pat')).includes('root'), 'the role of the earlier pat');
  await t.throwsAsync(auth.authenticate('pat', password));

  await untilRenewed(eve);
  t.true(await writes(eve));
  t.regex(await runOk(t, cluster, 'user', 'remove', 'rob', '--yes'), /revoked 1 certificate/);
  for (const old of [dan, rob]) {
    t.true(await writes(await inviteAndJoin(t, portal, old.name, 'root')));
    t.false(await canRenew(old));
    t.true(await isRejected(old));
  }
});

serial(`${engine}: a user whose line is deleted is revoked, by apply and by prune`, async (t) => {
  const portal = await runningPortal(t, { engine });
  const { cluster } = portal;
  const [rob, sue, tom] = [
    await inviteAndJoin(t, portal, 'rob'),
    await inviteAndJoin(t, portal, 'sue'),
    await inviteAndJoin(t, portal, 'tom', 'root'),
  ];
  deleteLine(cluster, 'rob');
  t.regex(await runOk(t, cluster, 'apply', '--yes'), /: rob; revoked 1 certificate\n/);
  t.false(await canRenew(rob));
  deleteLine(cluster, 'sue');
  t.regex(await runOk(t, cluster, 'access', 'apply', '--prune'), /sue; revoked 1 certificate\n/);
  // Until the edit is applied, the name is taken.
  deleteLine(cluster, 'tom');
  t.is((await cluster.run(['invite', 'tom', '--role', 'writer'])).code, 1);
  t.false(await isRejected(tom));
  await runOk(t, cluster, 'user', 'remove', 'tom', '--yes');
  for (const { name } of [tom, rob, sue]) t.true(await writes(await inviteAndJoin(t, portal, name)));
  t.deepEqual(await rootClient(t, cluster).auth.userGet('tom'), ['writer']);
  t.deepEqual(await Promise.all([rob, sue, tom].map(isRejected)), [true, true, true]);
  t.deepEqual(await Promise.all([rob, sue, tom].map(canRenew)), [false, false, false]);

  // A portal on another machine has its journal there.
  await portal.stop();
  renameSync(cluster.at('portal-state'), cluster.at('../elsewhere'));
  for (const line of ['cert revoke sue', 'user remove rob']) {
    const { code, stderr } = await cluster.run([...line.split(' '), '--yes']);
    t.is(code, 2, line);
    t.regex(stderr, /the portal did not answer/);
  }
  await runOk(t, cluster, 'user', 'remove', 'app', '--yes');
  renameSync(cluster.at('../elsewhere'), cluster.at('portal-state'));
  await portal.restart();
});

requires('curl').serial(
  'the portal refuses a removed user after the store and DIR were both rolled back',
  async (t) => {
    const portal = await runningPortal(t);
    const { cluster, home } = portal;
    const dan = await inviteAndJoin(t, portal, 'dan', 'root');
    t.is(await statusOf(dan, `${portal.url}/people`), '200');
    const client = rootClient(t, cluster);
    const records = keysWithPrefix('/quorate/portal/');
    const { kvs } = await client.range(records);
    const rolledBack = ['quorate.yaml', 'applied.yaml', 'pki', 'members', 'state.json'];
    for (const path of rolledBack) cpSync(cluster.at(path), join(home, 'copy', path), { recursive: true });
    await runOk(t, cluster, 'user', 'remove', 'dan', '--yes');

    for (const path of rolledBack) cpSync(join(home, 'copy', path), cluster.at(path), { recursive: true });
    for (const { key } of (await client.range(records)).kvs) await client.delete(Buffer.from(key).toString());
    for (const { key, value } of kvs) await client.put(Buffer.from(key).toString(), value);
    await client.auth.userAdd('dan', undefined);
    await client.auth.userGrantRole('dan', 'root');
    await portal.restart();
    t.false(await canRenew(dan));
    t.is(await statusOf(dan, `${portal.url}/people`), '403');
    t.is(await statusOf(dan, `${portal.url}/records`, 'POST'), '403');

    writeState(cluster.dir, 'users', '{');
    const damaged = await cluster.run(['apply', '--yes']);
    t.is(damaged.code, 1);
    t.regex(damaged.stderr, /state\.json is damaged in "users"\nhint: .*delete "users"/);
    writeState(cluster.dir, 'users', undefined);
    await runOk(t, cluster, 'apply', '--yes');
  },
);
