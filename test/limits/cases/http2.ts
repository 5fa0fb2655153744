import type { ClientHttp2Stream } from 'node:http2';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { kvMethods, leaseMethods, watchMethods } from '../../../cluster/wire/services.ts';
import { callFrames, frame, opening } from '../../support/raw-http2.ts';
import { type Client, encode, type Outcome, outcomeOf } from '../client.ts';
import type { LimitCase } from '../limit-case.ts';
import { atOnce, inBatches, kibibyte, openWatch, sendAndWait, startInBatches, times } from '../loads.ts';
import type { Scene } from '../scene.ts';

const frequentChecks = ['--grpc-keepalive-timeout=1s'];
const unknownMethod = { ...kvMethods.put, path: '/etcdserverpb.KV/Unknown' };
const empty = Buffer.of();
const cancelCode = Buffer.of(0, 0, 0, 8);
const streamId = (n: number): number => 2 * n + 1;
const startCall = (n: number): Buffer => callFrames(streamId(n), kvMethods.range.path, empty, false);
const cancelledCall = (n: number): Buffer => Buffer.concat([startCall(n), frame('reset', 0, streamId(n), cancelCode)]);
const manyHeaders = (count: number, bytes = 1): Record<string, string> =>
  Object.fromEntries(times(count, (n) => [`x-${n}`, 'a'.repeat(bytes)]));

/** For what no HTTP/2 library sends. */
const sendFrames = ({ openSocket }: Scene, frames: readonly Buffer[]): Promise<Outcome> =>
  sendAndWait(openSocket(), Buffer.concat([opening('largest'), ...frames]), 15_000);

/** Like `KeepAliveOnce` of etcd's Go client. */
async function renewOnce(client: Client): Promise<Outcome> {
  if (!client.isOpen) return 'closed';
  const cancel = new AbortController();
  const stream = client.open(leaseMethods.leaseKeepAlive, {}, cancel.signal);
  stream.once('data', () => cancel.abort()).write(encode(leaseMethods.leaseKeepAlive, {}));
  await new Promise((resolve) => stream.once('close', resolve));
  return cancel.signal.aborted ? 'OK' : 'closed';
}

/** Returns when the whole request is sent, which is later than its refusal. */
async function sendRefusedRequest(client: Client): Promise<Outcome> {
  if (!client.isOpen) return 'closed';
  const stream = client.send(unknownMethod, { value: Buffer.alloc(64 * kibibyte) }).resume();
  const outcome = outcomeOf(stream);
  await new Promise((resolve) => stream.once('close', resolve));
  return outcome;
}

/** Cancels `count` calls beyond the 500 a second that are always allowed, which on a slow machine are most of them. */
async function cancelCalls({ client }: Scene, count: number): Promise<Outcome> {
  const began = performance.now();
  const allowed = (): number => (500 * (performance.now() - began)) / 1000;
  for (let sent = 0; sent < count + allowed() && client.isOpen; sent += 100) {
    const streams = times(100, () => client.open(watchMethods.watch));
    await client.get('k');
    // Leaves the callback of Node's HTTP/2 client before destroying its streams.
    await nextTurn();
    for (const stream of streams) stream.destroy(new Error('cancelled'));
    await nextTurn();
  }
  return client.get('k');
}

export const cancellationCases: readonly LimitCase[] = [
  {
    subject: 'cancelled calls per connection',
    variant: 'ignoring GOAWAY, with a running call',
    limit: 10_000,
    flags: frequentChecks,
    cross: (scene, count) => sendFrames(scene, [startCall(0), ...times(count, (n) => cancelledCall(n + 1))]),
    // Older versions of nghttp2 ignore the further streams, and let the call continue.
    refusal: /^closed$|^still open$/,
    log: /closed a connection/,
  },
  {
    subject: 'cancelled calls per connection',
    variant: 'in batches',
    limit: 10_000,
    cross: cancelCalls,
    refusal: /^closed$/,
    log: /the client cancels too many calls/,
  },
  {
    subject: 'cancelled calls per connection',
    variant: 'ignoring GOAWAY',
    limit: 10_000,
    cross: (scene, count) => sendFrames(scene, times(count, cancelledCall)),
    refusal: /^closed$/,
    log: /closed a connection/,
  },
];

