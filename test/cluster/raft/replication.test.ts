import test from 'ava';
import { index, memberId, term } from '../../../cluster/numbers.ts';
import type { Message } from '../../../cluster/raft/types.ts';
import { bytes } from './bytes.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { SimulatedMember } from './simulated-member.ts';

const [one, two, three] = [memberId(1n), memberId(2n), memberId(3n)];
const terms = ({ log }: SimulatedMember) => log.all().map((entry) => Number(entry.term));
const noHints = { hintIndex: index(0), hintTerm: term(0) };
type Append = Extract<Message, { kind: 'append' }>;
const isAppend = (message: Message): message is Append => message.kind === 'append';
const appendsTo = (cluster: SimulatedCluster, to: bigint) =>
  cluster.packets.map(({ message }) => message).filter((message) => isAppend(message) && message.to === to) as Append[];
const acknowledge = (from: typeof two, at: number, last: number): Message => ({
  ...noHints,
  kind: 'append-reply',
  from,
  to: one,
  term: term(at),
  rejected: false,
  index: index(last),
});

/** Raft figure 7: the leader's log, and the ways in which a follower's may differ. */
const figure7 = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
const followers = {
  'lacks an entry': [1, 1, 1, 4, 4, 5, 5, 6, 6],
  'lacks most': [1, 1, 1, 4],
  'has one more of the same term': [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
  'has two more of a later term': [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
  'has others instead': [1, 1, 1, 4, 4, 4, 4],
  'has many of dead terms instead': [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  'has nothing': [],
};

for (const [difference, log] of Object.entries(followers)) {
  test(`a follower that ${difference} gets the leader's log`, (t) => {
    const cluster = new SimulatedCluster(3, { logs: [[...figure7, 7], figure7, log] });
    cluster.elect(1);
    cluster.run(3);
    const wanted = [...figure7, 7, 8];
    for (const member of cluster.members.values()) {
      t.deepEqual(terms(member), wanted);
      t.is(member.state.length, wanted.length);
    }
  });
}

test('probing skips whole terms instead of single entries', (t) => {
  const long = (at: number) => Array.from({ length: 100 }, () => at);
  const cluster = new SimulatedCluster(3, {
    logs: [
      [1, ...long(4)],
      [1, ...long(4)],
      [1, ...long(2), ...long(3)],
    ],
  });
  cluster.isolate(3);
  cluster.elect(1);
  cluster.heal();
  cluster.tick([1]);
  let probes = 0;
  while (cluster.settle() ?? cluster.packets.length > 0) {
    probes += appendsTo(cluster, three).length;
    for (const packet of cluster.packets.splice(0)) cluster.deliver(packet);
  }
  t.is(cluster.member(3).log.lastIndex(), cluster.member(1).log.lastIndex());
  t.true(probes <= 5, `${probes} appends`);
});

test('an entry of an earlier term is only committed with one of the current term (Raft figure 8)', (t) => {
  const cluster = new SimulatedCluster(5, { logs: [[1, 2], [1, 2], [1], [1], [1, 3]] });
  cluster.isolate(5);
  cluster.member(1).raft.campaign();
  const { raft } = cluster.member(1);
  while (raft.status().role !== 'leader') {
    cluster.settle();
    for (const packet of cluster.packets.splice(0)) cluster.deliver(packet);
  }
  const at = raft.status().term;
  cluster.member(1).settle();
  raft.step(acknowledge(two, at, 2));
  raft.step(acknowledge(three, at, 2));
  t.is(Number(raft.status().commit), 0, 'a majority has entry 2, but of term 2');
  raft.step(acknowledge(two, at, 3));
  t.is(Number(raft.status().commit), 0);
  raft.step(acknowledge(three, at, 3));
  t.is(Number(raft.status().commit), 3);
});

test('proposals of one turn share an append, and the number of unacknowledged appends is limited', (t) => {
  const cluster = new SimulatedCluster(3, { maxInFlight: 2 });
  cluster.elect(1);
  const leader = cluster.member(1);
  for (const value of ['a', 'b', 'c']) t.is(leader.raft.propose([bytes(value), bytes(value)]), 'accepted');
  leader.settle();
  t.deepEqual(
    appendsTo(cluster, two).map(({ entries }) => entries.length),
    [6],
  );
  for (const value of ['d', 'e', 'f']) {
    leader.raft.propose([bytes(value)]);
    leader.settle();
  }
  t.deepEqual(
    appendsTo(cluster, two).map(({ entries }) => entries.length),
    [6, 1],
  );
  t.is(leader.raft.status().progress.get(two)?.inFlight, 2);
  cluster.packets = [];
  leader.raft.step(acknowledge(two, 1, 7));
  leader.settle();
  t.deepEqual(
    appendsTo(cluster, two).map(({ entries }) => entries.length),
    [2],
    'what waited goes out in one append',
  );
});

test('an append is limited in bytes, but contains at least one entry', (t) => {
  const cluster = new SimulatedCluster(2, { maxAppendBytes: 10, maxInFlight: 100 });
  cluster.elect(1);
  cluster.member(1).raft.propose(['1234', '1234', '1234', 'much more than ten', '1'].map(bytes));
  cluster.member(1).settle();
  t.deepEqual(
    appendsTo(cluster, two).map(({ entries }) => entries.length),
    [2, 1, 1, 1],
  );
  cluster.stabilize();
  t.is(cluster.member(2).state.length, 6);
});

test('a follower is probed with one append at a time until its log matches', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.cut(1, 3);
  cluster.elect(1);
  const leader = cluster.member(1);
  const progress = () => leader.raft.status().progress.get(three);
  t.is(progress()?.state, 'probe');
  cluster.heal();
  leader.raft.propose([bytes('a')]);
  leader.settle();
  t.is(appendsTo(cluster, three).length, 0, 'the first probe is unanswered');
  leader.raft.tick();
  cluster.stabilize();
  t.is(progress()?.state, 'replicate');
  t.is(cluster.member(3).state.length, 2);
});

test('after a lost connection a follower is probed again, starting at its last matching index', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  const leader = cluster.member(1);
  cluster.cut(1, 3);
  leader.raft.propose([bytes('a')]);
  cluster.stabilize();
  t.like(leader.raft.status().progress.get(three), { state: 'replicate', match: index(1), next: index(3) });
  leader.raft.reportUnreachable(three);
  t.like(leader.raft.status().progress.get(three), { state: 'probe', match: index(1), next: index(2), inFlight: 0 });
  cluster.heal();
  cluster.run(2);
  t.like(leader.raft.status().progress.get(three), { state: 'replicate', match: index(2), inFlight: 0 });
});

test('a lost append is detected with the next heartbeat, without a report', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.cut(1, 3);
  cluster.member(1).raft.propose([bytes('a')]);
  cluster.stabilize();
  cluster.heal();
  t.is(cluster.member(3).state.length, 1);
  cluster.run(2);
  t.is(cluster.member(3).state.length, 2);
});

