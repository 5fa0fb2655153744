import test, { type ExecutionContext } from 'ava';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { txnFromProto } from '../../../../cluster/wire/requests.ts';
import { txnResponse } from '../../../../cluster/wire/responses.ts';
import { kvMethods } from '../../../../cluster/wire/services.ts';
import { del, put } from '../../store/operations.ts';
import { connectTo } from '../flow/calls.ts';
import { post, startFront } from '../http/front.ts';
import { ask, framed, statusText } from '../raw-calls.ts';

const { TxnRequest, TxnResponse } = etcdserverpb;
type Request = etcdserverpb.TxnRequest.$Properties;

const keys = 1200;
const prefix = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
const lastKey = Buffer.from('k2199');
const list = (options: etcdserverpb.RangeRequest.$Properties = {}) => ({ requestRange: { ...prefix, ...options } });
const getLast = { requestRange: { key: lastKey } };
const unchanged = { ...prefix, version: 1 };
const nested = { requestTxn: { compare: [unchanged], success: [list({ sortOrder: 2 })], failure: [getLast] } };
const mixed: Request = { success: [list(), nested, list({ countOnly: true }), getLast] };

async function startFilled(t: ExecutionContext, allBytes = 100_000_000) {
  const front = await startFront(t, { heldLimits: { allBytes, stallMs: 600_000 } });
  const { kv } = front;
  for (let n = 0; n < keys; n++) kv.apply(put(`k${1000 + n}`, `${n % 13}`.repeat(60)));
  const session = connectTo(t, front);
  const send = (request: Request) =>
    ask(session, { path: kvMethods.txn.path, chunks: [framed(TxnRequest.encode(request).finish())] });
  const summary = (bytes: Uint8Array) => {
    const { header, succeeded, responses } = TxnResponse.decode(bytes);
    return { revision: Number(header?.revision), succeeded, responses: JSON.stringify(responses) };
  };
  const inSteps = async (request: Request) => summary((await send(request)).body.subarray(5));
  // The model test checks this path.
  const atOnce = (request: Request) =>
    summary(TxnResponse.encode(txnResponse(kv.apply(txnFromProto(request)), { revision: kv.revision })).finish());
  const afterFirstStep = (change: () => void): void => {
    const range = kv.range.bind(kv);
    kv.range = (...args) => {
      kv.range = range;
      queueMicrotask(change);
      return range(...args);
    };
  };
  return { url: front.url, kv, send, inSteps, atOnce, afterFirstStep };
}

test('concurrent read-only transactions beyond the budget equal those that are read at once', async (t) => {
  const { kv, inSteps, atOnce } = await startFilled(t, 100_000);
  kv.apply(put(lastKey, 'changed'));
  const requests: Request[] = [
    mixed,
    { compare: [unchanged], failure: [list({ limit: 700, keysOnly: true }), { requestTxn: {} }] },
    { compare: [{ ...unchanged, rangeEnd: lastKey }], success: [list({ revision: 900 })] },
    { compare: [{ ...prefix, target: 3, result: 3, value: Buffer.from('changed') }] },
    { compare: [{ ...prefix, key: Buffer.from('kz'), version: 0 }], success: [list({ key: Buffer.from('kz') })] },
    { success: [{ requestTxn: { success: [list({ sortTarget: 4, sortOrder: 1, minModRevision: 30 })] } }] },
    { success: Array.from({ length: 128 }, () => list({ limit: 10 })) },
  ];
  t.deepEqual(await Promise.all(requests.map(inSteps)), requests.map(atOnce));
});

test('writes run between the steps of a read-only transaction, which does not see them', async (t) => {
  const { kv, inSteps, atOnce, afterFirstStep } = await startFilled(t);
  const expected = atOnce(mixed);
  afterFirstStep(() => {
    kv.apply(put(lastKey, 'changed'));
    kv.apply(del('k2000'));
  });
  t.deepEqual(await inSteps(mixed), expected);
  t.is(kv.revision - expected.revision, 2);
});

test('a read-only transaction starts again when its revision is compacted', async (t) => {
  const { kv, inSteps, atOnce, afterFirstStep } = await startFilled(t);
  afterFirstStep(() => {
    kv.apply(put(lastKey, 'changed'));
    kv.compact(kv.revision);
  });
  const found = await inSteps(mixed);
  t.is(found.revision, kv.compactedRevision);
  t.deepEqual(found, atOnce(mixed));
});

test('a read-only transaction fails for a revision that is compacted, or later than its own', async (t) => {
  const { kv, send, afterFirstStep } = await startFilled(t);
  kv.compact(kv.revision);
  afterFirstStep(() => kv.apply(put(lastKey, 'changed')));
  t.regex(statusText(await send({ success: [list(), list({ revision: kv.revision + 1 })] })), /future revision/);
  t.regex(statusText(await send({ success: [list(), list({ revision: 2 })] })), /has been compacted/);
});

test('the gateway returns a nested range of several pages', async (t) => {
  const { url } = await startFilled(t);
  const range = { key: btoa('k'), range_end: btoa('l') };
  const { kvs } = (await post(`${url}/v3/kv/range`, range)).body as { kvs: unknown[] };
  const inner = { success: [{ request_range: range }] };
  const { body } = await post(`${url}/v3/kv/txn`, { success: [{ request_txn: inner }] });
  t.is(kvs.length, keys);
  t.like(body, { succeeded: true, responses: [{ response_txn: { responses: [{ response_range: { kvs } }] } }] });
});
