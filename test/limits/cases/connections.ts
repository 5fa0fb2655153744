import { setTimeout as delay } from 'node:timers/promises';
import { frame, preface } from '../../support/raw-http2.ts';
import { sized } from '../../support/size.ts';
import type { Outcome } from '../client.ts';
import type { LimitCase } from '../limit-case.ts';
import { atOnce, inBatches, kibibyte, sendAndWait, spread, watchThroughGateway } from '../loads.ts';
import { whileSuspended } from '../members.ts';
import type { Scene } from '../scene.ts';

const unfinishedGet = 'GET /version HTTP/1.1\r\nHost: localhost\r\n';

/** Reconnects with a random, growing delay, as gRPC clients do. */
async function connectAndRead({ connect }: Scene): Promise<Outcome> {
  for (let backoffMs = 1000; backoffMs < 120_000; backoffMs *= 1.6) {
    const outcome = await (await connect()).get('k');
    if (outcome !== 'closed') return outcome;
    await delay(backoffMs * (0.8 + 0.4 * Math.random()));
  }
  return 'closed';
}

export const connectionCases: readonly LimitCase[] = [
  {
    subject: 'client connections',
    limit: 256,
    openFiles: 512,
    cross: ({ connect }, count) => inBatches(count, 100, async () => (await connect()).get('k')),
    refusal: /^closed$/,
    log: /too many connections are open/,
  },
  {
    subject: 'connections to a metrics URL',
    limit: 64,
    cross: ({ openSocket, leader }, count) =>
      atOnce(count, () =>
        sendAndWait(openSocket(leader.metricsUrl), `${unfinishedGet.replace('version', 'livez')}\r\n`),
      ),
    refusal: /^closed$/,
    log: /too many connections/,
  },
  {
    subject: 'listen backlog',
    limit: 1024,
    async cross(scene, count) {
      const calls = atOnce(count, () => connectAndRead(scene));
      await whileSuspended([scene.leader], () => delay(1000));
      return calls;
    },
  },
  {
    subject: 'TLS handshake',
    variant: 'clients that connect at once',
    limit: 1024,
    tls: true,
    cross: (scene, count) => atOnce(count, () => connectAndRead(scene)),
  },
  {
    // With this many on one thread, each takes seconds for its handshake, and retries at once would displace each
    // other.
    subject: 'TLS handshake',
    variant: 'slow clients that connect at once',
    limit: 1024,
    // Only the larger number fills the limit on any machine. The next case checks the log at both sizes.
    ...sized({ factors: [3] }, { factors: [10], log: /too many connections in their handshake/ }),
    tls: true,
    async cross(scene, count) {
      const outcomes = await atOnce(count, async () => (await scene.connect()).get('k'));
      const answered = outcomes.filter((outcome) => outcome !== 'closed');
      const retried = await inBatches(count - answered.length, 500, () => connectAndRead(scene));
      return [...answered, ...retried];
    },
  },
  {
    subject: 'TLS handshake',
    variant: 'silent connections',
    limit: 1024,
    tls: true,
    cross: ({ openSocket }, count) => atOnce(count, () => sendAndWait(openSocket(), '\x16', 120_000)),
    refusal: /^closed$/,
    log: /too many connections in their handshake.*did not finish the handshake in time/s,
  },
  {
    subject: 'time to start a connection',
    variant: 'first bytes',
    limit: 10_000,
    cross: ({ openSocket }, ms) => sendAndWait(openSocket(), '', ms),
    refusal: /^closed$/,
    log: /sent no request in time/,
  },
  {
    subject: 'time to start a connection',
    variant: 'HTTP/2 settings',
    limit: 10_000,
    cross: ({ openSocket }, ms) =>
      sendAndWait(openSocket(), Buffer.concat([preface, frame('settings', 0, 0, Buffer.of())]), ms),
    refusal: /^closed$/,
    log: /did not acknowledge the HTTP\/2 settings/,
  },
  {
    subject: 'request headers over HTTP/1.1',
    variant: 'size',
    limit: 16 * kibibyte,
    cross: ({ openSocket }, bytes) => sendAndWait(openSocket(), `${unfinishedGet}Cookie: ${'x'.repeat(bytes)}\r\n\r\n`),
    refusal: /^431 /,
    log: /Header overflow/,
  },
  {
    subject: 'request headers over HTTP/1.1',
    variant: 'time',
    limit: 10_000,
    cross: ({ openSocket }, ms) => sendAndWait(openSocket(), unfinishedGet, ms),
    refusal: /^408 /,
    log: /Request timeout/,
  },
  {
    subject: 'idle HTTP/1.1 connection',
    limit: 5000,
    cross: ({ openSocket }, ms) => sendAndWait(openSocket(), `${unfinishedGet}\r\n`, ms),
  },
  {
    subject: 'open gateway streams; other gateway calls',
    limit: 4096,
    cross: (scene, calls) => spread(scene, { calls, perConnection: 1000 }, watchThroughGateway),
    refusal: /^HTTP 429$/,
    log: /too many open streams/,
  },
  {
    subject: "time to send a gateway request's body",
    limit: 60_000,
    cross: ({ openSocket }, ms) =>
      sendAndWait(openSocket(), 'POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n{', ms),
    refusal: /^closed$/,
    log: /did not send its request body in time/,
  },
];
