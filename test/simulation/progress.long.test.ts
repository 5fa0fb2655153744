import test from 'ava';
import { leaseId } from '../../cluster/numbers.ts';
import { codeOf } from '../cluster/driver/rig.ts';
import { put } from '../cluster/store/operations.ts';
import { LoadedCluster, replicaOf } from './loaded-cluster.ts';

// Members make progress when bandwidth and CPU are limited. All times are simulated; the election timeout is 200 ms.

const megabyte = 1_000_000;

test.serial('the backlog of a returning follower is read and sent once', async (t) => {
  const cluster = await LoadedCluster.start(t);
  const { leader, follower, network } = cluster;
  follower.crash('kill');
  for (let round = 0; round < 10; round++) await cluster.burst(leader, 16, megabyte / 4);
  const before = { read: leader.disk.bytesRead, sent: network.bytesSent };
  cluster.keepWriting(leader, 20);
  follower.start();
  t.true(await cluster.catchesUp());
  const read = leader.disk.bytesRead - before.read;
  const sent = network.bytesSent - before.sent;
  t.true(Math.max(read, sent) < 44 * megabyte, `read ${read} and sent ${sent} bytes for 40 MB`);
  t.like(cluster, { elections: 0, network: { messagesDropped: 0 } });
  t.deepEqual(cluster.failures, []);
});

test.serial('a burst of large puts through a follower is served', async (t) => {
  const cluster = await LoadedCluster.start(t);
  await cluster.burst(cluster.follower, 40, megabyte);
  t.deepEqual(cluster.failures, []);
});

test.serial('a burst beyond the limit for uncommitted writes waits at the leader', async (t) => {
  const cluster = await LoadedCluster.start(t);
  await cluster.burst(cluster.leader, 75, megabyte);
  t.deepEqual(cluster.failures, []);
});

test.serial('requests wait at a follower that is thousands of entries behind', async (t) => {
  const cluster = await LoadedCluster.start(t);
  const { consensus, state } = replicaOf(cluster.follower);
  cluster.network.cut(cluster.leader.options.self.id, cluster.follower.options.self.id);
  await cluster.burst(cluster.leader, 7000, 1);
  await cluster.pass(100);
  cluster.network.heal();
  t.true(await cluster.reaches(() => consensus.status().commitIndex - state.appliedIndex > 5000));
  const seen = consensus.linearize().then(() => cluster.putsAppliedAt(cluster.follower));
  const outcome = codeOf(seen);
  await cluster.burst(cluster.follower, 1, 1);
  t.is(await outcome, 'resolved');
  t.true((await seen) >= 7000);
  t.deepEqual(cluster.failures, []);
});

test.serial('a put that is lost with its connection delays no other', async (t) => {
  const cluster = await LoadedCluster.start(t, { limits: { windowBytes: megabyte } });
  const { leader, follower, network } = cluster;
  void cluster.put(follower, 1.4 * megabyte);
  await cluster.pass(5);
  network.cut(follower.options.self.id, leader.options.self.id);
  await cluster.pass(30);
  // This one waits for the connection.
  void cluster.put(follower);
  await cluster.pass(30);
  network.heal();
  void cluster.put(follower);
  await cluster.pass(50);
  t.like(cluster, { acknowledged: 2, pending: 1 });
  t.true(await cluster.reaches(() => cluster.pending === 0));
  t.deepEqual(cluster.failures, ['timeout-connection-lost']);
});

test.serial(
  'snapshots that arrive damaged are sent less and less often, and do not stop their healthy sender',
  async (t) => {
    let attempts = 0;
    const note = (line: string): void => {
      if (line.startsWith('sending a snapshot')) attempts += 1;
    };
    const cluster = await LoadedCluster.start(t, { snapshotEntries: 5, catchUpEntries: 5, note });
    const { leader, follower, network } = cluster;
    follower.crash('kill');
    await cluster.burst(leader, 50, 1);
    await cluster.pass(200);
    network.alterSnapshot = (bytes) => bytes.fill(0, 8192);
    follower.start();
    await cluster.pass(8000);
    t.is(attempts, 6);
    network.alterSnapshot = () => {};
    follower.stop();
    await cluster.pass(20);
    follower.start();
    await cluster.pass(200);
    t.is(cluster.putsAppliedAt(follower), 50, 'a restart ends the pause');
    t.is(cluster.elections, 0);
  },
);

test.serial('many quick entries cause no election', async (t) => {
  const cluster = await LoadedCluster.start(t);
  cluster.leader.applyMs = 5;
  await cluster.burst(cluster.leader, 200, 1);
  await cluster.pass(1500);
  t.is(cluster.elections, 0);
  t.deepEqual(cluster.failures, []);
});

