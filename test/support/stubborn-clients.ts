import { once } from 'node:events';
import { connect as connectPlain, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { kvMethods, watchMethods } from '../../cluster/wire/services.ts';
import { callFrames, framed, opening } from './raw-http2.ts';

/** What the clients read. Put it first, so that their responses fill the connection's buffers. */
export const largeValue = { key: Buffer.from('/app/stubborn'), value: Buffer.alloc(1_000_000) } as const;

const { key } = largeValue;
const range = framed(kvMethods.range.requestSerialize({ key }));
const watch = framed(watchMethods.watch.requestSerialize({ createRequest: { key } }));

const manyRanges = Array.from({ length: 50 }, (_, at) => callFrames(2 * at + 1, kvMethods.range.path, range, true));

export interface StubbornClient {
  readonly protocol: 'h2' | 'http/1.1';
  /** All that it ever sends. */
  readonly bytes: Buffer;
}

const overHttp2 = (...parts: readonly Buffer[]): StubbornClient => ({ protocol: 'h2', bytes: Buffer.concat(parts) });
const overHttp1 = (text: string): StubbornClient => ({ protocol: 'http/1.1', bytes: Buffer.from(text) });

/** Clients that ignore a member's request to leave. None of them reads, or closes its connection. */
export const stubbornClients = {
  'sends nothing': overHttp1(''),
  'stays idle over HTTP/2': overHttp2(opening('largest')),
  'stays idle over HTTP/1.1': overHttp1('GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n'),
  'never reads a response': overHttp2(opening('none'), callFrames(1, kvMethods.range.path, range, true)),
  'never reads its socket': overHttp2(opening('largest'), ...manyRanges),
  'never reads a watch': overHttp2(opening('none'), callFrames(1, watchMethods.watch.path, watch, false)),
  'never finishes a call': overHttp2(
    opening('largest'),
    callFrames(1, kvMethods.range.path, range.subarray(0, 6), false),
  ),
  // Without a token, the gateway refuses a client certificate before it reads the body.
  'never finishes a body': overHttp1(
    'POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nAuthorization: any\r\nContent-Length: 9\r\n\r\n{',
  ),
} as const;

export async function connectStubbornly(
  url: string,
  { protocol, bytes }: StubbornClient,
  tls: ConnectionOptions = {},
): Promise<Socket> {
  const { hostname: host, port, protocol: scheme } = new URL(url);
  const isSecure = scheme === 'https:';
  const to = { host, port: Number(port), allowHalfOpen: true };
  const socket = isSecure ? connectTls({ ...to, ...tls, ALPNProtocols: [protocol] }) : connectPlain(to);
  await once(socket, isSecure ? 'secureConnect' : 'connect');
  socket.on('error', () => {}).write(bytes);
  return socket;
}
