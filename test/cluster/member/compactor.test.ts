import test from 'ava';
import { systemClock } from '../../../cluster/clock.ts';
import { Compactor } from '../../../cluster/member/compactor.ts';
import { until } from '../../support/wait.ts';

const { signal } = new AbortController();

/** A compactor with three steps to take. */
function startCompactor(pauseMs: number, pendingBytes = 0) {
  const pauses: number[] = [];
  const state = {
    changes: 30,
    pendingBytes,
    keys: { compactionPending: true },
    compactStep(changes: number): void {
      state.changes -= changes;
      state.keys.compactionPending = state.changes > 0;
    },
  };
  const after = (ms: number, callback: () => void) => {
    pauses.push(ms);
    return systemClock.after(ms, callback);
  };
  const compactor = new Compactor(
    { clock: { ...systemClock, after }, state, onFailure() {} },
    { changes: 10, pauseMs },
  );
  compactor.wake();
  compactor.wake();
  return { compactor, state, pauses };
}

const paces = test.macro(async (t, pauseMs: number, pendingBytes: number, expected: readonly number[]) => {
  const { compactor, state, pauses } = startCompactor(pauseMs, pendingBytes);
  await compactor.done(signal);
  t.is(state.changes, 0);
  t.deepEqual(pauses, expected);
});

test('a compaction stops pausing once a caller waits for it', paces, 0, 0, [4]);
test('a compaction keeps the configured pause', paces, 7, 0, [7, 7, 7]);
test('a compaction slows down while commits are behind', paces, 0, 50_000_000, [4, 4, 4]);

test('a compaction that no caller waits for pauses before each step', async (t) => {
  const { state, pauses } = startCompactor(0);
  await until('the compaction has finished', () => state.changes === 0);
  t.deepEqual(pauses, [4, 4, 4]);
});

test('stopping ends the wait for a compaction, even during a pause', async (t) => {
  const { compactor, state } = startCompactor(3_600_000);
  const done = compactor.done(signal);
  compactor.stop();
  await t.throwsAsync(done, { code: 'stopped' });
  t.is(state.changes, 30);
});
