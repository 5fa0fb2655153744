import { once } from 'node:events';
import { connect } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { until } from '../../../support/wait.ts';
import { get, put } from '../../store/operations.ts';
import { startFront } from '../http/front.ts';
import { ask, statusText } from '../raw-calls.ts';
import { connectTo, putCall, rangeCall, sendOnly } from './calls.ts';

const prefix = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
const list = rangeCall(prefix);
const listJson = JSON.stringify({ key: btoa('k'), range_end: btoa('l') });
/** 1 MB. The first keys are small, so that the first estimate is much too low. */
const values = Array.from({ length: 300 }, (_, n) => String(n).padEnd(n < 50 ? 10 : 4000, '.'));

async function startFilled(t: ExecutionContext, allBytes: number, stallMs = 600_000) {
  const front = await startFront(t, { heldLimits: { connectionBytes: 100_000, allBytes, stallMs } });
  for (const [n, value] of values.entries()) front.kv.apply(put(`k${1000 + n}`, value));
  return front;
}

/** A range that needs several pages however fast they are read, and is recognised as large after the first one. */
const largeList = rangeCall({ ...prefix, key: Buffer.from('k1050') });

const valuesOf = (body: Buffer): string[] =>
  etcdserverpb.RangeResponse.decode(body.subarray(5)).kvs.map(({ value }) => String(value));

test('concurrent readers beyond the budget are all served, by gRPC and in pieces by the gateway', async (t) => {
  const front = await startFilled(t, 500_000);
  const byGrpc = async () => valuesOf((await ask(connectTo(t, front), list)).body);
  const fromJson = (text: string) =>
    (JSON.parse(text) as { kvs: { value: string }[] }).kvs.map(({ value }) => atob(value));
  const byHttp1 = async () => {
    const response = await fetch(`${front.url}/v3/kv/range`, { method: 'POST', body: listJson });
    t.is(response.headers.get('transfer-encoding'), 'chunked');
    return fromJson(await response.text());
  };
  const byHttp2 = async () => {
    const call = {
      path: '/v3/kv/range',
      headers: { 'content-type': 'application/json' },
      chunks: [Buffer.from(listJson)],
    };
    return fromJson(String((await ask(connectTo(t, front), call)).body));
  };
  for (const found of await Promise.all([byGrpc, byHttp1, byHttp2].flatMap((read) => [read(), read()])))
    t.deepEqual(found, values);
});

for (const [name, call] of Object.entries({ paged: list, sorted: rangeCall({ ...prefix, sortOrder: 2 }) }))
  test(`small calls pass a large ${name} range on the same connection`, async (t) => {
    const session = connectTo(t, await startFilled(t, 10_000_000));
    const stream = sendOnly(session, call);
    await once(stream, 'response');
    const key = Buffer.from('k1000');
    for (const small of [rangeCall({ key }), rangeCall({ ...prefix, limit: 40 }), putCall({ key, prevKv: true })])
      t.is(statusText(await ask(session, small)), '0');
    t.is(valuesOf(Buffer.concat(await stream.toArray())).length, values.length);
  });

test('a queued range is not built, ends at its deadline, and survives a compaction', async (t) => {
  const front = await startFilled(t, 50_000);
  const stream = sendOnly(connectTo(t, front), largeList);
  await once(stream, 'response');
  const session = connectTo(t, front);
  const { keys } = front.state.metrics;
  const before = keys.ranges;
  const queued = ask(session, largeList);
  await until('its size is estimated', () => keys.ranges > before);
  t.regex(statusText(await ask(session, { ...largeList, headers: { 'grpc-timeout': '50m' } })), /^4 /);
  t.true(keys.ranges - before <= 2);
  front.kv.apply(put('k2000', 'new'));
  front.kv.compact(front.kv.revision);
  stream.close();
  for (const { body } of [await queued, await ask(session, largeList)])
    t.deepEqual(valuesOf(body), [...values.slice(50), 'new']);
});

test('a client that does not read a range beyond the budget is disconnected', async (t) => {
  const front = await startFilled(t, 50_000, 40);
  const session = connectTo(t, front);
  sendOnly(session, largeList);
  await t.notThrowsAsync(until('the connection is closed', () => session.destroyed));
});

test('a range is served even if its revision is compacted after every page', async (t) => {
  const front = await startFilled(t, 500_000);
  const range = front.kv.range.bind(front.kv);
  front.kv.range = (...args) => {
    front.kv.apply(put('other', ''));
    front.kv.compact(front.kv.revision);
    return range(...args);
  };
  t.deepEqual(valuesOf((await ask(connectTo(t, front), list)).body), values);
});

test('pipelined gateway requests beyond the budget are all served', async (t) => {
  const { hostname, port } = new URL((await startFilled(t, 50_000)).url);
  const socket = connect(Number(port), hostname);
  t.teardown(() => socket.destroy());
  for (const [key, connection] of [
    ['k', 'keep-alive'],
    ['k1050', 'keep-alive'],
    ['k1100', 'close'],
  ] as const) {
    const body = JSON.stringify({ key: btoa(key), range_end: btoa('l') });
    socket.write(
      `POST /v3/kv/range HTTP/1.1\r\nhost: x\r\nconnection: ${connection}\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
    );
  }
  const text = String(Buffer.concat(await socket.toArray()));
  t.deepEqual(
    text.match(/"\d+"}\r\n0\r\n/g)?.map((end) => end.slice(1, 4)),
    ['300', '250', '200'],
  );
});

test('a page ends at its size limit, and keeps the total count', async (t) => {
  const { kv } = await startFilled(t, 50_000);
  const { kvs, more, count } = kv.range(get('k1050', 'l', { limit: 100 }), 10_000);
  t.deepEqual([kvs.length, more, count], [3, true, 250]);
});
