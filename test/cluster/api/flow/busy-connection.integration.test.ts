import { once } from 'node:events';
import { type ClientHttp2Stream, constants } from 'node:http2';
import test, { type ExecutionContext } from 'ava';
import { kvMethods, watchMethods } from '../../../../cluster/wire/services.ts';
import { Client, encode, type Outcome } from '../../../limits/client.ts';
import { numberedKey, numberedKeys, startInBatches, times } from '../../../limits/loads.ts';
import { callFrames, frame, opening, rawConnection } from '../../../support/raw-http2.ts';
import { recordingLogger } from '../../../support/recording-logger.ts';
import { until } from '../../../support/wait.ts';
import { type FrontOptions, startFront } from '../http/front.ts';

async function start(t: ExecutionContext, options: FrontOptions = {}) {
  const logger = recordingLogger();
  const front = await startFront(t, { logger, ...options });
  const connect = async (): Promise<Client> => {
    const client = new Client(front);
    t.teardown(() => client.session.destroy());
    await client.get('k');
    return client;
  };
  // A busy machine adds warnings about slow requests.
  const log = (): string =>
    logger
      .warnings()
      .filter((line) => /connection|limit/.test(line))
      .join('\n');
  return { url: front.url, client: await connect(), connect, log };
}

/** Starts calls without sending their requests. */
const openCalls = (
  client: Client,
  count: number,
  method: { readonly path: string } = kvMethods.range,
): Promise<ClientHttp2Stream[]> => startInBatches(client, count, () => client.open(method).resume());

const empty = Buffer.of();
const streamId = (n: number): number => 2 * n + 1;
const putFrames = (n: number, value = empty): Buffer =>
  callFrames(streamId(n), kvMethods.put.path, encode(kvMethods.put, { key: numberedKey(n), value }), true);

/**
 * A client that has started `count` calls without their requests. Like a Go client with many goroutines, and unlike
 * Node's, it sends the frames of many calls in one packet.
 */
async function startBusyClient(t: ExecutionContext, count: number, options?: FrontOptions) {
  const { url, client, log } = await start(t, options);
  const socket = await rawConnection(url);
  t.teardown(() => socket.destroy());
  const send = (frames: readonly Buffer[]): void => void socket.write(Buffer.concat(frames));
  send([opening('largest')]);
  await once(socket, 'data');
  send([
    frame('settings', 1, 0, empty),
    ...times(count, (n) => callFrames(streamId(n), kvMethods.put.path, empty, false)),
  ]);
  const countKeys = async (): Promise<number> => Number((await client.ask(kvMethods.range, numberedKeys)).count);
  const untilApplied = (puts: number): Promise<boolean> =>
    until('the puts are applied, or a warning', async () => log() !== '' || (await countKeys()) === puts);
  return { send, untilApplied, log };
}

/** Cancels 200 of the open calls, and starts a put after each. */
const replacements = (open: number): Buffer[] =>
  times(200, (n) => [
    frame('reset', 0, streamId(n), Buffer.of(0, 0, 0, constants.NGHTTP2_CANCEL)),
    putFrames(open + n),
  ]).flat();

const distinct = (outcomes: readonly Outcome[]): Outcome[] => [...new Set(outcomes)];

test.serial('a client with thousands of open calls may replace those that it cancels at once', async (t) => {
  const { send, untilApplied, log } = await startBusyClient(t, 4096);
  send(replacements(4096));
  await untilApplied(200);
  t.is(log(), '');
});

test.serial('a connection that is closed at --max-concurrent-streams is logged with that limit', async (t) => {
  const { send, untilApplied, log } = await startBusyClient(t, 200, { maxStreams: 200 });
  send(replacements(200));
  await untilApplied(200);
  t.regex(log(), /^closed a connection: .*the limit of concurrent calls/);
});

test.serial('more than 5,000 calls of a connection can end at once', async (t) => {
  const { send, untilApplied, log } = await startBusyClient(t, 6000);
  send([putFrames(6000)]);
  await untilApplied(1);
  // A call that ends without a request is answered at once. The large put arrives before those responses are sent.
  send([...times(6000, (n) => frame('data', 1, streamId(n), empty)), putFrames(6001, Buffer.alloc(200_000))]);
  await untilApplied(2);
  t.is(log(), '');
});

test.serial('streams whose headers have to wait get all their responses', async (t) => {
  const { client } = await start(t);
  const create = encode(watchMethods.watch, { createRequest: { key: Buffer.from('k') } });
  const streams = await openCalls(client, 2500, watchMethods.watch);
  const sizes = streams.map(() => 0);
  for (const [n, stream] of streams.entries())
    stream.on('data', ({ length }) => sizes.splice(n, 1, (sizes[n] ?? 0) + length)).write(create);
  await until('all are created', () => sizes.every((size) => size > 0));
  const events = streams.map((stream) => once(stream, 'data'));
  t.is(await client.put('k'), 'OK');
  await Promise.all(events);
  t.is(new Set(sizes).size, 1);
});

test.serial('calls beyond the running ones wait, within the memory for unfinished requests', async (t) => {
  const { client, log } = await start(t, { maxReceivedBytes: 100_000 });
  client.session.settings({ initialWindowSize: 1000 });
  t.is(await client.put('large', 90_000), 'OK');
  // The client reads none of these, so the calls after them keep running.
  const unread = times(40, () => client.send(kvMethods.range, { key: Buffer.from('large') }));
  await once(unread[0] as ClientHttp2Stream, 'response');
  const outcomes = startInBatches(client, 4200, () => client.get('k'));
  await until('calls wait', () => log().includes('the connection has 4096 running calls'));
  const large = times(20, () => client.put('k', 10_000));
  t.regex(await Promise.race(large), /^RESOURCE_EXHAUSTED too many bytes of unfinished requests/);
  for (const stream of unread) stream.resume();
  t.deepEqual(distinct(await outcomes), ['OK']);
  await Promise.all(large);
  t.is(await client.put('k', 90_000), 'OK');
});

test.serial("at the member's limit of open calls, only connections with many are refused", async (t) => {
  const callLimits = { perConnection: 100, perMember: 10, alwaysAllowed: 2 };
  const { client, connect, log } = await start(t, { callLimits });
  const [first] = await openCalls(client, 10);
  t.regex(await client.get('k'), /^RESOURCE_EXHAUSTED too many open calls: this member has 10,/);
  t.like((await once(client.session.request({ ':path': '/health' }).resume(), 'response'))[0], { ':status': 429 });
  t.regex(log(), /refused a call at a limit: too many open calls/);
  t.is(await (await connect()).get('k'), 'OK');
  first?.destroy();
  await until('another call is accepted', async () => (await client.get('k')) === 'OK');
});
