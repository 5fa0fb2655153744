import test, { type ExecutionContext } from 'ava';
import { leaseId, revision } from '../../../cluster/numbers.ts';
import type { Action } from '../../../cluster/operations/action.ts';
import type { WatchOptions } from '../../../cluster/watch/index.ts';
import { type Replicas, startReplicas } from '../driver/replicas.ts';
import { leaderRig } from '../driver/rig.ts';
import { del, put, txn } from '../store/operations.ts';

// Each job that writes create work for, under more writes per round than its own steps can handle. Times are simulated.

const roundMs = 100;

const times = <Item>(count: number, create: (n: number) => Item): Item[] =>
  Array.from({ length: count }, (_, n) => create(n));

const putHundred = (n: number, value = 'v'): Action =>
  txn(
    [],
    times(100, (at) => put(`k/${n}/${at}`, value)),
  );

const singlePuts = (): Action[] => times(1000, (n) => put(`k/${n}`, 'v'));
const transactions = (): Action[] => times(10, (n) => putHundred(n));

/** The writes of one round, which make 1,000 changes. */
const loads: Readonly<Record<string, () => Action[]>> = {
  'single puts': singlePuts,
  transactions,
  'puts and deletions': () => [...times(5, (n) => putHundred(n)), del('k/', 'k0')],
};

/** Long work gets one step per round, as on a member whose turns are that long. */
async function startBusyReplicas(t: ExecutionContext, size: number): Promise<Replicas> {
  const cluster = await startReplicas(t, size);
  for (const { clock } of cluster.all) clock.paced = (step) => void clock.after(roundMs, step);
  return cluster;
}

async function write({ leader, pass }: Replicas, actions: readonly Action[], ms = roundMs): Promise<void> {
  const outcomes = Promise.all(actions.map((action) => leader.replica.consensus.propose(action, undefined)));
  await pass(ms);
  await outcomes;
}

const fromTheStart: WatchOptions = {
  range: { key: Buffer.from('k/'), end: Buffer.from('k0') },
  from: revision(1),
  id: 0n,
  puts: true,
  deletions: true,
  previous: false,
  fragments: false,
  progress: false,
  user: undefined,
};

/** Returns the revisions of the events, as they arrive. */
function watch({ leader }: Replicas, from: number): readonly number[] {
  const revisions: number[] = [];
  const stream = leader.replica.state.watches.open();
  void stream.deliver((message) => {
    if (message.kind === 'events') for (const event of message.events) revisions.push(event.revision);
    return undefined;
  });
  stream.watch({ ...fromTheStart, from: revision(from) });
  return revisions;
}

for (const [name, load] of Object.entries(loads)) {
  test(`a watch that is behind catches up beside ${name}`, async (t) => {
    const cluster = await startBusyReplicas(t, 1);
    const { state } = cluster.leader.replica;
    for (let round = 0; round < 3; round++) await write(cluster, load());
    const revisions = watch(cluster, 1);
    for (let round = 0; round < 7; round++) await write(cluster, load());
    t.is(state.watches.size.unsynced, 0);
    t.deepEqual(
      revisions,
      Array.from(state.keys.changes(revision(1)), (event) => event.revision),
    );
  });

  test(`with regular compaction, the data file stops growing beside ${name}`, async (t) => {
    const cluster = await startBusyReplicas(t, 1);
    const { state } = cluster.leader.replica;
    const sizes: number[] = [];
    for (let round = 0; round < 12; round++) {
      await write(cluster, [{ kind: 'compact', revision: state.keys.revision }, ...load()]);
      sizes.push(state.size);
    }
    t.true(Number(sizes[11]) <= 1.1 * Number(sizes[7]), String(sizes));
    t.true([...state.keys.changes(revision(1))].length <= 2100);
  });
}

test('a watch that is slightly behind does not wait for one that is far behind', async (t) => {
  const cluster = await startBusyReplicas(t, 1);
  const { state } = cluster.leader.replica;
  const load = (): Action[] => times(500, (n) => put(`k/${n}`, 'v'));
  for (let round = 0; round < 30; round++) await write(cluster, load());
  const [far, near] = [watch(cluster, 1), watch(cluster, state.keys.revision - 200)];
  await write(cluster, load());
  t.is(near.at(-1), state.keys.revision);
  t.true(far.length >= 12_000 && far.length < 12_500, `${far.length} events`);
});

