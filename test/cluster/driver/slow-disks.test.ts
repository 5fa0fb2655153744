import test from 'ava';
import { leaseId } from '../../../cluster/numbers.ts';
import { put } from '../store/operations.ts';
import { type Replicas, startReplicas, type TimedReplica } from './replicas.ts';
import { codeOf } from './rig.ts';

// All times are simulated.

const renewed = leaseId(1n);
const abandoned = leaseId(2n);

const write = ({ replica }: TimedReplica) => codeOf(replica.consensus.propose(put('k', 'v'), undefined));
const leasesOf = ({ replica }: TimedReplica) => Array.from(replica.state.leases.list(), ({ id }) => id);
const termOf = ({ all }: Replicas): number => Math.max(...all.map(({ replica }) => replica.leadership.term));

/** Grants two leases of 3 s, and renews one of them a second after each response. */
async function holdLease({ pass }: Replicas, { replica, clock }: TimedReplica): Promise<void> {
  for (const id of [renewed, abandoned])
    void replica.consensus.propose({ kind: 'lease-grant', id, seconds: 3 }, undefined);
  await pass(50);
  const renew = (): void =>
    void codeOf(replica.leaseKeeper.renew(renewed, undefined)).then(() => clock.after(1000, renew));
  renew();
  await pass(500);
}

for (const [size, via] of [
  [3, 'follower'],
  [3, 'leader'],
  [5, 'follower'],
] as const)
  test(`a leader of ${size} whose disk hangs is replaced, and a lease renewed through the ${via} survives`, async (t) => {
    const cluster = await startReplicas(t, size);
    const { leader, clock, pass } = cluster;
    const follower = cluster.followers[0] as TimedReplica;
    await holdLease(cluster, via === 'leader' ? leader : follower);
    leader.disk.hungUntil = clock.now() + 10_000;
    void write(leader);
    await pass(1500);
    t.is(leader.replica.leadership.role, 'follower');
    t.regex(leader.warnings.join(), /disk has stalled/);
    const outcome = write(follower);
    await pass(11_000);
    t.is(await outcome, 'resolved');
    for (const member of cluster.all) t.deepEqual(leasesOf(member), [renewed]);
    t.is(termOf(cluster), 2);
  });

for (const size of [1, 2])
  test(`a leader of ${size} whose disk hangs keeps leading, because no majority works without it`, async (t) => {
    const cluster = await startReplicas(t, size);
    const { leader, clock, pass } = cluster;
    await holdLease(cluster, leader);
    leader.disk.hungUntil = clock.now() + 6000;
    const outcome = write(leader);
    await pass(8000);
    t.is(await outcome, 'resolved');
    t.deepEqual(leasesOf(leader), [renewed]);
    t.is(termOf(cluster), 1);
  });

for (const [leaderMs, followerMs] of [
  [1500, 1500],
  [3000, 2000],
  [400, 1],
] as const)
  test(`syncs of ${leaderMs} ms on the leader and ${followerMs} ms on the followers cause no election`, async (t) => {
    const cluster = await startReplicas(t, 3);
    for (const member of cluster.all) {
      member.disk.syncMs = member === cluster.leader ? leaderMs : followerMs;
      cluster.clock.every(330, () => void write(member));
    }
    await cluster.pass(15_000);
    t.is(termOf(cluster), 1);
  });

test('shared storage that hangs, for the leader first, causes no election and loses no renewed lease', async (t) => {
  const cluster = await startReplicas(t, 3);
  const { leader, clock, pass } = cluster;
  await holdLease(cluster, cluster.followers[0] as TimedReplica);
  leader.disk.hungUntil = clock.now() + 8000;
  void write(leader);
  await pass(50);
  for (const { disk } of cluster.followers) disk.hungUntil = leader.disk.hungUntil;
  await pass(12_000);
  t.deepEqual(leasesOf(leader), [renewed]);
  t.is(termOf(cluster), 1);
});

test('a single member that was blocked for longer than the TTL loses no renewed lease', async (t) => {
  const cluster = await startReplicas(t, 1);
  await holdLease(cluster, cluster.leader);
  cluster.leader.clock.pause(25_000);
  await cluster.pass(29_000);
  t.deepEqual(leasesOf(cluster.leader), [renewed]);
});

for (const syncMs of [2, 10, 30])
  test(`under uneven load, every member applies a write within four syncs of ${syncMs} ms`, async (t) => {
    const { all, followers, clock, pass } = await startReplicas(t, 3);
    for (const { disk } of all) disk.syncMs = syncMs;
    for (const member of followers) clock.every(syncMs / 2, () => void write(member));
    for (let round = 0; round < 5; round += 1) {
      const outcomes = Promise.all(all.map(write));
      await pass(4 * syncMs + 5);
      t.deepEqual(await Promise.race([outcomes, 'waiting']), ['resolved', 'resolved', 'resolved']);
    }
  });
