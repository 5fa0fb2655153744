import test, { type ExecutionContext } from 'ava';
import { everything } from '#cluster';
import { appliedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';

const megabyte = Buffer.alloc(1024 * 1024, 'x');

/** Leaves 120 MB of unused space in each member. */
async function fillAndEmpty(t: ExecutionContext, cluster: TestCluster): Promise<void> {
  const client = rootClient(t, cluster);
  for (let number = 0; number < 120; number += 1)
    await client.put(`/filled/${number}`, megabyte, { timeoutMs: 30_000 });
  const { header } = await client.delete(everything);
  await client.compact(header.revision, { physical: true, timeoutMs: 60_000 });
  // etcd counts pages as unused after a few more writes.
  await eventually('the space is unused', async () => {
    await client.put('kept', '');
    const states = await Promise.all(client.endpoints.map((endpoint) => client.status(endpoint)));
    return states.every(({ dbSizeInUse }) => dbSizeInUse < 10 * megabyte.length) || undefined;
  });
}

const frees = (engine: 'included' | 'etcd', count: number) => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine, count });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  await fillAndEmpty(t, cluster);
  const client = rootClient(t, cluster);
  const states = () => Promise.all(client.endpoints.map((endpoint) => client.status(endpoint)));
  const before = await states();
  const leader = before.findIndex(({ leader, header }) => leader === header.memberId);
  t.true(before.every(({ dbSize }) => dbSize > 100 * megabyte.length));

  if (count > 1) await refusesWithout(t, cluster, (leader + 1) % count);
  const { code, stdout, stderr } = await cluster.run(['upkeep']);
  t.is(code, 0, stderr);
  const order = [...stdout.matchAll(/^defragmented (m\d): 1\d\d MB freed$/gm)].map(([, name]) => name);
  t.is(order.length, count, stdout);
  t.is(order.at(-1), `m${leader + 1}`);
  t.true((await states()).every(({ dbSize }) => dbSize < 10 * megabyte.length));
  t.is((await cluster.run(['upkeep'])).stdout, 'nothing is due\n');
};

/** A member that is defragmented does not serve: with another one down, the cluster could lose its majority. */
async function refusesWithout(t: ExecutionContext, cluster: TestCluster, position: number): Promise<void> {
  await cluster.kill(`m${position + 1}`);
  const { code, stdout, stderr } = await cluster.run(['upkeep']);
  t.is(code, 1);
  t.notRegex(stdout, /defragmented/);
  const unhealthy = /^error: defragmentation: .* all have to be healthy; these are not: (.*)$/m.exec(stderr)?.[1];
  t.is(unhealthy, rootClient(t, cluster).endpoints[position], stderr);
  t.is((await cluster.run(['up', '-d'])).code, 0);
}

test('members of the included store are defragmented while all are healthy, the leader last', frees('included', 3));
requires('etcd').test('an etcd is defragmented', frees('etcd', 1));
