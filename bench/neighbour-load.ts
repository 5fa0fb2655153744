// Misbehaving clients, in a separate process that runs until it is killed: `node bench/neighbour-load.ts '{…}'`
// prints "ready" once all are connected.
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { callFrames, opening, rawConnection } from '../test/support/raw-http2.ts';
import { type Access, call, connectAll, type Request } from './client.ts';
import { put, range } from './requests.ts';

/** Idle connections, unfinished handshakes, unfinished calls, requests without their last byte, or unread responses. */
export type Misbehaviour = 'idle' | 'handshake' | 'half-open' | 'half-said' | 'unread-list' | 'unread-value';

export interface NeighbourOptions extends Access {
  readonly badly: Misbehaviour;
  readonly connections: number;
  /** Per connection. */
  readonly calls: number;
}

const options = JSON.parse(process.argv[2] ?? '') as NeighbourOptions;
const url = `https://${options.endpoints[0]}`;
const tls = { ca: readFileSync(options.ca), cert: readFileSync(options.cert), key: readFileSync(options.key) };

const listed = 4000;
/** Slightly below the size limit for requests. */
const requestBytes = 1_400_000;
/** The number of connections that are opened at the same time. */
const batch = 50;

const putOf = (key: string, valueBytes: number): Request => put(Buffer.from(key), Buffer.alloc(valueBytes));

/** The calls of each connection, and whether the request is finished. */
const calls: Readonly<
  Record<Exclude<Misbehaviour, 'idle' | 'handshake' | 'half-said'>, readonly [Request, isOver: boolean]>
> = {
  'half-open': [{ ...putOf('', 0), frame: Buffer.alloc(0) }, false],
  'unread-list': [range({ key: Buffer.from('neighbours/list/'), rangeEnd: Buffer.from('neighbours/list0') }), true],
  'unread-value': [range({ key: Buffer.from('neighbours/value') }), true],
};

/** Creates the data for unread responses: a value of 1 MB, and 1 MB of small values. */
async function fill(): Promise<void> {
  const [session] = await connectAll(options, 1);
  if (session === undefined) return;
  await call(session, putOf('neighbours/value', 1_000_000));
  for (let n = 0; n < listed; n += 100) {
    const keys = Array.from({ length: 100 }, (_, more) => `neighbours/list/${n + more}`);
    await Promise.all(keys.map((key) => call(session, putOf(key, 256))));
  }
  session.destroy();
}

/** Every second connection does not read its socket at all. The others give their streams no flow-control window. */
async function talk(n: number): Promise<void> {
  const socket = await rawConnection(url, tls);
  const isDeaf = n % 2 === 0;
  if (isDeaf) socket.pause();
  else socket.resume();
  socket.write(opening(isDeaf ? 'largest' : 'none'));
  if (options.badly === 'idle' || options.badly === 'handshake' || options.badly === 'half-said') return;
  const [{ path, frame }, isOver] = calls[options.badly];
  for (let stream = 1; stream < 2 * options.calls; stream += 2) socket.write(callFrames(stream, path, frame, isOver));
}

/** Uses a client that respects flow control. The server must keep the requests until their last byte arrives. */
async function sendUnfinishedRequests(): Promise<void> {
  const { path, frame } = putOf('neighbours/said', requestBytes);
  const [session] = await connectAll(options, 1);
  for (let n = 0; n < options.calls; n++) {
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
    const stream = session?.request(headers).on('error', () => {});
    stream?.resume().write(frame.subarray(0, -1));
  }
}

function beginHandshake(): Promise<Socket> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname).on('error', () => {});
  return new Promise((resolve) => {
    socket.on('connect', () => {
      // The header of a handshake record of 200 bytes, and the first four of these.
      socket.write(Buffer.from([22, 3, 1, 0, 200, 1, 0, 0, 196]));
      resolve(socket);
    });
  });
}

function begin(n: number): Promise<unknown> {
  if (options.badly === 'handshake') return beginHandshake();
  return options.badly === 'half-said' ? sendUnfinishedRequests() : talk(n);
}

if (options.badly.startsWith('unread')) await fill();
for (let n = 0; n < options.connections; n += batch) {
  const some = Array.from({ length: Math.min(batch, options.connections - n) }, (_, more) => n + more);
  await Promise.all(some.map(begin));
}
process.stdout.write('ready\n');
setInterval(() => {}, 60_000);