const paysFor = test.macro(async (t, watchers: number, load: () => Action[], expected: number) => {
  const cluster = await startBusyReplicas(t, 1);
  const putTen = txn(
    [],
    times(10, (n) => put(`k/${n}`, 'v')),
  );
  await write(
    cluster,
    times(3000, () => putTen),
    3 * roundMs,
  );
  const [revisions = []] = times(watchers, () => watch(cluster, 1));
  await cluster.pass(2 * roundMs);
  const before = revisions.length;
  await write(cluster, load());
  const read = revisions.length - before;
  t.true(read >= expected && read <= expected + 500, `${read} events`);
});

test('a single put pays for 24 changes of a watch that is behind', paysFor, 1, singlePuts, 24_000);
test('a put in a large transaction pays for three', paysFor, 1, transactions, 3000);
test('a single put pays for only three when each change goes to many watchers', paysFor, 100, singlePuts, 3000);

test('deleting many keys is not followed by a long payment', async (t) => {
  const cluster = await startBusyReplicas(t, 1);
  await write(
    cluster,
    times(30, (n) => putHundred(n)),
  );
  const revisions = watch(cluster, 1);
  await write(cluster, [del('k/', 'k0')]);
  t.true(revisions.length <= 100, `${revisions.length} events`);
});

test('followers apply and compact as fast as the leader', async (t) => {
  const cluster = await startBusyReplicas(t, 3);
  const { keys } = cluster.leader.replica.state;
  for (let round = 0; round < 5; round++) {
    await write(cluster, [{ kind: 'compact', revision: keys.revision }, ...times(1000, (n) => put(`k/${n}`, 'v'))]);
    for (const { replica } of cluster.followers)
      t.like(replica.state.keys, { revision: keys.revision, compactionPending: false });
  }
});

for (const { leases, keysEach } of [
  { leases: 2500, keysEach: 0 },
  { leases: 3, keysEach: 5001 },
])
  test(`leases with ${keysEach} keys expire as fast as they are granted`, async (t) => {
    const cluster = await startBusyReplicas(t, 1);
    const { state } = cluster.leader.replica;
    // The lessor's own batches follow each other at the pace of the disk.
    cluster.leader.disk.syncMs = 400;
    const grant = (n: number): Action[] => {
      const id = leaseId(BigInt(n + 1));
      const puts = times(keysEach, (at) => put(`k/${n}/${at}`, '', { lease: id }));
      const granting: Action = { kind: 'lease-grant', id, seconds: 0.1 };
      return keysEach === 0 ? [granting] : [granting, txn([], puts)];
    };
    const outcomes: Promise<unknown>[] = [];
    for (let round = 0; round < 8; round++) {
      const actions = times(leases, (n) => grant(round * leases + n)).flat();
      outcomes.push(...actions.map((action) => cluster.leader.replica.consensus.propose(action, undefined)));
      await cluster.pass(400);
    }
    const left = [...state.leases.list()].length;
    await cluster.pass(1000);
    await Promise.all(outcomes);
    t.true(left <= 3 * leases, `${left} leases`);
  });

test('the log is truncated as fast as it grows', async (t) => {
  const { consensus, log, pass } = await leaderRig(t, { maxWaiting: 5000 });
  for (let round = 0; round < 4; round++) {
    const outcomes = Promise.all(times(3000, () => consensus.propose(put('k', 'v'), undefined)));
    await pass(2 * roundMs);
    await outcomes;
    t.true(log.lastIndex() - log.mark().index <= 2000);
  }
});

test('writers wait while the data file is behind, and continue when it has caught up', async (t) => {
  const { consensus, state, pass } = await leaderRig(t, { requestTimeoutMs: 60_000 });
  const commit = state.commit.bind(state);
  let finishCommit = (): void => {};
  const slowCommit = new Promise<void>((resolve) => {
    finishCommit = resolve;
  });
  state.commit = () => slowCommit.then(commit);
  const value = Buffer.alloc(1 << 20);
  const outcomes = Promise.all(times(30, (n) => consensus.propose(put(`k/${n}`, value), undefined)));
  await pass(1000);
  // The limit of 4 MiB, and up to two of raft's batches of 8 MiB.
  t.true(state.pendingBytes <= 20 << 20, `${state.pendingBytes} bytes`);
  finishCommit();
  await pass(1000);
  t.is((await outcomes).length, 30);
});