test('followers learn about a commit immediately, not with the next heartbeat', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.member(1).raft.propose([bytes('a')]);
  cluster.stabilize();
  for (const member of cluster.members.values()) t.is(Number(member.raft.status().commit), 2);
});

test('a delayed, shorter append does not remove later entries', (t) => {
  const cluster = new SimulatedCluster(2);
  cluster.elect(1);
  const leader = cluster.member(1);
  leader.raft.propose([bytes('a')]);
  leader.settle();
  const [first] = appendsTo(cluster, two);
  leader.raft.propose([bytes('b')]);
  cluster.stabilize();
  const follower = cluster.member(2);
  t.is(Number(follower.log.lastIndex()), 3);
  if (first === undefined) return t.fail('no append');
  follower.raft.step({ ...first, commit: index(0) });
  follower.settle();
  t.is(Number(follower.log.lastIndex()), 3);
  return t.is(Number(follower.raft.status().commit), 3);
});

test('an append before the commit index is answered with the commit index, even if it was compacted', (t) => {
  const cluster = new SimulatedCluster(2);
  cluster.elect(1);
  cluster.member(1).raft.propose(['a', 'b'].map(bytes));
  cluster.settle();
  const [late] = appendsTo(cluster, two);
  cluster.stabilize();
  const follower = cluster.member(2);
  follower.compact(index(3));
  if (late === undefined) return t.fail('no append');
  follower.raft.step({ ...late, prevIndex: index(1), prevTerm: term(1) });
  return t.like(follower.raft.takeReady().afterDurable, [{ kind: 'append-reply', rejected: false, index: index(3) }]);
});

test('a follower only acknowledges and applies durable entries', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  cluster.isolate(3);
  const [leader, follower] = [cluster.member(1), cluster.member(2)];
  leader.raft.propose([bytes('a')]);
  leader.settle();
  for (const message of appendsTo(cluster, two)) follower.raft.step({ ...message, commit: index(2) });
  const ready = follower.raft.takeReady();
  follower.log.append(ready.entries);
  t.is(ready.entries.length, 1);
  t.deepEqual(ready.messages, []);
  t.like(ready.afterDurable, [{ kind: 'append-reply', index: index(2) }]);
  t.is(Number(follower.raft.status().commit), 2);
  t.is(ready.committed.length, 0);
  follower.raft.durable(index(2), term(1));
  t.deepEqual(
    follower.raft.takeReady().committed.map((entry) => Number(entry.index)),
    [2],
  );
});

test('a leader only counts its own durable entries', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  const leader = cluster.member(1);
  leader.raft.propose([bytes('a')]);
  leader.take();
  leader.raft.step(acknowledge(two, 1, 2));
  t.is(Number(leader.raft.status().commit), 1);
  leader.finishWrite();
  t.is(Number(leader.raft.status().commit), 2);
});

test('a majority of followers commits while the leader is still writing, and the leader applies later', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  const leader = cluster.member(1);
  leader.raft.propose([bytes('a')]);
  leader.take();
  leader.raft.step(acknowledge(two, 1, 2));
  leader.raft.step(acknowledge(three, 1, 2));
  t.is(Number(leader.raft.status().commit), 2);
  t.is(leader.take().committed.length, 0);
  leader.finishWrite();
  t.is(leader.take().committed.length, 1);
});

