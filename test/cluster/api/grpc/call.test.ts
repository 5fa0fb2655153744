import { once } from 'node:events';
import { type ClientHttp2Stream, connect, createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { StreamBudget } from '../../../../cluster/api/flow/open-streams.ts';
import { UnfinishedRequests } from '../../../../cluster/api/flow/unfinished-requests.ts';
import { GrpcCall } from '../../../../cluster/api/grpc/call.ts';
import { Connection } from '../../../../cluster/api/grpc/connection.ts';
import { callLimits, streamLimits } from '../../../../cluster/api/limits.ts';
import { RateLimitedLog, silentLogger } from '../../../../cluster/logger.ts';
import { heldAnswers } from '../flow/readers.ts';
import { framed } from '../raw-calls.ts';

/** A call as its handler sees it, and its stream as the client has it. */
async function openCall(
  t: ExecutionContext,
  metadata: Record<string, string> = {},
): Promise<{ call: GrpcCall; stream: ClientHttp2Stream }> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  session.on('error', () => undefined);
  t.teardown(() => {
    session.destroy();
    server.close();
  });
  const arrived = once(server, 'stream');
  const stream = session.request({ ':method': 'POST', ':path': '/a/b', 'content-type': 'application/grpc' });
  stream.on('error', () => undefined).end();
  const [incoming, headers] = await arrived;
  incoming.on('error', () => undefined).resume();
  return {
    call: new GrpcCall(
      incoming,
      { ...headers, ...metadata },
      new Connection(incoming.session, incoming.session.socket, {
        held: heldAnswers(),
        received: new UnfinishedRequests(1024 ** 2),
        streams: new StreamBudget('streams', streamLimits),
        calls: new StreamBudget('calls', callLimits),
        log: new RateLimitedLog(silentLogger),
      }),
    ),
    stream,
  };
}

test('a call stops waiting at its deadline, even while a blocked event loop delays the timer', async (t) => {
  const { call } = await openCall(t, { 'grpc-timeout': '5m' });
  for (const busyUntil = performance.now() + 10; performance.now() < busyUntil;);
  t.false(call.isWaiting);
});

const answer = framed(Buffer.alloc(64 * 1024));

test('a handler is paused while the client does not read, and nothing is lost', async (t) => {
  const { call, stream } = await openCall(t);
  let written = 0;
  const all = (async () => {
    for (; written < 50; written++) await call.write(answer);
    call.end();
  })();
  await once(stream, 'response');
  for (let turns = 0; turns < 20; turns++) await new Promise((resolve) => setImmediate(resolve));
  t.true(written < 10, `${written} were written`);
  const trailers = once(stream, 'trailers');
  const bytes = (await stream.toArray()).reduce((sum: number, chunk: Buffer) => sum + chunk.length, 0);
  await all;
  t.is(bytes, 50 * answer.length);
  t.is((await trailers)[0]['grpc-status'], '0');
});

test('a handler that waits for a slow client is told when the client disconnects', async (t) => {
  const { call, stream } = await openCall(t);
  const all = (async () => {
    for (let n = 0; n < 50; n++) await call.write(answer);
  })();
  await once(stream, 'response');
  stream.close();
  await t.throwsAsync(all, { name: 'AbortError' });
  t.true(call.over);
  t.true(call.signal.aborted);
  call.answer(answer);
  call.end({ code: 13, text: 'is not sent' });
});
