// table.long.test.ts has all commands and credentials.

import { readFileSync, renameSync, rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { allowDoctorErrors } from '../../../support/final-checks/index.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { main } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { openPane } from '../../../support/tmux.ts';
import { portalHere } from '../../portal/here.ts';
import { runOk } from '../../portal/kits.ts';
import { TestClients } from './clients.ts';
import { checkCell, startTimeErrorMs } from './table.ts';

requires('etcdctl').test('on the included store, a password and its watches end with their kit', async (t) => {
  const here = await portalHere(t);
  const setting = { ...here, t, clients: new TestClients(t, here.cluster) };
  await checkCell(setting, 'included', 'a compromised key', 'kit');
});

requires('etcd', 'etcdctl', 'tmux').test("a terminal offers to close etcd's connections", async (t) => {
  const here = await portalHere(t, {}, { engine: 'etcd' });
  const { cluster } = here;
  const clients = new TestClients(t, cluster);
  const writes = clients.connection(clients.bystander);
  t.true(await writes());
  await delay(startTimeErrorMs);
  const pane = openPane(t, `${process.execPath} ${main} cert revoke app --dir ${cluster.dir}`);
  await pane.shows(/Revoke this certificate\?/);
  pane.type('y');
  pane.press('Enter');
  await pane.shows(/Restart the members/);
  t.true(await writes());
  pane.press('Enter');
  await pane.shows(/closed the connections of app.*ended with 0/s, 120_000);
  t.false(await writes());
});

requires('etcdctl').test('a leaked password is replaced once, also if the cluster is down at first', async (t) => {
  const cluster = await appliedCluster(t);
  const clients = new TestClients(t, cluster);
  const presentPassword = () =>
    clients.newConnections(clients.bystander, {
      username: 'pat',
      password: readFileSync(cluster.at('users/pat/pat.password'), 'utf8').trim(),
    });
  const revoke = () => runOk(t, cluster, 'cert', 'revoke', 'pat', '--reason', 'key-compromise', '--yes');
  await runOk(t, cluster, 'up', '-d');
  await runOk(t, cluster, 'user', 'add', 'pat', '--role', 'writer', '--password');
  const leaked = presentPassword();
  await runOk(t, cluster, 'down');
  const early = await cluster.run(['cert', 'revoke', 'pat', '--reason', 'key-compromise', '--yes']);
  t.is(early.code, 2);
  t.regex(early.stderr, /still works for pat:\n +password.*the store still has the old password of pat/s);
  await runOk(t, cluster, 'up', '-d');
  t.false(await leaked());
  t.regex(await revoke(), /replaced the password of pat/);
  const replacement = presentPassword();
  t.regex(await revoke(), /^nothing to do \(verified at m1\)$/m);
  t.true(await replacement());
});

requires('etcdctl').test('a leaked password is replaced although it is not in DIR any more', async (t) => {
  allowDoctorErrors(t, 'certificate-missing', 'authority-unreadable', 'key-missing');
  const cluster = await appliedCluster(t);
  const clients = new TestClients(t, cluster);
  await runOk(t, cluster, 'up', '-d');
  const losses = {
    moved: () => renameSync(cluster.at('users/moved'), cluster.at('sent')),
    deleted: () => rmSync(cluster.at('users/deleted/deleted.password')),
  };
  for (const [username, lose] of Object.entries(losses)) {
    await runOk(t, cluster, 'user', 'add', username, '--role', 'writer', '--password');
    const password = readFileSync(cluster.at(`users/${username}/${username}.password`), 'utf8').trim();
    const leaked = clients.newConnections(clients.bystander, { username, password });
    t.true(await leaked());
    lose();
    await runOk(t, cluster, 'cert', 'revoke', username, '--reason', 'key-compromise', '--yes');
    t.false(await leaked());
  }
});
