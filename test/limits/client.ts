import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
} from 'node:http2';
import { status } from '@grpc/grpc-js';
import { FrameReader } from '../../cluster/wire/grpc-frames.ts';
import type { Method } from '../../cluster/wire/method.ts';
import { kvMethods } from '../../cluster/wire/services.ts';
import { framed } from '../cluster/api/raw-calls.ts';
import type { Member } from './members.ts';

/** How a call or connection ended: `OK`, a gRPC status with its message, or a transport error. */
export type Outcome = string;

type ClientMethod<Shape, Response> = Method<Shape, unknown, never, Response>;

/** So that only the member's limits are reached. */
const generousLimits = {
  maxSessionMemory: 4096,
  maxSendHeaderBlockLength: 2 ** 24,
  maxOutstandingPings: 2 ** 20,
  maxOutstandingSettings: 2 ** 20,
};

/** A gRPC client with one connection. Unlike grpc-js, it neither retries nor reconnects, which would hide refusals. */
export class Client {
  readonly session: ClientHttp2Session;
  /** Node's client may never end a call whose socket is closed right after the TLS handshake. */
  readonly socketClosed: Promise<void>;
  /** Sent with every call. */
  metadata: OutgoingHttpHeaders = {};

  constructor({ url, secureContext }: Pick<Member, 'url'> & Partial<Pick<Member, 'secureContext'>>) {
    this.session = connect(url, { ...generousLimits, secureContext }).on('error', () => undefined);
    this.socketClosed = new Promise((resolve) => {
      this.session.once('connect', (_, socket) => socket.once('close', () => resolve()));
    });
  }

  get isOpen(): boolean {
    return !this.session.closed && !this.session.destroyed;
  }

  open(
    { path }: { readonly path: string },
    metadata: OutgoingHttpHeaders = {},
    signal?: AbortSignal,
  ): ClientHttp2Stream {
    const headers = {
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      ...this.metadata,
      ...metadata,
    };
    return this.session.request(headers, signal && { signal }).on('error', () => undefined);
  }

  /** Sends a request, and leaves the response unread. */
  send<Shape>(method: ClientMethod<Shape, unknown>, request: Shape, metadata?: OutgoingHttpHeaders): ClientHttp2Stream {
    return this.open(method, metadata).end(encode(method, request));
  }

  async call<Shape>(
    method: ClientMethod<Shape, unknown>,
    request: Shape,
    metadata?: OutgoingHttpHeaders,
  ): Promise<Outcome> {
    return this.isOpen ? outcomeOf(this.send(method, request, metadata).resume()) : 'closed';
  }

  /** Returns the response of a call that must succeed. */
  async ask<Shape, Response>(method: ClientMethod<Shape, Response>, request: Shape): Promise<Response> {
    const stream = this.send(method, request);
    const responses: Response[] = [];
    onResponses(stream, method, (response) => responses.push(response));
    const outcome = await outcomeOf(stream);
    if (responses[0] === undefined) throw new Error(`${method.path}: ${outcome}`);
    return responses[0];
  }

  put(key: string, valueBytes = 0): Promise<Outcome> {
    return this.call(kvMethods.put, { key: Buffer.from(key), value: Buffer.alloc(valueBytes) });
  }

  /** A serializable read, which needs no other member. */
  get(key: string, metadata?: OutgoingHttpHeaders): Promise<Outcome> {
    return this.call(kvMethods.range, { key: Buffer.from(key), serializable: true }, metadata);
  }
}

export const encode = <Shape>(method: ClientMethod<Shape, unknown>, request: Shape): Buffer =>
  framed(method.requestSerialize(request));

export function onResponses<Response>(
  stream: ClientHttp2Stream,
  method: ClientMethod<never, Response>,
  listener: (response: Response) => void,
): void {
  const reader = new FrameReader(2 ** 30, (message) => listener(method.responseDeserialize(message)));
  stream.on('data', (chunk: Buffer) => reader.push(chunk));
}

export function outcomeOf(stream: ClientHttp2Stream): Promise<Outcome> {
  const { session } = stream;
  let trailers: IncomingHttpHeaders = {};
  stream.on('trailers', (received) => {
    trailers = received;
  });
  return new Promise((resolve) => {
    stream.on('response', (headers) => {
      if ('grpc-status' in headers) resolve(formatStatus(headers));
    });
    stream.on('close', () => {
      if ('grpc-status' in trailers) resolve(formatStatus(trailers));
      else resolve(session?.destroyed ? 'closed' : `reset with code ${stream.rstCode}`);
    });
  });
}

const formatStatus = ({ 'grpc-status': code, 'grpc-message': text = '' }: IncomingHttpHeaders): Outcome =>
  `${status[Number(code)]} ${decodeURIComponent(String(text))}`.trim();
