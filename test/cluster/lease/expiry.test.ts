import test from 'ava';
import { term } from '../../../cluster/numbers.ts';
import { electLeader, id } from './leader.ts';

const rows: Record<string, readonly [...Parameters<typeof electLeader>, proposals: readonly string[]]> = {
  'revokes the leases that have expired together': [
    [1, 1, 2, 60],
    {},
    ['1000: expire 1,2 in term 2', '2000: expire 3 in term 2'],
  ],
  'repeats a failed revocation after a second': [
    [1],
    { failingProposals: 1 },
    ['1000: expire 1 in term 2', '2000: expire 1 in term 2'],
  ],
  'waits until its last revocation is applied': [
    [1, 2],
    { proposalMs: 1500 },
    ['1000: expire 1 in term 2', '2500: expire 2 in term 2'],
  ],
  'gives a lease with over 10,000 keys an entry of its own': [
    [1, 1],
    { keys: [10_001, 1] },
    ['1000: expire 1 in term 2', '1000: expire 2 in term 2'],
  ],
  'starts the deadlines only when it has loaded the leases': [[1], { failingReads: 2 }, ['3000: expire 1 in term 2']],
};

for (const [title, [ttls, conditions, expected]] of Object.entries(rows))
  test(`a leader ${title}`, async (t) => {
    const { proposals, runUntil } = await electLeader(ttls, conditions);
    await runUntil(5000);
    t.deepEqual(proposals, expected);
  });

test('one entry revokes leases with up to 10,000 keys in total', async (t) => {
  const { proposals, runUntil } = await electLeader([1, 1, 1, 1, 1], { keys: [5000, 5000, 5000, 5000, 5000] });
  await runUntil(1000);
  t.deepEqual(
    proposals.map((line) => line.split(',').length),
    [2, 2, 1],
  );
});

test('a lease counts as expired once its revocation is applied', async (t) => {
  const { metrics, runUntil } = await electLeader([1, 1], { failingProposals: 1 });
  await runUntil(1000);
  t.is(metrics.expired, 0);
  await runUntil(2000);
  t.is(metrics.expired, 2);
});

test('a leader keeps the deadlines in its term, and drops them when it is deposed', async (t) => {
  const { lessor, deadlines, runUntil } = await electLeader([5]);
  await runUntil(1000);
  lessor.leadsIn(term(2));
  t.is(deadlines.remainingMs(id(1)), 4000);
  lessor.leadsIn(undefined);
  await runUntil(2000);
  t.is(deadlines.remainingMs(id(1)), undefined);
});

test('a stopped lessor does not lead', async (t) => {
  const { lessor } = await electLeader([]);
  lessor.stop();
  t.throws(() => lessor.leading(), { code: 'not-leader' });
});

test("a retry from an earlier term does not restart a leader's deadlines", async (t) => {
  const { lessor, conditions, runUntil } = await electLeader([], { failingReads: 1 });
  lessor.leadsIn(term(4));
  await runUntil(500);
  conditions.failingReads = 1;
  await runUntil(2000);
  t.is(conditions.failingReads, 1, 'the leases are not loaded again');
});

// Members ignore a revocation that names an earlier term, so the lease would never expire.
test('a leader that is elected again during a revocation proposes the next in its new term', async (t) => {
  const { lessor, proposals, runUntil } = await electLeader([1, 2], { proposalMs: 2500 });
  await runUntil(1000);
  lessor.leadsIn(term(4));
  await runUntil(5000);
  t.deepEqual(proposals, ['1000: expire 1 in term 2', '3600: expire 2 in term 4']);
});

test('a long lease gets a checkpoint, which is cleared once for its renewal, even if that fails at first', async (t) => {
  const { lessor, conditions, proposals, runUntil } = await electLeader([1000]);
  const clear = () => lessor.clearCheckpoints([id(1)], term(2));
  await runUntil(300_000);
  t.deepEqual(proposals.splice(0), ['300000: checkpoint 1=700 in term 2']);
  conditions.failingProposals = 1;
  await t.throwsAsync(clear, { code: 'timeout' });
  await clear();
  await clear();
  t.deepEqual(proposals, ['300000: checkpoint 1=0 in term 2', '300000: checkpoint 1=0 in term 2']);
});

test('the time for which a leader was blocked does not count against a lease', async (t) => {
  const { clock, proposals, runUntil } = await electLeader([3]);
  await runUntil(1000);
  clock.pause(5200);
  await runUntil(10_000);
  t.deepEqual(proposals, ['8000: expire 1 in term 2']);
});

test('no lease expires while committed entries wait for the disk, even if writes continue', async (t) => {
  const { lessor, conditions, proposals, runUntil } = await electLeader([2]);
  conditions.committed = 2;
  await runUntil(5000);
  lessor.charge(100);
  await runUntil(5000);
  t.deepEqual(proposals, []);
  conditions.applied = 2;
  await runUntil(10_000);
  t.deepEqual(proposals, ['6800: expire 1 in term 2']);
});

test('writes revoke expired leases in proportion to their work, without waiting for the last revocation', async (t) => {
  const { lessor, proposals, runUntil } = await electLeader([1, 2, 3, 4], { proposalMs: 9000, keys: [0, 59, 59, 59] });
  await runUntil(5000);
  // Each unit is charged three times, and a lease with 59 keys pays for 60.
  for (const work of [40, 40, 40]) {
    lessor.charge(work);
    await runUntil(5000);
  }
  t.deepEqual(proposals, ['1000: expire 1 in term 2', '5000: expire 2,3 in term 2', '5000: expire 4 in term 2']);
});

test('writes also propose the checkpoints that are due', async (t) => {
  const { lessor, proposals, runUntil } = await electLeader([299, 1000], { proposalMs: 9000 });
  await runUntil(300_000);
  lessor.charge(40);
  await runUntil(300_000);
  t.deepEqual(proposals, ['299000: expire 1 in term 2', '300000: checkpoint 2=700 in term 2']);
});
