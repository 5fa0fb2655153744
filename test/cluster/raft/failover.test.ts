import test from 'ava';
import { memberId } from '../../../cluster/numbers.ts';
import { fc } from '../../support/fast-check.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const first = memberId(1n);

const leadersOf = (cluster: SimulatedCluster): number[] =>
  [...cluster.members.values()].flatMap(({ id, up, raft }) => (up && raft.role === 'leader' ? [Number(id)] : []));

for (const size of [3, 5])
  test(`${size} members replace a stopped leader in one term and without a tick, in whatever order they notice`, async (t) => {
    const followers = Array.from({ length: size - 1 }, (_, at) => at + 2);
    const order = fc.shuffledSubarray(followers, { minLength: followers.length });
    const behind = fc.subarray(followers, { maxLength: (size - 1) / 2 });
    await fc.assert(
      fc.property(order, behind, fc.boolean(), (noticing, lagging, isAtOnce) => {
        const cluster = new SimulatedCluster(size);
        cluster.elect(1);
        for (const id of lagging) cluster.cut(1, id);
        cluster.member(1).raft.propose([Buffer.from('last')]);
        cluster.stabilize();
        cluster.member(1).crash();
        for (const id of noticing) {
          cluster.member(id).raft.reportStopped(first);
          if (!isAtOnce) cluster.stabilize();
        }
        cluster.stabilize();
        const [leader = 1, ...others] = leadersOf(cluster);
        t.deepEqual(others, []);
        t.false(leader === 1 || lagging.includes(leader));
        t.is(Number(cluster.member(leader).raft.term), 2);
      }),
    );
  });

test('a member whose connection is refused does not depose a leader that the others hear', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.cut(1, 2);
  cluster.member(2).raft.reportStopped(first);
  cluster.run(50);
  cluster.heal();
  cluster.run(2);
  for (const { raft } of cluster.members.values()) t.deepEqual([raft.leader, Number(raft.term)], [first, 1]);
});

test('the end of a follower changes nothing', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  for (const id of [1, 2]) cluster.member(id).raft.reportStopped(memberId(3n));
  cluster.stabilize();
  t.deepEqual(
    [1, 2].map((id) => cluster.member(id).raft.leader),
    [first, first],
  );
});

test('if only one member notices, the election follows after the timeout', (t) => {
  const cluster = new SimulatedCluster(3, { random: seededRandom(1) });
  cluster.elect(1);
  cluster.member(1).crash();
  cluster.member(2).raft.reportStopped(first);
  cluster.run(5);
  t.deepEqual(leadersOf(cluster), []);
  cluster.run(40);
  t.is(leadersOf(cluster).length, 1);
});
