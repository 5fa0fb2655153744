import { once } from 'node:events';
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2';
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { parseAddress } from '../../../cluster/address.ts';
import { Listener } from '../../../cluster/listener/listener.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { TlsMaterial } from '../../../cluster/tls/material.ts';
import { etcdctlFor } from '../../support/etcdctl.ts';
import { fc } from '../../support/fast-check.ts';
import { frame, preface, rawConnection } from '../../support/raw-http2.ts';
import { requires } from '../../support/required-tools.ts';
import { startFront } from '../api/http/front.ts';
import { folderOf, issue, makeAuthority } from '../tls/certificates.ts';

// Clients in Go, as they open a connection: no settings of their own, and then a wait for the server's.

const opening = Buffer.concat([preface, frame('settings', 0, 0, Buffer.alloc(0))]);
const acknowledged = frame('settings', 1, 0, Buffer.alloc(0));
const [endStream, endHeaders, padded, priority] = [1, 4, 8, 32];

/** RFC 7541: POST, http, / by the static table; the authority as it is given. */
const block = (authority: Buffer): Buffer => Buffer.concat([Buffer.of(0x83, 0x86, 0x84), authority]);
/** Put into the table of both sides. */
const named = (authority: string): Buffer => Buffer.concat([Buffer.of(0x41, authority.length), Buffer.from(authority)]);
/** What was put there last. */
const asBefore = Buffer.of(0xbe);

const request = (stream: number, authority: Buffer, flags = 0): Buffer =>
  frame('headers', endStream | endHeaders | flags, stream, block(authority));

const ping = (flags = 0): Buffer => frame('ping', flags, 0, Buffer.from('12345678'));
const anyServer = { rejectUnauthorized: false };

function createTlsMaterial(t: ExecutionContext): TlsMaterial {
  const folder = folderOf(t);
  const material = new TlsMaterial(issue(folder, makeAuthority(folder), { name: 'm1' }), { logger: silentLogger });
  t.teardown(() => material.close());
  return material;
}

async function listening(t: ExecutionContext, scheme = 'http'): Promise<string> {
  const server = createHttp2Server((asked, response) => response.end(asked.headers[':authority'] ?? 'none'));
  const listener = await Listener.open({
    address: parseAddress(`${scheme}://127.0.0.1:0`),
    ...(scheme === 'https' && { tls: { material: createTlsMaterial(t), requireClientCertificate: false } }),
    serveHttp2: (_, transport) => void server.emit('connection', transport),
    settings: { maxConcurrentStreams: 7 },
    serveHttp1: (_, response) => response.end(),
    logger: silentLogger,
    limits: { graceMs: 100, handshakeMs: 2_000 },
  });
  t.teardown(() => listener.close());
  return listener.address.text;
}

async function opened(t: ExecutionContext, url: string): Promise<Socket> {
  const socket = await rawConnection(url, anyServer);
  t.teardown(() => socket.destroy());
  socket.write(opening);
  await once(socket, 'data');
  return socket;
}

/** The bodies of as many answers, as far as they are text. */
async function answers(socket: Socket, count: number): Promise<readonly string[]> {
  let seen = Buffer.alloc(0);
  for (;;) {
    const bodies = bodiesIn(seen);
    if (bodies.length === count) return bodies;
    const [chunk] = (await once(socket, 'data', { signal: AbortSignal.timeout(5_000) })) as [Buffer];
    seen = Buffer.concat([seen, chunk]);
  }
}

function bodiesIn(seen: Buffer): string[] {
  const bodies: string[] = [];
  for (let at = 0; at + 9 <= seen.length;) {
    const [end, type] = [at + 9 + seen.readUIntBE(at, 3), seen[at + 3]];
    if (type === 3) bodies.push('reset');
    if (type === 0 && end > at + 9 && end <= seen.length) bodies.push(seen.toString('utf8', at + 9, end));
    at = end;
  }
  return bodies;
}

const url = 'http://10.0.0.1:2379';

test('a URL as :authority is accepted, also in later references to it', async (t) => {
  const socket = await opened(t, await listening(t));
  socket.write(Buffer.concat([acknowledged, request(1, named(url))]));
  t.deepEqual(await answers(socket, 1), ['etcd']);
  socket.write(Buffer.concat([request(3, asBefore), request(5, asBefore)]));
  t.deepEqual(await answers(socket, 2), ['etcd', 'etcd']);
});

test('an invalid :authority is replaced each time, also after a long wait and pings', async (t) => {
  const socket = await opened(t, await listening(t));
  socket.write(Buffer.concat([acknowledged, ping(0)]));
  t.deepEqual(await once(socket, 'data'), [ping(1)]);
  await delay(2_200);
  for (const stream of [1, 3]) {
    socket.write(request(stream, named(`#initially=[${url}]`)));
    t.deepEqual(await answers(socket, 1), ['etcd']);
  }
});

