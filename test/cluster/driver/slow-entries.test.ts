import test from 'ava';
import { put } from '../store/operations.ts';
import { type Replicas, startReplicas, type TimedReplica } from './replicas.ts';
import { codeOf } from './rig.ts';

// All times are simulated.

/** Makes the next entry block the member, as the deletion of a large prefix does. */
function slowDownNextEntry({ replica: { state }, clock }: TimedReplica, ms: number): void {
  const apply = state.apply.bind(state);
  state.apply = (entry) => {
    state.apply = apply;
    apply(entry);
    clock.block(ms);
  };
}

function applySlowly({ all, leader }: Replicas, leaderMs: number, followerMs: number): void {
  for (const member of all) slowDownNextEntry(member, member === leader ? leaderMs : followerMs);
  void codeOf(leader.replica.consensus.propose(put('k', 'v'), undefined));
}

for (const [leaderMs, followerMs] of [
  [6000, 2000],
  [2000, 6000],
] as const)
  test(`an entry that takes ${leaderMs} ms on the leader and ${followerMs} ms on followers causes no election`, async (t) => {
    const cluster = await startReplicas(t, 3);
    applySlowly(cluster, leaderMs, followerMs);
    await cluster.pass(12_000);
    t.like(cluster.leader.replica.leadership, { role: 'leader', term: 1 });
  });

test('a leader that never finishes a slow entry is replaced', async (t) => {
  const cluster = await startReplicas(t, 3);
  applySlowly(cluster, 600_000, 20_000);
  await cluster.pass(35_000);
  t.true(cluster.followers.some(({ replica }) => replica.leadership.role === 'leader'));
});

test('writes that have waited for a slow entry are served before its rows are committed', async (t) => {
  const cluster = await startReplicas(t, 3);
  const { consensus, state } = cluster.leader.replica;
  const before = state.appliedIndex;
  applySlowly(cluster, 500, 600);
  await cluster.pass(550);
  const durableAtResponse = consensus.propose(put('next', 'v'), undefined).then(() => state.durableIndex);
  await cluster.pass(1000);
  t.true((await durableAtResponse) <= before);
  t.is(state.durableIndex, state.appliedIndex);
});

test('a series of slow entries postpones a commit only once', async (t) => {
  const cluster = await startReplicas(t, 1);
  const { state } = cluster.leader.replica;
  const before = state.appliedIndex;
  for (let n = 0; n < 4; n++) {
    applySlowly(cluster, 300, 300);
    await cluster.pass(350);
  }
  t.true(state.durableIndex > before);
});

test('a member that is stopped between two slices still applies the entries that it has taken', async (t) => {
  const cluster = await startReplicas(t, 1);
  const { replica, clock } = cluster.leader;
  const apply = replica.state.apply.bind(replica.state);
  const before = replica.state.appliedIndex;
  let stopped: Promise<void> | undefined;
  replica.state.apply = (entry) => {
    apply(entry);
    clock.block(50);
    stopped ??= Promise.resolve().then(() => replica.close());
  };
  for (const key of ['a', 'b', 'c']) void codeOf(replica.consensus.propose(put(key, 'v'), undefined));
  await cluster.pass(1000);
  await stopped;
  t.is(replica.state.durableIndex - before, 3);
});
