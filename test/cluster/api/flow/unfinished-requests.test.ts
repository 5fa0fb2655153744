import { once } from 'node:events';
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import { connect, type Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { kvMethods, watchMethods } from '../../../../cluster/wire/services.ts';
import { callFrames, opening, rawConnection } from '../../../support/raw-http2.ts';
import { until } from '../../../support/wait.ts';
import { startFront, type TestFront } from '../http/front.ts';
import { ask, framed, openSession, statusText } from '../raw-calls.ts';
import { connectTo } from './calls.ts';

const { put } = kvMethods;
const putOf = (bytes: number): Buffer =>
  framed(etcdserverpb.PutRequest.encode({ key: Buffer.from('k'), value: Buffer.alloc(bytes) }).finish());
const refusal = 'too many bytes of unfinished requests, most of them on this connection';

const sessionOf = (t: ExecutionContext, front: TestFront): ClientHttp2Session =>
  openSession(t, { ...front, endpoint: front.url });

/** Says all of a request but its last byte. Gives how it was refused, should it be. */
function unfinished(session: ClientHttp2Session, path: string, message: Buffer) {
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
  const stream: ClientHttp2Stream = session.request(headers);
  stream.on('error', () => undefined).resume();
  stream.write(message.subarray(0, -1));
  const refused = once(stream, 'response').then(([seen]: IncomingHttpHeaders[]) =>
    decodeURIComponent(String(seen?.['grpc-message'])),
  );
  return { stream, refused };
}

for (const [what, path] of [
  ['requests', put.path],
  ['messages of streams', watchMethods.watch.path],
] as const) {
  test(`a client with many unfinished ${what} is refused at a limit; others continue, and so does it after cancelling some`, async (t) => {
    const front = await startFront(t, { maxReceivedBytes: 1024 ** 2 });
    const [hog, bystander] = [sessionOf(t, front), sessionOf(t, front)];
    const large = putOf(700_000);
    const begun = [1, 2].map(() => unfinished(hog, path, large));
    t.is(await Promise.race(begun.map(({ refused }) => refused)), refusal);
    for (let times = 0; times < 3; times++) {
      t.is(statusText(await ask(bystander, { path: put.path, chunks: [putOf(300_000)] })), '0');
    }
    // One of them lives on until it is given up.
    const living = await until('the other is closed', () => {
      const open = begun.filter(({ stream }) => !stream.destroyed);
      return open.length === 1 ? open : undefined;
    });
    const closed = living.map(({ stream }) => once(stream, 'close'));
    for (const { stream } of living) stream.close();
    await Promise.all(closed);
    const again = { path: put.path, chunks: [large.subarray(0, 300_000), large.subarray(300_000)] };
    t.is(statusText(await ask(hog, again)), '0');
  });
}

test('thousands of unfinished calls do not affect other calls on their connection or other connections', async (t) => {
  const front = await startFront(t);
  const socket = await rawConnection(front.url);
  t.teardown(() => socket.destroy());
  socket.resume().write(opening('largest'));
  for (let stream = 1; stream <= 2 * 3000; stream += 2) {
    const { path } = stream % 4 === 1 ? put : watchMethods.watch;
    socket.write(callFrames(stream, path, Buffer.of(0, 0, 0), false));
  }
  socket.write(callFrames(6001, put.path, putOf(10), true));
  await until('the last call is answered', () => front.kv.revision >= 2);
  t.is(statusText(await ask(sessionOf(t, front), { path: put.path, chunks: [putOf(10)] })), '0');
});

/** Opens a connection of HTTP/1.1 and says this. */
function say(t: ExecutionContext, { url }: TestFront, text: string): Socket {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname).on('error', () => undefined);
  t.teardown(() => socket.destroy());
  socket.write(text);
  return socket.resume();
}

const head = (path: string): string => `POST ${path} HTTP/1.1\r\nhost: x\r\ncontent-length: 1000\r\n\r\n`;

for (const [what, text] of [
  ['that never comes', head('/v3/kv/put')],
  ['of a stream whose first message never comes', head('/v3/watch')],
  ['of a stream that ends in the middle of a message', `${head('/v3/watch')}{"create_request":{"key":"aw=="}} {"cre`],
] as const) {
  test(`a request body ${what} ends its connection after some time`, async (t) => {
    t.timeout(10_000);
    const front = await startFront(t, { bodyMs: 100 });
    await once(say(t, front, text), 'close');
    t.pass();
  });
}

test('a JSON stream stays open after its first message, however long nothing follows', async (t) => {
  const bodyMs = 100;
  const front = await startFront(t, { bodyMs });
  let heard = '';
  const socket = say(t, front, `${head('/v3/watch')}{"create_request":{"key":"aw=="}}\n`);
  socket.on('data', (chunk: Buffer) => {
    heard += chunk.toString();
  });
  await until('the watch is there', () => heard.includes('"created":true'));
  // Another that is silent from the beginning shows that the time is over.
  await once(say(t, front, head('/v3/watch')), 'close');
  await front.client().put('k', 'v');
  await until('the event comes', () => heard.includes('"value":"dg=="'));
  t.false(socket.destroyed);
});

test('an unfinished request body over HTTP/2 ends its stream after some time', async (t) => {
  t.timeout(10_000);
  const session = connectTo(t, await startFront(t, { bodyMs: 100 }));
  const stream = session.request({ ':method': 'POST', ':path': '/v3/kv/put' });
  stream.write('{');
  await once(stream, 'error');
  t.false(session.destroyed);
});
