// table.long.test.ts has all commands and credentials.

import { appliedCluster } from '../../../support/local-cluster.js';
import { requires } from '../../../support/required-tools.js';
import { runOk } from '../../portal/kits.js';
import { TestClients } from './clients.js';

requires('etcd', 'etcdctl').test('on etcd, a revocation succeeds only once its open watch has ended', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  const run = (line: string) => cluster.run(line.split(' '));
  const clients = new TestClients(t, cluster);
  await runOk(t, cluster, 'up', '--detach');
  await runOk(t, cluster, 'user', 'add', 'ann', 'bob', 'eve', '--role', 'writer');
  const pid = cluster.pid('m1');
  await runOk(t, cluster, 'user', 'revoke', 'eve', 'writer');
  t.is(cluster.pid('m1'), pid, 'without any watch, nothing restarts');

  const receives = await clients.watch({ name: 'ann', folder: cluster.at('users/ann') });
  const unconfirmed = await run('user revoke ann writer');
  t.is(unconfirmed.code, 2);
  t.regex(unconfirmed.stderr, /ann.* etcd keeps serving watches .*not confirmed\nhint: .*quorate restart/);
  await runOk(t, cluster, 'user', 'revoke', 'bob', 'writer', '--no-restart');
  t.true(await receives());
  t.like(await run('plan'), { code: 2 });
  t.like(await run('plan --no-restart'), { code: 0 });
  t.like(await run('apply'), { code: 2 });
  t.regex(
    (await run('apply --yes --no-restart --set max-txn-ops=200')).stderr,
    /--no-restart is for changes of access/,
  );
  t.is(cluster.pid('m1'), pid);

  t.regex(await runOk(t, cluster, 'apply', '--yes'), /restarted the members, which closed the connections of ann/);
  t.false(await receives());
  const restarted = cluster.pid('m1');
  await runOk(t, cluster, 'apply', '--yes');
  t.is(cluster.pid('m1'), restarted);
});
