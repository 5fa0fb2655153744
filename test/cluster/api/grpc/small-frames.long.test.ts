import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { connect } from '../../../../cluster/client/client.ts';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { kvMethods, leaseMethods } from '../../../../cluster/wire/services.ts';
import { callFrames, frame, opening, rawConnection } from '../../../support/raw-http2.ts';
import { framed } from '../raw-calls.ts';

const program = fileURLToPath(new URL('front-process.ts', import.meta.url));

/** Each byte in a DATA frame of its own. */
function inBytes(stream: number, content: Buffer): Buffer {
  const one = frame('data', 0, stream, Buffer.of(0));
  const all = Buffer.alloc(one.length * content.length, one);
  for (const [at, byte] of content.entries()) all[(at + 1) * one.length - 1] = byte;
  return all;
}

const put = framed(etcdserverpb.PutRequest.encode({ key: Buffer.of(1), value: Buffer.alloc(1_000_000) }).finish());
const keepAlive = framed(etcdserverpb.LeaseKeepAliveRequest.encode({ ID: 5 }).finish());
const keepAlives = Buffer.alloc(250_000 - (250_000 % keepAlive.length), keepAlive);

const unfinished = (): Buffer =>
  Buffer.concat([callFrames(1, kvMethods.put.path, Buffer.of(0), false), inBytes(1, put.subarray(1, -1))]);
/** No answer is read, so the requests behind the first ones wait: as many as the windows let in. */
const unread = (): Buffer =>
  Buffer.concat(
    Array.from({ length: 16 }, (_, n) => 2 * n + 1).flatMap((stream) => [
      callFrames(stream, leaseMethods.leaseKeepAlive.path, keepAlive, false),
      inBytes(stream, keepAlives),
    ]),
  );

for (const [what, window, bytes] of [
  ['a large request', 'largest', unfinished],
  ['streams of requests that wait', 'none', unread],
] as const) {
  test(`a small heap is enough for ${what} in frames of one byte`, async (t) => {
    const child = fork(program, {
      execArgv: ['--max-old-space-size=80'],
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    t.teardown(() => child.kill());
    const [url] = (await once(child, 'message')) as [string];
    const socket = await rawConnection(url);
    t.teardown(() => socket.destroy());
    socket.resume().write(opening(window));
    const acknowledgement = frame('settings', 1, 0, Buffer.alloc(0));
    await once(socket, 'data');
    socket.write(acknowledgement);
    const gone = once(child, 'exit').then(() => 'gone');
    // What is answered behind all of it says that all of it has been read.
    socket.write(bytes());
    const ping = frame('ping', 0, 0, Buffer.from('all read'));
    const answered = new Promise<string>((resolve) => {
      socket.on('data', (chunk: Buffer) => chunk.includes('all read') && resolve('answered'));
    });
    socket.write(ping);
    t.is(await Promise.race([answered, gone]), 'answered');
    const client = connect({ endpoints: [url] });
    t.teardown(() => client.close());
    await client.put('k', 'v');
    t.is((await client.get('k'))?.value.toString(), 'v');
  });
}
