import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { CallQueue } from '../../../../cluster/api/flow/call-queue.ts';

test('calls start in order when a handler ends; a closed stream frees only a place in the queue', async (t) => {
  const queue = new CallQueue(2);
  const started: number[] = [];
  const calls = [0, 1, 2, 3, 4].map((n) => {
    const stream = new EventEmitter();
    const { promise, resolve } = Promise.withResolvers<void>();
    queue.run(stream, () => {
      started.push(n);
      return promise;
    });
    return { stream, finish: resolve };
  });
  calls[0]?.stream.emit('close');
  calls[2]?.stream.emit('close');
  await nextTurn();
  t.deepEqual(started, [0, 1]);
  calls[0]?.finish();
  await nextTurn();
  t.deepEqual(started, [0, 1, 3]);
  t.true(queue.isFull);
  for (const { finish } of calls) finish();
  await nextTurn();
  t.deepEqual(started, [0, 1, 3, 4]);
  t.false(queue.isFull);
});
