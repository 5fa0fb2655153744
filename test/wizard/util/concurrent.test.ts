import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { mapConcurrent } from '../../../wizard/util/concurrent.js';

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
