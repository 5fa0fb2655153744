import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { SendWindow } from '../../../../cluster/api/flow/send-window.ts';
import { UnreadResponseBudget } from '../../../../cluster/api/flow/unread-responses.ts';
import { unreadResponseLimits } from '../../../../cluster/api/limits.ts';
import { silentLogger } from '../../../../cluster/logger.ts';

const mebibyte = 1024 ** 2;

function createWindow(allBytes = unreadResponseLimits.allBytes) {
  let now = 0;
  const transport = new EventEmitter();
  const budget = new UnreadResponseBudget({ ...unreadResponseLimits, allBytes }, silentLogger);
  const unread = budget.forConnection('client', () => {});
  const window = new SendWindow(transport, unread, new AbortController().signal, () => now);
  /** For each time that the client takes to read, how many responses of 1 MiB were written before. */
  const burstsFor = async (readMs: readonly number[]): Promise<number[]> => {
    const bursts: number[] = [];
    for (const ms of readMs) {
      let responses = 1;
      while (window.add(mebibyte) === undefined) responses += 1;
      bursts.push(responses);
      now += ms;
      transport.emit('drain');
      await nextTurn();
    }
    return bursts;
  };
  return { window, transport, unread, burstsFor };
}

test('a client that reads promptly gets twice as much in each turn, up to a limit', async (t) => {
  t.deepEqual(await createWindow().burstsFor([1, 1, 1, 1, 1, 1]), [1, 2, 4, 8, 16, 16]);
});

test('a slow client gets one response at a time', async (t) => {
  t.deepEqual(await createWindow().burstsFor([1, 1, 3000, 3000, 3000]), [1, 2, 4, 1, 1]);
});

test('the window ends at the limit for all unread responses', async (t) => {
  t.deepEqual(await createWindow(2 * mebibyte).burstsFor([1, 1, 1, 1]), [1, 2, 3, 3]);
});

test('unsent responses count as unread, until the stream closes', async (t) => {
  const { window, transport, unread, burstsFor } = createWindow();
  await burstsFor([1, 1]);
  t.is(unread.bytes, 0);
  t.deepEqual([window.add(mebibyte), window.add(mebibyte)], [undefined, undefined]);
  t.is(unread.bytes, 2 * mebibyte);
  transport.emit('close');
  t.is(unread.bytes, 0);
});
