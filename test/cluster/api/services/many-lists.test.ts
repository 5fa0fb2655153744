import test, { type ExecutionContext } from 'ava';
import { index } from '../../../../cluster/numbers.ts';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { kvMethods } from '../../../../cluster/wire/services.ts';
import { freshStore } from '../../store/folder.ts';
import { put } from '../../store/operations.ts';
import { connectTo, rangeCall } from '../flow/calls.ts';
import { startFront } from '../http/front.ts';
import { ask, statusText } from '../raw-calls.ts';

const keys = 150;
/** Each list has another end, so that no two can share a count. */
const ends = Array.from({ length: 130 }, (_, n) => Buffer.from(`l${n}`));

async function startFilled(t: ExecutionContext) {
  const { backend, kv } = await freshStore(t);
  for (let n = 0; n < keys; n++) backend.transact(index(1), () => kv.apply(put(`k${100 + n}`, '')));
  const front = await startFront(t);
  Object.assign(front.state, { kv });
  const table = backend.table('keys');
  const count = table.count?.bind(table) ?? t.fail();
  const counted = { times: 0 };
  table.count = (options) => {
    counted.times += 1;
    return count(options);
  };
  return { session: connectTo(t, front), counted };
}

for (const { path } of [kvMethods.range, kvMethods.rangeStream])
  test(`concurrent lists count their keys once each, even if their counts cannot be cached: ${path}`, async (t) => {
    const { session, counted } = await startFilled(t);
    const calls = ends.map((end) => rangeCall({ key: Buffer.from('k'), rangeEnd: Buffer.alloc(20_000, end) }));
    for (const answer of await Promise.all(calls.map((call) => ask(session, { ...call, path }))))
      t.is(statusText(answer), '0');
    t.is(counted.times, ends.length);
  });

test('clients that paginate concurrently count their keys once each', async (t) => {
  const { session, counted } = await startFilled(t);
  for (const read of [0, 50, 100]) {
    const key = Buffer.from(read === 0 ? 'k' : `k${99 + read}\0`);
    const answers = await Promise.all(ends.map((rangeEnd) => ask(session, rangeCall({ key, rangeEnd, limit: 50 }))));
    for (const { body } of answers)
      t.is(Number(etcdserverpb.RangeResponse.decode(body.subarray(5)).count), keys - read);
  }
  t.is(counted.times, ends.length);
});