test.serial('a follower needs one snapshot, although writes continue while it installs it', async (t) => {
  const cluster = await LoadedCluster.start(t, { snapshotEntries: 5, catchUpEntries: 5 });
  const { leader, follower, network } = cluster;
  follower.crash('kill');
  await cluster.burst(leader, 50, 10_000);
  await cluster.pass(200);
  network.bytesPerMs = 1000;
  follower.installMs = 300;
  cluster.keepWriting(leader, 20);
  follower.start();
  t.true(await cluster.catchesUp(), `after ${network.snapshotsSent} snapshots`);
  t.like(cluster, { elections: 0, network: { snapshotsSent: 1 } });
  t.deepEqual(cluster.failures, []);
});

test.serial('puts that a follower cannot forward in time are refused, and are not applied', async (t) => {
  const cluster = await LoadedCluster.start(t, { limits: { windowBytes: 4000 } });
  const { keys } = replicaOf(cluster.leader).state;
  const before = keys.revision;
  cluster.network.bytesPerMs = 20;
  cluster.keepWriting(cluster.follower, 10, 1000);
  await cluster.pass(7000);
  cluster.stopWriting();
  await cluster.pass(4000);
  t.deepEqual([...new Set(cluster.failures)], ['too-many-requests']);
  t.is(keys.revision - before, cluster.acknowledged);
});

for (const [slow, writing] of [
  ['leader', 'leader'],
  ['leader', 'follower'],
  ['follower', 'leader'],
] as const)
  test.serial(`a slow ${slow} keeps applying all that it has accepted, under writes at the ${writing}`, async (t) => {
    const cluster = await LoadedCluster.start(t, { limits: { windowBytes: 2000 } });
    const { consensus } = replicaOf(cluster[slow]);
    cluster[slow].applyMs = 10;
    cluster.keepWriting(cluster[writing], 7, 100);
    for (let round = 0; round < 3; round++) {
      await cluster.pass(300);
      t.true(await cluster.reaches(() => consensus.status().appliedIndex === consensus.status().commitIndex));
    }
    t.is(cluster.elections, 0);
  });

test.serial('a lease does not expire while its renewal would wait for a backlog of entries', async (t) => {
  const cluster = await LoadedCluster.start(t);
  const { consensus, state } = replicaOf(cluster.leader);
  const id = leaseId(1n);
  void codeOf(consensus.propose({ kind: 'lease-grant', id, seconds: 2 }, undefined));
  await cluster.pass(10);
  cluster.leader.applyMs = 10;
  await cluster.burst(cluster.leader, 400, 1);
  await cluster.pass(500);
  t.true(state.leases.has(id));
  await cluster.pass(2500);
  t.false(state.leases.has(id));
});

test.serial('requests are not refused because thousands of entries wait for their turn', async (t) => {
  const cluster = await LoadedCluster.start(t);
  const { consensus, state } = replicaOf(cluster.leader);
  cluster.leader.applyMs = 0.25;
  for (let n = 0; n < 5500; n++) void codeOf(consensus.propose(put('k', 'v'), undefined));
  t.true(await cluster.reaches(() => state.appliedIndex > 100));
  await cluster.burst(cluster.leader, 1, 1);
  t.deepEqual(cluster.failures, []);
});

for (const [kilobytes, snapshotsSent] of [
  [50, 0],
  [150, 1],
] as const)
  test.serial(
    `with a log of 100 KB, a follower that missed ${kilobytes} KB needs ${snapshotsSent} snapshots`,
    async (t) => {
      const cluster = await LoadedCluster.start(t, { limits: { maxLogBytes: 100_000 } });
      cluster.follower.crash('kill');
      await cluster.burst(cluster.leader, kilobytes / 10, 10_000);
      await cluster.pass(200);
      cluster.follower.start();
      t.true(await cluster.catchesUp());
      t.like(cluster.network, { snapshotsSent });
    },
  );

for (const [kilobytes, snapshotsSent] of [
  [150, 0],
  [1500, 1],
] as const)
  test.serial(`a connected follower that is ${kilobytes} KB behind needs ${snapshotsSent} snapshots`, async (t) => {
    const cluster = await LoadedCluster.start(t, { limits: { windowBytes: 10_000, maxLogBytes: 100_000 } });
    cluster.follower.pause(1500);
    // These puts fail for lack of their lease, so the log grows, and the data file does not.
    const action = put('k', Buffer.alloc(10_000), { lease: leaseId(1n) });
    for (let n = 0; n < kilobytes / 10; n++)
      void codeOf(replicaOf(cluster.leader).consensus.propose(action, undefined));
    await cluster.burst(cluster.leader, 1, 1);
    t.true(await cluster.catchesUp());
    t.like(cluster.network, { snapshotsSent });
  });
