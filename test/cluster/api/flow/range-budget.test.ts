import test from 'ava';
import { RangeBudget } from '../../../../cluster/api/flow/range-budget.ts';
import { fc } from '../../../support/fast-check.ts';
import { recordingLogger } from '../../../support/recording-logger.ts';
import { until } from '../../../support/wait.ts';
import { heldAnswers, readerOf } from './readers.ts';

const limits = { connectionBytes: 10, allBytes: 100 };

test('ranges of any size are all admitted, and at most one exceeds the budget', async (t) => {
  const request = fc.record({ bytes: fc.integer({ min: 1, max: 150 }), connection: fc.nat(5), order: fc.nat() });
  await fc.assert(
    fc.property(fc.array(request, { maxLength: 30 }), async (requests) => {
      const { ranges } = heldAnswers(limits);
      const connections = Array.from({ length: 6 }, () => readerOf('client'));
      const calls = requests.map(({ bytes, connection }) => ({ bytes, unread: connections[connection] ?? t.fail() }));
      const running: typeof calls = [];
      for (const call of calls) void ranges.reserve(call, call.bytes).then(() => running.push(call));
      for (const { order } of requests) {
        await Promise.resolve();
        const sizes = running.map(({ bytes }) => bytes);
        t.true(sizes.reduce((sum, bytes) => sum + bytes, 0) - Math.max(...sizes) <= limits.allBytes);
        ranges.release(running.splice(order % running.length, 1)[0] ?? t.fail('the remaining ranges wait forever'));
      }
    }),
  );
});

test('an unread response closes its connection, but one that is still being built does not', async (t) => {
  const held = heldAnswers({ ...limits, stallMs: 4 });
  const closed: string[] = [];
  const callOf = (name: string) => ({ unread: readerOf(name, held, () => void closed.push(name)) });
  const [building, stalled] = [callOf('building'), callOf('stalled')];
  t.true(held.ranges.tryReserve(building, 500));
  t.true(held.ranges.tryReserve(stalled, 80));
  const waiting = held.ranges.reserve(callOf('waiting'), 80);
  held.ranges.sending(stalled, 80);
  await until('a connection is closed', () => closed.length > 0);
  await waiting;
  t.deepEqual(closed, ['stalled']);
});

test('the log names the clients that hold the budget while a range waits for it', async (t) => {
  const logger = recordingLogger();
  const ranges = new RangeBudget({ ...limits, stallMs: 4 }, logger);
  const large = { unread: readerOf('large') };
  ranges.tryReserve({ unread: readerOf('small') }, 70);
  ranges.tryReserve(large, 90);
  const waiting = ranges.reserve({ unread: readerOf('waiting') }, 70);
  await until('the warning', () => logger.lines.length > 0);
  t.like(logger.lines[0]?.fields, {
    'waiting-ranges': 1,
    holders: [
      { 'remote-addr': 'large', bytes: 90 },
      { 'remote-addr': 'small', bytes: 70 },
    ],
  });
  ranges.release(large);
  await waiting;
});
