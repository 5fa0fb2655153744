import type { ClientHttp2Stream } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import { kvMethods, watchMethods } from '../../../cluster/wire/services.ts';
import { until } from '../../support/wait.ts';
import { type Client, encode, type Outcome, onResponses, outcomeOf } from '../client.ts';
import type { LimitCase } from '../limit-case.ts';
import { atOnce, fill, inBatches, kibibyte, mebibyte, numberedKey, numberedKeys, spread } from '../loads.ts';

const firstKey = { key: numberedKey(0) };
const stalled = /closed a connection that does not read/;

/** Reads a response only after `pause`. */
async function readAfter(pause: Promise<unknown>, stream: ClientHttp2Stream): Promise<Outcome> {
  const outcome = outcomeOf(stream);
  await pause;
  stream.resume();
  return outcome;
}

/** Watches the numbered keys from the first revision, and reads `events` of them after `pause`. */
async function watchAfter(pause: Promise<unknown>, client: Client, events: number): Promise<Outcome> {
  const stream = client.open(watchMethods.watch);
  const failure = outcomeOf(stream);
  stream.write(encode(watchMethods.watch, { createRequest: { ...numberedKeys, startRevision: 1 } }));
  await pause;
  let missing = events;
  const complete = new Promise<Outcome>((resolve) => {
    onResponses(stream, watchMethods.watch, (response) => {
      missing -= response.events.length;
      if (missing === 0) resolve('OK');
    });
  });
  return Promise.race([complete, failure]);
}

export const responseCases: readonly LimitCase[] = [
  {
    subject: "keys that a connection's pending writes return",
    limit: 256,
    cross: ({ client }, count) => atOnce(count, () => client.call(kvMethods.put, { ...firstKey, prevKv: true })),
  },
  {
    subject: 'ranges being built or sent',
    limit: 128,
    async cross(scene, mebibytes) {
      await fill(scene.client, 128, 64 * kibibyte);
      return spread(scene, { calls: mebibytes / 8, perConnection: 1 }, (client) =>
        client.call(kvMethods.range, numberedKeys),
      );
    },
  },
  {
    subject: 'the same, per connection',
    limit: 2,
    async cross({ client }, mebibytes) {
      await fill(client, 1024, kibibyte);
      return atOnce(mebibytes, () => readAfter(delay(1000), client.send(kvMethods.range, numberedKeys)));
    },
  },
  {
    subject: 'other unread unary responses per connection',
    limit: 2,
    async cross({ client }, mebibytes) {
      await fill(client, 1, mebibyte / 2);
      return atOnce(2 * mebibytes, () => readAfter(delay(1000), client.send(kvMethods.range, firstKey)));
    },
  },
  {
    subject: 'other unread responses of all connections',
    limit: 128,
    async cross(scene, mebibytes) {
      await fill(scene.client, 1, mebibyte / 2);
      return spread(scene, { calls: 2 * mebibytes, perConnection: 4 }, (client) =>
        readAfter(delay(1000), client.send(kvMethods.range, firstKey)),
      );
    },
  },
  {
    subject: 'time without reading a response',
    limit: 5000,
    async cross(scene, ms) {
      await fill(scene.client, 128, 64 * kibibyte);
      const pause = Promise.all([
        delay(ms),
        until('a connection is closed', () => stalled.test(scene.leader.readLog())),
      ]);
      return spread(scene, { calls: 32, perConnection: 1 }, (client) =>
        readAfter(pause, client.send(kvMethods.range, numberedKeys)),
      );
    },
    refusal: /^closed$/,
    log: stalled,
  },
  {
    subject: 'unsent events of a watch stream',
    limit: 16_384,
    cross: ({ client }, events) => watchAfter(fill(client, events, 64), client, events),
  },
  {
    subject: 'memory of an HTTP/2 session',
    variant: 'one large event for many watch streams',
    limit: 128,
    factors: [4, 10],
    async cross({ client }, mebibytes) {
      const written = delay(2000).then(() => fill(client, 1, mebibyte));
      const reads = written.then(() => inBatches(200, 50, () => client.get('k')));
      const pause = written.then(() => delay(1000));
      const watches = await atOnce(mebibytes, () => watchAfter(pause, client, 1));
      return [...(await reads), ...watches];
    },
  },
];
