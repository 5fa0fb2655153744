import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { mapConcurrent } from '../../../wizard/util/concurrent.ts';

test('mapConcurrent limits concurrency, keeps the order of results, and propagates errors', async (t) => {
  let [underWay, most] = [0, 0];
  const items = Array.from({ length: 200 }, (_, index) => index);
  const results = await mapConcurrent(items, async (item) => {
    underWay += 1;
    most = Math.max(most, underWay);
    for (let turns = item % 5; turns >= 0; turns -= 1) await nextTurn();
    underWay -= 1;
    return item * 2;
  });
  t.deepEqual(
    results,
    items.map((item) => item * 2),
  );
  t.true(most > 1 && most <= 64, `${most} at once`);
  t.deepEqual(await mapConcurrent([], async () => 1), []);
  await t.throwsAsync(
    mapConcurrent(items, async (item) => {
      if (item === 7) throw new Error('seven');
    }),
    { message: 'seven' },
  );
});

test('mapConcurrent lets the event loop run between items that block it', async (t) => {
  let hasRun = false;
  setImmediate(() => {
    hasRun = true;
  });
  const block = async (): Promise<boolean> => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    return hasRun;
  };
  t.true((await mapConcurrent(Array.from({ length: 10 }), block, 2)).at(-1));
});