test('a write that was overwritten before it became durable does not count', (t) => {
  const cluster = new SimulatedCluster(3, { logs: [[1], [1], [1]] });
  const follower = cluster.member(3);
  const data = bytes('x');
  const append = (from: typeof one, at: number, commit: number, entries: number[]): void =>
    follower.raft.step({
      kind: 'append',
      from,
      to: three,
      term: term(at),
      prevIndex: index(1),
      prevTerm: term(1),
      commit: index(commit),
      entries: entries.map((of, after) => ({ index: index(after + 2), term: term(of), kind: 'command', data })),
    });
  append(one, 2, 1, [2, 2]);
  follower.take();
  append(two, 3, 3, [3, 3]);
  const handedOut = () => follower.raft.takeReady().committed.map((entry) => Number(entry.index));
  follower.take();
  follower.raft.durable(index(3), term(2));
  t.deepEqual(handedOut(), [], 'entry 3 of term 2 is durable, that of term 3 is committed');
  follower.raft.durable(index(3), term(3));
  t.deepEqual(handedOut(), [2, 3]);
});

test('the number of entries to apply is limited, and they arrive in order', (t) => {
  const cluster = new SimulatedCluster(1, { maxUnappliedBytes: 10 });
  cluster.elect(1);
  const { raft, log } = cluster.member(1);
  raft.propose(['1234', '1234', '1234', 'much more than ten', '1'].map(bytes));
  log.append(raft.takeReady().entries);
  raft.durable(index(6), term(1));
  const handedOut = () => raft.takeReady().committed.map((entry) => Number(entry.index));
  t.deepEqual(handedOut(), [2, 3]);
  t.deepEqual(handedOut(), [4], 'two bytes are left, and one entry is always handed out');
  t.deepEqual(handedOut(), []);
  t.false(raft.hasReady());
  raft.applied(index(3));
  t.deepEqual(handedOut(), [5]);
  t.deepEqual(handedOut(), []);
  raft.applied(index(5));
  t.deepEqual(handedOut(), [6]);
});

test('a proposal is sent to the leader, or returned with the reason', (t) => {
  const cluster = new SimulatedCluster(3, { maxUncommittedBytes: 10 });
  t.is(cluster.member(2).raft.propose([bytes('a')]), 'no-leader');
  cluster.elect(1);
  t.is(cluster.member(2).raft.propose([bytes('a'), bytes('b')]), 'forwarded');
  cluster.stabilize();
  for (const { state } of cluster.members.values()) {
    t.deepEqual(
      state.map(({ data }) => new TextDecoder().decode(data)),
      ['', 'a', 'b'],
    );
  }
  const { raft } = cluster.member(1);
  t.is(raft.propose([bytes('the first batch may be too large')]), 'accepted');
  t.is(raft.propose([bytes('c')]), 'full');
  cluster.stabilize();
  t.is(raft.propose([bytes('c')]), 'accepted', 'what is committed makes room');
});

test('a membership change reaches the leader from any member, and keeps its kind in the log', (t) => {
  const cluster = new SimulatedCluster(3);
  cluster.elect(1);
  t.is(cluster.member(2).raft.proposeMembership(bytes('~7')), 'forwarded');
  t.is(cluster.member(1).raft.proposeMembership(bytes('~8')), 'accepted');
  cluster.stabilize();
  const changes = cluster.member(3).state.filter(({ kind }) => kind === 'membership');
  t.deepEqual(
    changes.map(({ data }) => new TextDecoder().decode(data)),
    ['~8', '~7'],
  );
});

test('heartbeat replies do not widen a window that is full of bytes, and lost appends are still repeated', (t) => {
  const cluster = new SimulatedCluster(2, { maxAppendBytes: 4, maxInFlight: 100, maxInFlightBytes: 8 });
  cluster.elect(1);
  const leader = cluster.member(1);
  const sent = () => appendsTo(cluster, two).map(({ entries }) => entries.length);
  leader.raft.propose(['1234', '1234', '1234', '1234'].map(bytes));
  leader.settle();
  t.deepEqual(sent(), [1, 1]);
  cluster.packets = [];
  leader.raft.step({ kind: 'heartbeat-reply', from: two, to: one, term: term(1), context: 0 });
  leader.settle();
  t.deepEqual(sent(), [0]);
  cluster.stabilize();
  t.is(cluster.member(2).state.length, 5);
});

test('a leader that refuses its own proposals still has limited room for forwarded ones', (t) => {
  const cluster = new SimulatedCluster(3, { maxUncommittedBytes: 4 });
  cluster.elect(1);
  const { raft } = cluster.member(1);
  const data = [bytes('1234')];
  t.deepEqual([raft.propose(data), raft.propose(data)], ['accepted', 'full']);
  for (const from of [two, three]) raft.step({ kind: 'propose', from, to: one, term: term(0), data });
  t.is(Number(raft.status().lastIndex), 3);
});
