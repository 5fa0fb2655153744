import { once } from 'node:events';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { DeadlineTimer, withTimeout } from '../../cluster/deadline.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

const never = new AbortController().signal;
const untilAborted = (signal: AbortSignal): Promise<unknown> => once(signal, 'abort');

test('a deadline fires even if garbage collection ran before', async (t) => {
  const waits = Promise.all([1, 2, 3].map(() => withTimeout(100, never, untilAborted)));
  collectGarbage();
  await t.notThrowsAsync(waits);
});

test('an aborted signal fires immediately, before or after the start', async (t) => {
  const stop = new AbortController();
  const waits = withTimeout(60_000, stop.signal, untilAborted);
  stop.abort(new Error('enough'));
  await t.notThrowsAsync(waits);
  await withTimeout(60_000, stop.signal, async (signal) => {
    t.true(signal.aborted);
    t.is((signal.reason as Error).message, 'enough');
  });
});

test('a task that finishes in time returns immediately', async (t) => {
  t.is(await withTimeout(60_000, never, async () => 1), 1);
  await t.throwsAsync(
    withTimeout(60_000, never, async () => {
      throw new Error('no');
    }),
    { message: 'no' },
  );
});

const waited = (ms: number): Promise<number> => {
  const began = performance.now();
  return new Promise((resolve) => new DeadlineTimer(ms, () => resolve(performance.now() - began)));
};

test('no deadline fires early, even if it started late in a busy turn of the event loop', async (t) => {
  for (const ms of [0.2, 1.5, 20, 30.7]) {
    await new Promise(setImmediate);
    for (const busyUntil = performance.now() + 25; performance.now() < busyUntil;);
    const tookMs = await waited(ms);
    t.true(tookMs >= ms, `${tookMs} of ${ms} ms`);
  }
});

test('a cleared deadline does not fire, even if its timer fired early before', async (t) => {
  for (const busyUntil = performance.now() + 25; performance.now() < busyUntil;);
  let expired = false;
  const expiry = new DeadlineTimer(30, () => {
    expired = true;
  });
  await new Promise((resolve) => setTimeout(resolve, 20));
  expiry.clear();
  await new Promise((resolve) => setTimeout(resolve, 40));
  t.false(expired);
});