export const http2Cases: readonly LimitCase[] = [
  {
    subject: 'cancelled calls per connection',
    variant: 'after their response',
    limit: 10_000,
    cross: ({ client }, count) => inBatches(count, 100, () => renewOnce(client)),
  },
  {
    subject: 'running calls per connection, without streams',
    limit: 4096,
    cross: ({ client }, count) => startInBatches(client, count, () => client.put('k')),
  },
  {
    subject: 'open calls per connection, with streams',
    limit: 36_864,
    factors: [1.05],
    async cross({ client }, count) {
      const streams = await startInBatches(client, count, () => client.open(kvMethods.range).resume());
      const request = encode(kvMethods.range, { key: Buffer.from('k'), serializable: true });
      return inBatches(count, 1000, (n) => outcomeOf((streams[n] as ClientHttp2Stream).end(request)));
    },
  },
  {
    subject: 'open calls of all connections, without streams',
    limit: 65_536,
    factors: [1],
    async cross({ connect }, count) {
      const clients = await atOnce(4, () => connect());
      for (const client of clients) await startInBatches(client, count / 4, () => client.open(kvMethods.range));
      return atOnce(4, (n) => (clients[n] as Client).get('k'));
    },
    refusal: /^RESOURCE_EXHAUSTED too many open calls: this member/,
    log: /too many open calls/,
  },
  {
    subject: 'open streams per connection',
    variant: 'below the limit',
    limit: 32_768,
    factors: [1],
    // A batch is less than the 5,000 frames that Node's client queues.
    cross: async ({ client }, count) => [
      ...(await inBatches(count, 4800, () => openWatch(client))),
      await client.put('k'),
    ],
  },
  {
    subject: 'open streams per connection',
    limit: 32_768,
    cross: async ({ client }, count) => [
      ...(await inBatches(count, 1000, () => openWatch(client))),
      await client.put('k'),
    ],
    refusal: /^RESOURCE_EXHAUSTED too many open streams: this connection/,
    log: /too many open streams/,
  },
  {
    subject: 'open streams of all connections',
    limit: 65_536,
    factors: [1.125],
    async cross({ connect }, count) {
      const clients = await atOnce(4, () => connect());
      return inBatches(count, 1000, (n) => openWatch(clients[n % clients.length] as Client));
    },
    refusal: /^RESOURCE_EXHAUSTED too many open streams: this member/,
    log: /too many open streams/,
  },
  {
    subject: 'request headers over HTTP/2',
    variant: 'size',
    limit: 64 * kibibyte,
    cross: ({ client }, bytes) => client.get('k', manyHeaders(64, bytes / 64)),
    refusal: /^reset with code 11$|^closed$/,
  },
  {
    subject: 'request headers over HTTP/2',
    variant: 'fields',
    limit: 128,
    cross: ({ client }, count) => client.get('k', manyHeaders(count)),
    refusal: /^reset with code 11$/,
  },
  {
    subject: 'invalid frames',
    variant: 'data of calls that were refused early',
    limit: 1000,
    flags: frequentChecks,
    cross: ({ client }, count) => inBatches(count, 50, () => sendRefusedRequest(client)),
    refusal: /^UNIMPLEMENTED/,
  },
  {
    subject: 'rejected streams',
    variant: 'too many header fields',
    limit: 100,
    flags: frequentChecks,
    cross: ({ client }, count) => inBatches(count, 10, () => client.get('k', manyHeaders(200))),
    refusal: /^reset with code 11$/,
  },
  {
    subject: 'rejected streams',
    limit: 1000,
    flags: [...frequentChecks, '--max-concurrent-streams=10'],
    cross: (scene, count) => sendFrames(scene, times(count, startCall)),
    refusal: /^closed$/,
    log: /closed a connection/,
  },
  {
    subject: 'unacknowledged pings and settings',
    variant: 'pings',
    limit: 1000,
    cross: (scene, count) =>
      sendFrames(
        scene,
        times(count, () => frame('ping', 0, 0, Buffer.alloc(8))),
      ),
    refusal: /^closed$/,
    log: /closed a connection.*1,000 pings and settings/,
  },
  {
    subject: 'unacknowledged pings and settings',
    variant: 'settings',
    limit: 1000,
    cross: (scene, count) =>
      sendFrames(
        scene,
        times(count, () => frame('settings', 0, 0, empty)),
      ),
    refusal: /^closed$/,
    log: /closed a connection/,
  },
  {
    subject: "the member's outstanding pings",
    limit: 10,
    flags: ['--grpc-keepalive-interval=50ms', '--grpc-keepalive-timeout=5s'],
    factors: [10],
    cross: (scene) => sendFrames(scene, []),
    refusal: /^closed$/,
    log: /did not acknowledge a keepalive ping/,
  },
  {
    subject: 'entries of a SETTINGS frame',
    flags: frequentChecks,
    limit: 32,
    cross: (scene, count) => sendFrames(scene, [frame('settings', 0, 0, Buffer.alloc(6 * count))]),
    refusal: /^closed$/,
    log: /closed a connection/,
  },
  {
    subject: 'frame size',
    flags: frequentChecks,
    limit: 16 * kibibyte,
    cross: (scene, bytes) => sendFrames(scene, [startCall(0), frame('data', 0, streamId(0), Buffer.alloc(bytes))]),
    refusal: /^closed$/,
    log: /closed a connection/,
  },
  {
    subject: 'invalid frames',
    flags: frequentChecks,
    limit: 1000,
    cross: (scene, count) =>
      sendFrames(scene, [startCall(0), ...times(count, () => frame('data', 0, streamId(0), empty))]),
    refusal: /^closed$/,
    log: /closed a connection.*1,000 invalid HTTP\/2 frames/,
  },
];
