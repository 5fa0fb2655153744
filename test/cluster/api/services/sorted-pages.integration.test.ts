import test, { type ExecutionContext } from 'ava';
import type { KeyValue } from '../../../../cluster/operations/kv.ts';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { rangeFromProto } from '../../../../cluster/wire/requests.ts';
import { put } from '../../store/operations.ts';
import { connectTo, rangeCall } from '../flow/calls.ts';
import { startFront } from '../http/front.ts';
import { ask } from '../raw-calls.ts';

type Request = etcdserverpb.RangeRequest.$Properties;

const keys = 1700;
const prefix = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
const newestFirst = { sortOrder: 2, sortTarget: 3 };

const textOf = ({ key, value }: Partial<Record<keyof KeyValue, unknown>>): string =>
  [key, value].map((bytes) => Buffer.from(bytes as Uint8Array)).join('=');

/** Each sort target gives another order, and many keys tie. The budget is smaller than a whole response. */
async function startFilled(t: ExecutionContext) {
  const front = await startFront(t, { heldLimits: { connectionBytes: 100_000, allBytes: 200_000, stallMs: 600_000 } });
  for (let n = 0; n < keys; n++) front.kv.apply(put(`k${(n * 7) % keys}`, `${n % 13}`));
  for (let n = 0; n < 600; n++) front.kv.apply(put(`k${(n * n) % keys}`, `${n % 17}`));
  const session = connectTo(t, front);
  const inPages = async (request: Request) => {
    const { body } = await ask(session, rangeCall({ ...prefix, ...request }));
    const { kvs, more, count } = etcdserverpb.RangeResponse.decode(body.subarray(5));
    return { kvs: kvs.map(textOf).join(), more, count: Number(count) };
  };
  // The model and differential tests check this path.
  const atOnce = (request: Request) => {
    const { kvs, more, count } = front.kv.range(rangeFromProto({ ...prefix, ...request }));
    return { kvs: kvs.map(textOf).join(), more, count };
  };
  return { kv: front.kv, inPages, atOnce };
}

test('concurrent sorted and filtered ranges of several pages equal those that are read at once', async (t) => {
  const { inPages, atOnce } = await startFilled(t);
  const variants = [
    ...[0, 1, 500, keys - 1, keys].map((limit) => ({ limit })),
    { minModRevision: 900, limit: 700 },
    { maxCreateRevision: 1200, keysOnly: true },
    { minCreateRevision: 9999 },
    { revision: 1300 },
    { key: Buffer.from('kz') },
  ];
  for (const sortTarget of [0, 1, 2, 3, 4])
    for (const sortOrder of [0, 1, 2]) {
      const requests = variants.map((variant) => ({ ...variant, sortTarget, sortOrder }));
      t.deepEqual(await Promise.all(requests.map(inPages)), requests.map(atOnce), `${sortTarget}, ${sortOrder}`);
    }
});

for (const step of ['scan', 'load'] as const) {
  /** Runs a change after each call of this step. */
  const interleave = (kv: Awaited<ReturnType<typeof startFilled>>['kv'], change: () => void): void => {
    const original = kv[step];
    Reflect.set(kv, step, (...args: unknown[]) => {
      queueMicrotask(change);
      return Reflect.apply(original, kv, args);
    });
  };

  test(`a sorted range does not see writes between its steps: ${step}`, async (t) => {
    const { kv, inPages, atOnce } = await startFilled(t);
    const [expected, before] = [atOnce(newestFirst), kv.revision];
    interleave(kv, () => {
      for (const key of ['k7', 'k999', 'kz']) kv.apply(put(key, 'changed'));
    });
    t.deepEqual(await inPages(newestFirst), expected);
    t.true(kv.revision > before + 3);
  });

  test(`a sorted range starts again when its revision is compacted: ${step}`, async (t) => {
    const { kv, inPages, atOnce } = await startFilled(t);
    const before = kv.revision;
    interleave(kv, () => {
      if (kv.revision > before) return;
      kv.apply(put('k7', 'changed'));
      kv.compact(kv.revision);
    });
    const found = await inPages(newestFirst);
    t.regex(found.kvs, /^k7=changed,/);
    t.deepEqual(found, atOnce(newestFirst));
  });
}