test('it may arrive byte by byte, before the SETTINGS acknowledgement, and with a priority', async (t) => {
  const socket = await opened(t, await listening(t));
  const withPriority = Buffer.concat([Buffer.alloc(5), block(named(url))]);
  const first = frame('headers', endStream | endHeaders | priority, 1, withPriority);
  const window = frame('windowUpdate', 0, 0, Buffer.of(0, 0, 0, 1));
  for (const byte of Buffer.concat([window, first, request(3, asBefore), acknowledged])) socket.write(Buffer.of(byte));
  t.deepEqual(await answers(socket, 2), ['etcd', 'etcd']);
});

test('other values of :authority are not changed', async (t) => {
  const at = await listening(t);
  for (const authority of ['10.0.0.1:2379', 'http', 'http:80']) {
    const socket = await opened(t, at);
    socket.write(Buffer.concat([acknowledged, request(1, named(authority))]));
    t.deepEqual(await answers(socket, 1), [authority]);
  }
  const socket = await opened(t, at);
  const withPadding = Buffer.concat([Buffer.of(2), block(named('a')), Buffer.alloc(2)]);
  socket.write(Buffer.concat([acknowledged, frame('headers', endStream | endHeaders | padded, 1, withPadding)]));
  t.deepEqual(await answers(socket, 1), ['a']);
});

test('a client that sends its first request late is served', async (t) => {
  const socket = await opened(t, await listening(t));
  socket.write(acknowledged);
  await delay(1_200);
  socket.write(request(1, named('a')));
  t.deepEqual(await answers(socket, 1), ['a']);
});

test('a client that acknowledges SETTINGS late is served', async (t) => {
  const socket = await opened(t, await listening(t));
  await delay(1_200);
  socket.write(Buffer.concat([acknowledged, request(1, named('a'))]));
  t.deepEqual(await answers(socket, 1), ['a']);
});

test('a client that never acknowledges SETTINGS is disconnected', async (t) => {
  const socket = await opened(t, await listening(t));
  socket.write(request(1, named(url)));
  await once(socket, 'close', { signal: AbortSignal.timeout(5_000) });
  t.true(socket.destroyed);
});

for (const scheme of ['http', 'https'])
  test(`over ${scheme}, pings may arrive together with the first request`, async (t) => {
    const at = await listening(t, scheme);
    const openings = [
      [acknowledged, ping(), request(1, named('etcd'))],
      [ping(), ping(), request(1, named('etcd')), acknowledged, ping()],
      [acknowledged, ping(), request(1, named(url))],
    ];
    for (const frames of openings) {
      const socket = await opened(t, at);
      socket.write(Buffer.concat(frames));
      t.deepEqual(await answers(socket, 1), ['etcd']);
    }
  });

const survivesAnyOpening = test.macro(async (t, scheme: string) => {
  const at = await listening(t, scheme);
  const types = fc.constantFrom('data', 'headers', 'settings', 'windowUpdate');
  const piece = fc.oneof(
    fc.constantFrom(ping(), request(1, named('a'))),
    fc
      .record({ type: types, flags: fc.nat(255), payload: fc.uint8Array({ maxLength: 40 }) })
      .map(({ type, flags, payload }) => frame(type as 'data', flags, 1, payload)),
    fc
      .record({ flags: fc.nat(255), payload: fc.uint8Array({ maxLength: 40 }) })
      .map(({ flags, payload }) => frame('headers', flags, 1, block(Buffer.concat([named(url), payload])))),
    fc.uint8Array({ maxLength: 60 }).map((bytes) => Buffer.from(bytes)),
  );
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 6 }), fc.boolean(), async (pieces, waits) => {
      const socket = await rawConnection(at, anyServer);
      socket.write(waits ? opening : Buffer.concat([opening, acknowledged, ...pieces]));
      await once(socket, 'data');
      socket.write(Buffer.concat([acknowledged, ...pieces]));
      socket.end();
    }),
    { numRuns: 200 },
  );
  const client = connectHttp2(at, anyServer);
  t.teardown(() => client.close());
  const stream = client.request({ ':path': '/' });
  const [headers] = await once(stream, 'response');
  t.is(headers[':status'], 200);
});

test('whatever follows, other clients are not affected', survivesAnyOpening, 'http');
test('whatever follows over TLS, other clients are not affected', survivesAnyOpening, 'https');

requires('etcdctl').test('etcdctl can use single members by their URLs', async (t) => {
  const { url: endpoint } = await startFront(t);
  const etcdctl = etcdctlFor({ endpoints: [endpoint] });
  for (const words of [['endpoint', 'status'], ['endpoint', 'hashkv'], ['defrag']]) {
    const stdout = await etcdctl(...words);
    t.true(stdout.includes(endpoint), stdout);
  }
});
