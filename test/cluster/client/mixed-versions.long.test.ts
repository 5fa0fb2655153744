import { connect } from '../../../cluster/client/client.ts';
import { binaryOf, withVersions } from '../../support/etcd-releases.ts';
import { requires } from '../../support/required-tools.ts';
import { until } from '../../support/wait.ts';
import { etcdCluster } from '../../wizard/operations/restore/etcd-data.ts';

const withTools = withVersions(['3.4'], requires('etcd-3.5', 'etcdctl'));

withTools.test('asking for the auth status during an upgrade from 3.4 to 3.5 stops no member', async (t) => {
  const cluster = await etcdCluster(t, 3);
  const stopOld = await cluster.start(binaryOf('3.4'));
  await stopOld();
  const stopMixed = await cluster.start('etcd-3.5', binaryOf('3.4'));
  const clients = cluster.endpoints.map((endpoint) => connect({ endpoints: [endpoint] }));
  t.teardown(() => Promise.all(clients.map((client) => client.close())));

  for (const client of clients) t.false((await client.auth.status()).enabled);
  for (const at of clients.keys()) t.is(await cluster.etcdctl(at)('put', 'a', '1'), 'OK\n');
  await cluster.etcdctl(1)('user', 'add', 'root:secret');
  await cluster.etcdctl(1)('auth', 'enable');
  for (const [at, client] of clients.entries()) {
    t.is(await cluster.etcdctl(at)('--user=root:secret', 'put', 'a', '2'), 'OK\n');
    client.useToken(await client.auth.authenticate('root', 'secret'));
    t.true((await client.auth.status()).enabled);
  }
  await cluster.etcdctl(1)('--user=root:secret', 'auth', 'disable');

  await stopMixed();
  await cluster.start('etcd-3.5');
  const upgraded = connect({ endpoints: cluster.endpoints });
  t.teardown(() => upgraded.close());
  await until('the status has a revision', async () => (await upgraded.auth.status()).revision !== undefined);
  t.like(await upgraded.auth.status(), { enabled: false });
});
