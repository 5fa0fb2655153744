import test from 'ava';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { del, put } from '../../store/operations.ts';
import { connectTo, rangeCall } from '../flow/calls.ts';
import { startFront } from '../http/front.ts';
import { ask, statusText } from '../raw-calls.ts';

const list = rangeCall({ key: Buffer.from('k'), rangeEnd: Buffer.from('l') });
const keys = Array.from({ length: 300 }, (_, n) => `k${100 + n}`);

test('all pages of a range have the revision of its header', async (t) => {
  const front = await startFront(t);
  const { kv } = front;
  for (const key of keys) kv.apply(put(key, 'old'));
  const before = kv.revision;
  const range = kv.range.bind(kv);
  kv.range = (...args) => {
    queueMicrotask(() => {
      for (const change of [put('k399', 'changed'), del('k398'), put('k400', 'added')]) kv.apply(change);
    });
    return range(...args);
  };
  const { body } = await ask(connectTo(t, front), list);
  const { header, kvs, count } = etcdserverpb.RangeResponse.decode(body.subarray(5));
  t.true(kv.revision > before);
  t.is(Number(header?.revision), before);
  t.is(Number(count), keys.length);
  t.deepEqual(
    kvs.map(({ key, value }) => `${key}=${value}`),
    keys.map((key) => `${key}=old`),
  );
});

test('a compaction ends a running range at an explicit revision', async (t) => {
  const front = await startFront(t);
  const { kv } = front;
  for (const key of keys) kv.apply(put(key, 'old'));
  const range = kv.range.bind(kv);
  kv.range = (...args) => {
    kv.range = range;
    queueMicrotask(() => kv.compact(kv.revision));
    return range(...args);
  };
  const call = rangeCall({ key: Buffer.from('k'), rangeEnd: Buffer.from('l'), revision: kv.revision - 1 });
  t.regex(statusText(await ask(connectTo(t, front), call)), /required revision has been compacted/);
});
