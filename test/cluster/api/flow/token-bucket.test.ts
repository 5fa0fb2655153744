import test from 'ava';
import { TokenBucket } from '../../../../cluster/api/flow/token-bucket.ts';

test('a bucket allows its burst, then its rate, and saves no more than the burst', (t) => {
  const bucket = new TokenBucket({ burst: 10, perSecond: 4 });
  const allowedAt = (ms: number): number => Array.from({ length: 50 }).filter(() => bucket.take(ms)).length;
  t.deepEqual([0, 125, 500, 60_000].map(allowedAt), [10, 0, 2, 10]);
});
