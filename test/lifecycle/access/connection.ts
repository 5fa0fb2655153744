// One connection to one member. Unlike a gRPC client, it never reconnects, so a test knows which connection it uses.
import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, type IncomingHttpHeaders } from 'node:http2';
import { createSecureContext, type SecureContext } from 'node:tls';
import { status } from '@grpc/grpc-js';
import { frameHeaderBytes } from '../../../cluster/wire/grpc-frames.ts';
import { authMethods, kvMethods, watchMethods } from '../../../cluster/wire/services.ts';
import { framed } from '../../support/raw-http2.ts';

export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** `failed`: the member has rejected the certificate, is gone, or has not decided in time. */
export type Outcome = 'allowed' | 'denied' | 'failed';

interface Response {
  readonly outcome: Outcome;
  readonly body: Buffer;
}

const timeoutMs = 5_000;
const denials = [status.PERMISSION_DENIED, status.UNAUTHENTICATED, status.INVALID_ARGUMENT];

function outcomeOf(code: number): Outcome {
  if (code === status.OK) return 'allowed';
  return denials.includes(code) ? 'denied' : 'failed';
}

export class Watch {
  isOpen = true;
  #received = Buffer.alloc(0);
  readonly #stream: ClientHttp2Stream;
  #lastValue = '';

  constructor(stream: ClientHttp2Stream) {
    this.#stream = stream;
    stream.on('data', (chunk: Buffer) => this.#read(chunk));
    for (const event of ['end', 'close']) stream.on(event, () => this.close());
  }

  hasReceived = (value: string): boolean => this.#lastValue === value;

  close(): void {
    this.isOpen = false;
    this.#stream.close();
  }

  #read(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk]);
    while (this.#received.length >= frameHeaderBytes) {
      const end = frameHeaderBytes + this.#received.readUInt32BE(1);
      if (this.#received.length < end) return;
      const { canceled, events } = watchMethods.watch.responseDeserialize(
        this.#received.subarray(frameHeaderBytes, end),
      );
      this.#received = this.#received.subarray(end);
      for (const { kv } of events) this.#lastValue = Buffer.from(kv?.value ?? []).toString();
      if (canceled) this.close();
    }
  }
}

/** Reading a key takes longer than the handshake. */
const contexts = new WeakMap<Certificate, SecureContext>();

export class Connection {
  readonly #session: ClientHttp2Session;

  constructor(endpoint: string, certificate: Certificate) {
    const secureContext = contexts.getOrInsertComputed(certificate, createSecureContext);
    // The subject is what the member accepts, and not whom a client trusts.
    this.#session = connect(endpoint, { secureContext, rejectUnauthorized: false }).on('error', () => {});
  }

  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  /** Whether the member accepts the connection, which it may do before it responds to requests. */
  async isAccepted(): Promise<boolean> {
    const signal = AbortSignal.timeout(timeoutMs);
    if (this.#session.connecting) await once(this.#session, 'connect', { signal }).catch(() => {});
    return this.isOpen;
  }

  close(): void {
    this.#session.destroy();
  }

  async get(key: string, token?: string): Promise<Outcome> {
    const { path, requestSerialize } = kvMethods.range;
    return (await this.#call(path, requestSerialize({ key: Buffer.from(key) }), token)).outcome;
  }

  async put(key: string, value: string, token?: string): Promise<Outcome> {
    const { path, requestSerialize } = kvMethods.put;
    return (await this.#call(path, requestSerialize({ key: Buffer.from(key), value: Buffer.from(value) }), token))
      .outcome;
  }

  async signIn(name: string, password: string): Promise<{ outcome: Outcome; token?: string }> {
    const { path, requestSerialize, responseDeserialize } = authMethods.authenticate;
    const { outcome, body } = await this.#call(path, requestSerialize({ name, password }));
    return outcome === 'allowed' ? { outcome, token: responseDeserialize(body).token } : { outcome };
  }

  /** @returns Undefined if the member does not respond. */
  async watch(key: string, token?: string): Promise<Watch | undefined> {
    if (!this.isOpen) return undefined;
    const { path, requestSerialize } = watchMethods.watch;
    const stream = this.#request(path, token);
    const watch = new Watch(stream);
    stream.write(framed(requestSerialize({ createRequest: { key: Buffer.from(key) } })));
    const signal = AbortSignal.timeout(timeoutMs);
    await Promise.race([once(stream, 'data', { signal }), once(stream, 'close', { signal })]).catch(() =>
      watch.close(),
    );
    return watch.isOpen ? watch : undefined;
  }

  #request(path: string, token: string | undefined): ClientHttp2Stream {
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
    return this.#session.request({ ...headers, ...(token !== undefined && { token }) }).on('error', () => {});
  }

  #call(path: string, message: Uint8Array, token?: string): Promise<Response> {
    if (!this.isOpen) return Promise.resolve({ outcome: 'failed', body: Buffer.alloc(0) });
    const { promise, resolve } = Promise.withResolvers<Response>();
    const stream = this.#request(path, token);
    const chunks: Buffer[] = [];
    let code = Number.NaN;
    for (const event of ['response', 'trailers'])
      stream.on(event, (headers: IncomingHttpHeaders) => {
        code = Number(headers['grpc-status']);
      });
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('close', () =>
      resolve({ outcome: outcomeOf(code), body: Buffer.concat(chunks).subarray(frameHeaderBytes) }),
    );
    stream.setTimeout(timeoutMs, () => stream.destroy());
    stream.end(framed(message));
    return promise;
  }
}
