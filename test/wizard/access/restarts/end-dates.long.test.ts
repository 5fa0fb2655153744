// On a local etcd, the process that ends grants also closes their watches.

import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { endPassedGrants } from '../../../../wizard/access/end-dates.ts';
import { findEndDateProcess } from '../../../../wizard/dir/process-records.ts';
import { asUser, runEtcdctl } from '../../../support/etcdctl.ts';
import { isAlive, rootClient } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { until } from '../../../support/wait.ts';
import { TestClients } from '../../operations/credentials/clients.ts';

const { serial: test } = requires('etcd', 'etcdctl');

test('two close end dates share one restart, of the member that has watches, and no write fails', async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'etcd', count: 3, keyType: 'ecdsa-p256' });
  await runOk('up --detach');
  await runOk('user add kim tom --role writer');
  const clients = new TestClients(t, cluster);
  const watchAs = (name: string) => clients.watch({ name, folder: cluster.at(`users/${name}`) });
  const watches = [await watchAs('kim'), await watchAs('tom')];
  const others = [cluster.pid('m2'), cluster.pid('m3')];
  const end = Date.now() + 30_000;
  await runOk(`user grant kim writer --until ${new Date(end).toISOString()} --yes`);
  await runOk(`user grant tom writer --until ${new Date(end + 15_000).toISOString()} --yes`);

  const log = (): string => readFileSync(cluster.at('run/end-dates.out'), 'utf8');
  await until('the second date', () => log().includes('from user tom'), 120_000);
  const endpoints = cluster.members.map(({ clientPort }) => `https://localhost:${clientPort}`);
  const writer = { ...asUser(cluster, 'app'), endpoints };
  while (!log().includes('restarted') && Date.now() < end + 180_000) {
    t.like(await runEtcdctl(writer, 'put', '/app/k', 'v'), { outcome: 'allowed' });
    await delay(200);
  }
  t.regex(log(), /restarted m1, which closed the watches of kim, tom\n/);
  for (const receives of watches) t.false(await receives());
  t.notRegex(await runOk('status'), /watches/);
  t.is(log().match(/restarted/g)?.length, 1);
  t.deepEqual([cluster.pid('m2'), cluster.pid('m3')], others);
});

test('a full store still ends the role, and its watch once there is space', async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await runOk('apply --yes --set quota-backend-bytes=2000000');
  await runOk('up --detach');
  await runOk('user add kim --role writer --until 2099-01-31');
  const receives = await new TestClients(t, cluster).watch({ name: 'kim', folder: cluster.at('users/kim') });
  const client = rootClient(t, cluster);
  await t.throwsAsync(
    async () => {
      for (;;) await client.put('/full', Buffer.alloc(1_000_000));
    },
    { code: 'no-space' },
  );
  await t.throwsAsync(endPassedGrants(client, new Date('2099-02-02'), AbortSignal.timeout(60_000)), {
    code: 'no-space',
  });
  t.deepEqual(await client.auth.userGet('kim'), []);

  const { header } = await client.delete('/full');
  await client.compact(header.revision, { physical: true });
  await client.defragment(client.endpoints[0] ?? '');
  for (const alarm of await client.alarms()) await client.disarm(alarm);
  await endPassedGrants(client, new Date('2099-02-02'), AbortSignal.timeout(60_000));
  await until(
    'the restart',
    () => readFileSync(cluster.at('run/end-dates.out'), 'utf8').includes('watches of kim'),
    120_000,
  );
  t.false(await receives());
});

test('status fails before the date if the process has died, and its hint starts it', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await runOk('up --detach');
  await runOk('user add kim --role writer --until 1h');
  const { pid = Number.NaN } = (await findEndDateProcess(cluster.dir)) ?? {};
  process.kill(pid, 'SIGKILL');
  await until('the end of the process', () => !isAlive(pid));
  const status = await run('status');
  t.is(status.code, 1);
  t.regex(
    status.stderr,
    /enforces end dates is not running, so the access of kim would not end\n.*quorate up --detach/,
  );
  await runOk('up --detach');
  await runOk('status');
});
