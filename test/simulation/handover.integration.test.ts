import test, { type ExecutionContext } from 'ava';
import { seededRandom } from '../support/seeded-random.ts';
import { sized, testSeed } from '../support/size.ts';
import type { SimulatedHost } from './host.ts';
import { LoadedCluster, replicaOf } from './loaded-cluster.ts';

// Writes during a change of the leader. All times are simulated; the election timeout is 200 ms.

async function checkAppliedOnce(t: ExecutionContext, cluster: LoadedCluster): Promise<void> {
  await cluster.pass(1000);
  t.is(cluster.pending, 0);
  t.deepEqual(cluster.failures, []);
  for (const host of cluster.hosts) if (host.isUp) t.is(cluster.putsAppliedAt(host), cluster.acknowledged);
}

for (let seed = testSeed; seed < testSeed + sized(6, 120); seed++)
  test.serial(`transfers and orderly stops fail no write, and apply each once (seed ${seed})`, async (t) => {
    const random = seededRandom(seed);
    const anyOf = <One>(all: readonly One[]): One => all[Math.floor(random() * all.length)] as One;
    const limits = { windowBytes: anyOf([20_000, 8 << 20]) };
    const cluster = await LoadedCluster.start(t, { maxSyncMs: anyOf([1, 4]), limits });
    cluster.network.hazards = { ...cluster.network.hazards, maxDelayMs: anyOf([1, 3, 10]) };
    let { leader } = cluster;
    for (let round = 0; round < 6; round++) {
      const followers = cluster.hosts.filter((host) => host !== leader);
      const stops = random() < 0.5;
      for (let ms = 0; ms < 80; ms++) {
        const host = anyOf(stops ? followers : cluster.hosts);
        const valueBytes = anyOf([1, 100, 5000]);
        cluster.schedule.at(host.options.owner, ms, () => void cluster.put(host, valueBytes));
      }
      await cluster.pass(20);
      const successor: SimulatedHost = anyOf(followers);
      await cluster.handOver(leader, successor);
      if (stops) leader.stop();
      await cluster.pass(100);
      leader.start();
      await checkAppliedOnce(t, cluster);
      leader = successor;
    }
    t.is(cluster.acknowledged, 480);
  });

for (const dying of ['follower', 'leader'] as const)
  for (const afterMs of [0, 2, 4, 6])
    test.serial(`no write fails when the ${dying} of a transfer dies after ${afterMs} ms`, async (t) => {
      const cluster = await LoadedCluster.start(t);
      cluster.keepWriting(cluster.otherFollower, 2);
      await cluster.pass(20);
      replicaOf(cluster.leader).transferLeadership(cluster.follower.options.self.id);
      await cluster.pass(afterMs);
      cluster[dying].crash('kill');
      await cluster.pass(100);
      cluster.stopWriting();
      await checkAppliedOnce(t, cluster);
    });

test.serial('writes end at their deadline when the successor dies and the leader stops', async (t) => {
  const cluster = await LoadedCluster.start(t);
  replicaOf(cluster.leader).transferLeadership(cluster.follower.options.self.id);
  cluster.follower.crash('kill');
  void cluster.put(cluster.otherFollower);
  await cluster.pass(100);
  cluster.leader.stop();
  await cluster.pass(5400);
  t.deepEqual(cluster.failures, ['timeout']);
});

test.serial(
  'a repeated write is applied once, although its first copy reaches the old leader in a later term',
  async (t) => {
    const cluster = await LoadedCluster.start(t);
    const { leader, follower, network } = cluster;
    const delayed: (() => void)[] = [];
    network.intercept = ({ kind }, deliver) => {
      if (kind !== 'propose' || delayed.length > 0) return false;
      delayed.push(deliver);
      return true;
    };
    void cluster.put(cluster.otherFollower);
    await cluster.handOver(leader, follower);
    t.true(await cluster.reaches(() => cluster.acknowledged === 1));
    await cluster.handOver(follower, leader);
    t.is(delayed.length, 1);
    for (const deliver of delayed) deliver();
    await checkAppliedOnce(t, cluster);
  },
);

test.serial('a write that a snapshot may contain is not repeated', async (t) => {
  const cluster = await LoadedCluster.start(t, { snapshotEntries: 5, catchUpEntries: 5 });
  const { leader, follower, network } = cluster;
  network.cut(leader.options.self.id, follower.options.self.id);
  void cluster.put(follower);
  await cluster.pass(10);
  await cluster.burst(leader, 50, 1);
  await cluster.pass(200);
  network.heal();
  t.true(await cluster.catchesUp());
  await cluster.handOver(leader, cluster.otherFollower);
  await cluster.pass(100);
  t.is(network.snapshotsSent, 1);
  t.is(cluster.putsAppliedAt(follower), 51);
  t.deepEqual(cluster.failures, ['timeout-leader-failure']);
});
