import test from 'ava';
import { ApplyWindow } from '../../../cluster/driver/apply-window.js';
import { put } from '../store/operations.js';
import { startReplicas } from './replicas.js';
import { codeOf } from './rig.js';

test('a burst of slow writes waits before the log, where it does not delay reads', async (t) => {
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
  const writes = Array.from({ length: 200 }, write);
  await cluster.pass(3000);
  t.deepEqual(new Set(await Promise.all(writes)), new Set(['resolved']));
  t.true(mostUnapplied <= 25, `${mostUnapplied} committed entries waited`);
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
