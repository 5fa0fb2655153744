import test, { type ExecutionContext } from 'ava';
import { ApplyWindow } from '../../../cluster/driver/apply-window.ts';
import { put } from '../store/operations.ts';
import { startReplicas } from './replicas.ts';
import { codeOf } from './rig.ts';

/** Sends writes at once that take 10 ms each to apply, in simulated time. */
async function sendBurst(t: ExecutionContext, count: number) {
  const cluster = await startReplicas(t, 3);
  const { replica, clock } = cluster.leader;
  const apply = replica.state.apply.bind(replica.state);
  let mostUnapplied = 0;
  replica.state.apply = (entry) => {
    mostUnapplied = Math.max(mostUnapplied, replica.consensus.status().commitIndex - entry.index);
    apply(entry);
    clock.block(10);
  };
  const write = (): Promise<string> => codeOf(replica.consensus.propose(put('k', 'v'.repeat(20_000)), undefined));
  await Promise.all([write(), cluster.pass(100)]);
  const writes = Array.from({ length: count }, write);
  await cluster.pass(8000);
  return { outcomes: [...new Set(await Promise.all(writes))], mostUnapplied };
}

test('a burst of slow writes waits before the log, where it does not delay reads', async (t) => {
  const { outcomes, mostUnapplied } = await sendBurst(t, 200);
  t.deepEqual(outcomes, ['resolved']);
  t.true(mostUnapplied <= 25, `${mostUnapplied} committed entries waited`);
});

test('the part of a burst that would time out is refused instead', async (t) => {
  t.deepEqual((await sendBurst(t, 800)).outcomes, ['resolved', 'too-many-requests']);
});

test('a full apply window widens only while the member has time to spare', (t) => {
  const window = new ApplyWindow(100);
  const megabytesAfterTick = (applyMs: number): number => {
    window.record(10_000 * applyMs, applyMs);
    window.tick(true);
    return window.bytes / 1e6;
  };
  t.deepEqual([50, 10, 0, 0, 50, 50, 50].map(megabytesAfterTick), [1, 2, 3, 4, 2, 1, 1]);
});
