import { once } from 'node:events';
import { createSecureServer, type ServerHttp2Session } from 'node:http2';
import { type AddressInfo, createConnection, type Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { TerminationDetector } from '../../../../cluster/api/grpc/termination.ts';
import type { WatchHub } from '../../../../cluster/watch/watch-hub.ts';
import { watchMethods } from '../../../../cluster/wire/services.ts';
import { bytes } from '../../../support/bytes.ts';
import { testAuthority } from '../../../support/certificates.ts';
import { callFrames, frame, opening, rawConnection } from '../../../support/raw-http2.ts';
import { until, within } from '../../../support/wait.ts';
import { startFront } from '../http/front.ts';
import { framed } from '../raw-calls.ts';

const settingsAck = frame('settings', 1, 0, Buffer.of());

interface Connected {
  readonly client: Socket;
  readonly session: ServerHttp2Session;
  readonly detector: TerminationDetector;
}

async function connect(t: ExecutionContext): Promise<Connected> {
  const tls = await (await testAuthority(t)).server();
  const server = createSecureServer({ ...tls, maxSessionMemory: 256 }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const [[socket], [session], client] = await Promise.all([
    once(server, 'secureConnection'),
    once(server, 'session'),
    rawConnection(url, { ca: tls.ca }),
  ]);
  t.teardown(() => {
    client.destroy();
    socket.destroy();
    server.close();
  });
  client.write(Buffer.concat([opening('largest'), settingsAck]));
  await once(session, 'localSettings');
  return { client, session, detector: new TerminationDetector(session, socket) };
}

async function checkRepeatedly(detector: TerminationDetector): Promise<boolean> {
  const results: boolean[] = [];
  await until('all checks', () => results.push(detector.check()) === 50);
  return results.includes(true);
}

test('a session that nghttp2 has terminated is detected', async (t) => {
  const { client, session, detector } = await connect(t);
  client.write(frame('settings', 0, 0, Buffer.alloc(600)));
  // Later versions of Node may close the session themselves.
  t.true(await until('the detection', () => detector.check() || session.destroyed));
});

test('so is one that is terminated before it has acknowledged a probe', async (t) => {
  const { client, session, detector } = await connect(t);
  t.false(await checkRepeatedly(detector));
  client.write(frame('settings', 0, 0, Buffer.alloc(600)));
  t.true(await until('the detection', () => detector.check() || session.destroyed));
});

test('an idle session is probed once, and may take any time to acknowledge', async (t) => {
  const { client, session, detector } = await connect(t);
  t.false(await checkRepeatedly(detector));
  t.true(session.pendingSettingsAck);
  client.write(settingsAck);
  await once(session, 'localSettings');
  t.false(await checkRepeatedly(detector));
  t.false(session.pendingSettingsAck);
});

test('a session whose client does not read is not taken for terminated', async (t) => {
  const { client, session, detector } = await connect(t);
  client.write(callFrames(1, '/', Buffer.of(0), true));
  const [stream] = await once(session, 'stream');
  stream.on('error', () => undefined).respond();
  stream.end(Buffer.alloc(32 << 20));
  t.false(await checkRepeatedly(detector));
  t.not(session.state.outboundQueueSize, 0);
});

test('a stop does not wait for a client whose reset was noticed by a write', async (t) => {
  const authority = await testAuthority(t);
  const { url, front, state } = await startFront(t, { authority });
  const socket = createConnection(Number(new URL(url).port), '127.0.0.1');
  const client = await rawConnection(url, { ...(await authority.client('root')), socket });
  const { path, requestSerialize } = watchMethods.watch;
  const watch = framed(requestSerialize({ createRequest: { key: bytes('key') } }));
  client.write(Buffer.concat([opening('largest'), callFrames(1, path, watch, false)]));
  await until('the watch is open', () => (state.watches as WatchHub).size.watchers === 1);
  // The member acknowledges the PING before it reads the reset.
  client.write(frame('ping', 0, 0, Buffer.alloc(8)));
  socket.resetAndDestroy();
  await t.notThrowsAsync(within('the stop ends', front.close(3_600_000), 20_000));
});
