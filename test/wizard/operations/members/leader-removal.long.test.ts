import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

const rounds = 10;

async function leaderOf(t: ExecutionContext, cluster: TestCluster) {
  const client = rootClient(t, cluster);
  const statuses = await Promise.all(client.endpoints.map((endpoint) => client.status(endpoint)));
  const leader = cluster.members[statuses.findIndex(({ header, leader }) => header.memberId === leader)];
  assert(leader);
  return leader;
}

test.serial('removing the leader of the included store fails no write with a limit of 2 s', async (t) => {
  const { cluster, runOk } = await prepared(t, { count: 3 });
  await runOk('up -d');
  const failures: string[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const leader = await leaderOf(t, cluster);
    const writer = rootClient(
      t,
      cluster,
      cluster.members.filter((member) => member !== leader),
    );
    let isRemoved = false;
    const writing = async (): Promise<void> => {
      for (; !isRemoved; await delay(20))
        await writer.put('/written', '1', { timeoutMs: 2_000 }).catch((error: Error) => failures.push(error.message));
    };
    await Promise.all([
      writing(),
      runOk(`member remove ${leader.name} --yes`).finally(() => {
        isRemoved = true;
      }),
    ]);
    await runOk(`member add ${leader.name} 127.0.0.1:${leader.clientPort},${leader.peerPort}`);
  }
  t.deepEqual(failures, []);
});

// etcd drops a write that reaches its leader during the transfer, so a steady writer can't show this.
requires('etcd').serial("etcd's leader hands over before it is removed", async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'etcd', count: 3 });
  await runOk('up -d');
  const leader = await leaderOf(t, cluster);
  await runOk(`member remove ${leader.name} --yes`);
  const others = cluster.members.filter((member) => member !== leader);
  const logs = others.map(({ name }) => readFileSync(cluster.at(`run/${name}.log`), 'utf8'));
  t.regex(logs.join(), /received MsgTimeoutNow/);
});

requires('etcd').serial('member add names the member without which etcd takes no other', async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'etcd', count: 3 });
  await runOk('up -d');
  await runOk('down m2');
  const refused = await cluster.run(['member', 'add', 'm4', `127.0.0.1:${await freePort()},${await freePort()}`]);
  t.is(refused.code, 1);
  t.regex(refused.stderr, /no member can be added without a response from m2.*\nhint: .*member replace m2/);
  await runOk('up -d');
});
