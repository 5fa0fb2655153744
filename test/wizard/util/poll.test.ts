import test from 'ava';
import { again, poll, retry } from '../../../wizard/util/poll.ts';

test('a check is repeated until it has a result, which may be undefined', async (t) => {
  const results = [again, again, undefined, 'too far'];
  t.is(await poll({ intervalMs: 1 }, async (isLate) => (isLate() ? 'late' : results.shift())), undefined);
  t.deepEqual(results, ['too far']);
});

test('a check learns when its time is over', async (t) => {
  t.is(await poll({ intervalMs: 1, timeoutMs: 5 }, async (isLate) => (isLate() ? 'late' : again)), 'late');
});

test('an abort ends the pause', async (t) => {
  const polling = poll({ intervalMs: 3_600_000, signal: AbortSignal.timeout(1) }, async () => again);
  await t.throwsAsync(polling, { name: 'AbortError' });
});

const failUntilFifth = (attempt: number): Promise<number> =>
  attempt < 5 ? Promise.reject(new Error(`attempt ${attempt}`)) : Promise.resolve(attempt);

test('work is retried until it succeeds', async (t) => {
  t.is(await retry({ intervalMs: 0, maxAttempts: 5 }, failUntilFifth), 5);
});

for (const [title, limit, message] of [
  ['the attempts are used up', { maxAttempts: 4 }, 'attempt 4'],
  ['the time is over', { timeoutMs: -1 }, 'attempt 1'],
  ['the error is permanent', { shouldRetry: (error: unknown) => !String(error).endsWith('2') }, 'attempt 2'],
  ['the signal is aborted', { signal: AbortSignal.abort(new Error('stopped')) }, 'stopped'],
] as const)
  test(`retries end when ${title}`, async (t) => {
    await t.throwsAsync(retry({ intervalMs: 0, ...limit }, failUntilFifth), { message });
  });
