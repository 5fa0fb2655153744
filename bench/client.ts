// A minimal client for any etcd v3 server. It uses node:http2 and prepared frames, to leave the CPU to the servers.
import { readFileSync } from 'node:fs';
import http2, { type ClientHttp2Session, type ClientHttp2Stream, type IncomingHttpHeaders } from 'node:http2';
import { FrameReader } from '../cluster/wire/grpc-frames.ts';

export interface Access {
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** A method, and a message to it with gRPC's header. */
export interface Request {
  readonly path: string;
  readonly frame: Buffer;
}

const windowBytes = 8 << 20;
const maxAnswerBytes = 512 << 20;

/** @param method - such as `KV/Put` */
export function requestOf(method: string, message: { finish(): Uint8Array }): Request {
  const bytes = message.finish();
  const frame = Buffer.alloc(5 + bytes.length);
  frame.writeUInt32BE(bytes.length, 1);
  frame.set(bytes, 5);
  return { path: `/etcdserverpb.${method}`, frame };
}

/** Opens connections to the endpoints in turn. */
export const connectAll = (access: Access, count: number): Promise<ClientHttp2Session[]> =>
  Promise.all(Array.from({ length: count }, (_, n) => connect(access, n)));

function connect({ endpoints, ca, cert, key }: Access, n: number): Promise<ClientHttp2Session> {
  const session = http2.connect(`https://${endpoints[n % endpoints.length]}`, {
    ca: readFileSync(ca),
    cert: readFileSync(cert),
    key: readFileSync(key),
    settings: { initialWindowSize: windowBytes, enablePush: false },
  });
  return new Promise((resolve, reject) => {
    session.once('error', reject);
    session.once('connect', () => {
      session.setLocalWindowSize(windowBytes);
      resolve(session);
    });
  });
}

function open(session: ClientHttp2Session, path: string, onFailure: (error: Error) => void): ClientHttp2Stream {
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  const note = ({ 'grpc-status': status, 'grpc-message': text }: IncomingHttpHeaders) => {
    if (status !== undefined && status !== '0') onFailure(new Error(`${path}: grpc-status ${status}: ${text}`));
  };
  return stream.on('response', note).on('trailers', note).on('error', onFailure);
}

/** Sends a request and discards the response. Rejects if the response is an error. */
export function call(session: ClientHttp2Session, { path, frame }: Request): Promise<void> {
  return new Promise((resolve, reject) => {
    const stream = open(session, path, reject);
    stream.on('close', resolve);
    stream.resume();
    stream.end(frame);
  });
}

/** Like `call`, but returns the response message. */
export const ask = (session: ClientHttp2Session, request: Request): Promise<Buffer> =>
  new Promise((resolve, reject) => converse(session, request.path, resolve, reject).end(request.frame));

/** Opens a stream of requests and responses. */
export function converse(
  session: ClientHttp2Session,
  path: string,
  onMessage: (message: Buffer) => void,
  onFailure: (error: Error) => void,
): ClientHttp2Stream {
  const reader = new FrameReader(maxAnswerBytes, onMessage);
  return open(session, path, onFailure).on('data', (chunk: Buffer) => reader.push(chunk));
}
