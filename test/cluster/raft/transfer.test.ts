import test from 'ava';
import { memberId, noMember } from '../../../cluster/numbers.ts';
import { bytes } from './bytes.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const [two, three] = [memberId(2n), memberId(3n)];
const findLeader = (cluster: SimulatedCluster, asSeenBy: number) => cluster.member(asSeenBy).raft.status().leader;

test('leadership is transferred to an up-to-date member, although the others hear from the leader', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.member(1).raft.transferLeadership(two);
  cluster.stabilize();
  for (const id of [1, 2, 3]) t.is(findLeader(cluster, id), two);
  t.is(Number(cluster.member(2).raft.status().term), 2);
});

test('a follower forwards a transfer request to the leader', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.member(3).raft.transferLeadership(two);
  cluster.stabilize();
  t.is(findLeader(cluster, 1), two);
});

test('a member that lags behind is brought up to date first', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.isolate(3);
  cluster.member(1).raft.propose(['a', 'b'].map(bytes));
  cluster.stabilize();
  cluster.heal();
  const { raft } = cluster.member(1);
  raft.transferLeadership(three);
  t.is(raft.status().transferee, three);
  t.is(raft.propose([bytes('c')]), 'transferring');
  cluster.run(2);
  t.is(findLeader(cluster, 1), three);
  t.is(cluster.member(3).state.length, 4);
});

test('a transfer to a member that does not respond is cancelled after an election timeout', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.isolate(3);
  const { raft } = cluster.member(1);
  raft.transferLeadership(three);
  cluster.run(9);
  t.is(raft.propose([bytes('a')]), 'transferring');
  cluster.run(1);
  t.is(raft.status().transferee, noMember);
  t.is(raft.status().role, 'leader');
  t.is(raft.propose([bytes('a')]), 'accepted');
});

test('a limited amount of forwarded proposals is held during a transfer, and appended once if it fails', (t) => {
  const cluster = new SimulatedCluster(3, { maxUncommittedBytes: 4 });
  cluster.elect(1);
  cluster.isolate(3);
  const { raft } = cluster.member(1);
  const before = raft.lastIndex;
  raft.transferLeadership(three);
  for (let n = 0; n < 5; n++) cluster.member(2).raft.propose([bytes('1234')]);
  cluster.run(9);
  t.is(raft.lastIndex, before);
  cluster.run(5);
  t.is(raft.commit - before, 2);
});

test('leadership is not transferred to learners, unknown members or the leader itself', (t) => {
  const cluster = new SimulatedCluster(2, { learners: 1 });
  cluster.elect(1);
  for (const id of [1n, 3n, 9n]) {
    cluster.member(1).raft.transferLeadership(memberId(id));
    cluster.stabilize();
    t.is(findLeader(cluster, 1), memberId(1n));
    t.is(cluster.member(1).raft.status().transferee, noMember);
  }
});

test('a late TimeoutNow message of an earlier leader is ignored', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.member(1).raft.transferLeadership(two);
  cluster.settle();
  const late = cluster.packets.find(({ message }) => message.kind === 'timeout-now');
  cluster.stabilize();
  if (late === undefined) return t.fail('no timeout-now');
  cluster.deliver(late);
  cluster.stabilize();
  return t.is(Number(cluster.member(2).raft.status().term), 2);
});

test('only the leader can send TimeoutNow', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  const { raft } = cluster.member(2);
  raft.step({ kind: 'timeout-now', from: three, to: two, term: raft.status().term });
  t.is(raft.status().role, 'follower');
});
