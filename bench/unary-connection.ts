// An HTTP/2 connection for unary gRPC calls. It shares the processors with the servers, and takes a fraction of the CPU
// time of node:http2: it sends prepared headers, and decodes none.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type TLSSocket } from 'node:tls';
import type { Access, Request } from './client.ts';

/** RFC 9113 6 */
const types = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, windowUpdate: 8 } as const;
const flags = { endStream: 1, ack: 1, endHeaders: 4 } as const;
const headBytes = 9;
const maxFrameBytes = 16_384;
const initialWindowBytes = 65_535;
const windowBytes = 2 ** 30;

function head(length: number, type: number, set: number, stream: number): Buffer {
  const bytes = Buffer.allocUnsafe(headBytes);
  bytes.writeUIntBE(length, 0, 3);
  bytes[3] = type;
  bytes[4] = set;
  bytes.writeUInt32BE(stream, 5);
  return bytes;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

const literal = (text: string): Buffer => Buffer.concat([Buffer.of(text.length), Buffer.from(text)]);

/** RFC 7541: POST and https from the static table, then four fields that are added to the dynamic table. */
const firstHeaders = (authority: string, path: string): Buffer =>
  Buffer.concat([
    Buffer.of(0x83, 0x87, 0x41),
    literal(authority),
    Buffer.of(0x44),
    literal(path),
    Buffer.of(0x5f),
    literal('application/grpc'),
    Buffer.of(0x40),
    literal('te'),
    literal('trailers'),
  ]);
const repeatedHeaders = Buffer.of(0x83, 0x87, 0xc1, 0xc0, 0xbf, 0xbe);

interface Call {
  readonly request: Request;
  /** A failed call has no message. */
  hasMessage: boolean;
  resolve(): void;
  reject(error: Error): void;
}

export class UnaryConnection {
  readonly #socket: TLSSocket;
  readonly #authority: string;
  readonly #running = new Map<number, Call>();
  #waiting: Call[] = [];
  #unread: Buffer = Buffer.alloc(0);
  #lastPath: string | undefined;
  #nextStream = 1;
  #sendWindow = initialWindowBytes;
  #received = 0;
  #isFlushDue = false;

  /** Connects to the n-th endpoint, counted round and round. */
  static async open({ endpoints, ca, cert, key }: Access, n: number): Promise<UnaryConnection> {
    const authority = endpoints[n % endpoints.length] ?? '';
    const { hostname: host, port } = new URL(`https://${authority}`);
    const files = { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
    const socket = connect({ host, port: Number(port), ALPNProtocols: ['h2'], ...files }).setNoDelay(true);
    await once(socket, 'secureConnect');
    return new UnaryConnection(socket, authority);
  }

  private constructor(socket: TLSSocket, authority: string) {
    this.#socket = socket;
    this.#authority = authority;
    socket.on('data', (chunk: Buffer) => this.#read(chunk));
    socket.on('error', () => {}).on('close', () => this.#failAll('the connection was closed'));
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    this.#send(types.settings, 0, Buffer.concat([Buffer.of(0, 4), uint32(windowBytes)]));
    this.#send(types.windowUpdate, 0, uint32(windowBytes));
  }

  /** Sends a request of less than 64 KB, and discards the response. Rejects if the response is an error. */
  call(request: Request): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ request, hasMessage: false, resolve, reject });
      if (this.#isFlushDue) return;
      this.#isFlushDue = true;
      // After the other clients that the same data has woken.
      process.nextTick(() => this.#flush());
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(type: number, set: number, payload: Buffer): void {
    this.#socket.write(Buffer.concat([head(payload.length, type, set, 0), payload]));
  }

  #flush(): void {
    this.#isFlushDue = false;
    const parts: Buffer[] = [];
    while ((this.#waiting[0]?.request.frame.length ?? Number.POSITIVE_INFINITY) <= this.#sendWindow) {
      const call = this.#waiting.shift() as Call;
      const { path, frame } = call.request;
      const stream = this.#nextStream;
      const headers = path === this.#lastPath ? repeatedHeaders : firstHeaders(this.#authority, path);
      parts.push(head(headers.length, types.headers, flags.endHeaders, stream), headers);
      for (let at = 0; at < frame.length; at += maxFrameBytes) {
        const piece = frame.subarray(at, at + maxFrameBytes);
        parts.push(
          head(piece.length, types.data, at + piece.length === frame.length ? flags.endStream : 0, stream),
          piece,
        );
      }
      this.#running.set(stream, call);
      this.#lastPath = path;
      this.#nextStream += 2;
      this.#sendWindow -= frame.length;
    }
    if (parts.length > 0) this.#socket.write(Buffer.concat(parts));
  }

  #read(chunk: Buffer): void {
    const bytes = this.#unread.length === 0 ? chunk : Buffer.concat([this.#unread, chunk]);
    let at = 0;
    while (at + headBytes <= bytes.length) {
      const end = at + headBytes + bytes.readUIntBE(at, 3);
      if (end > bytes.length) break;
      this.#handle(bytes, at, end);
      at = end;
    }
    this.#unread = bytes.subarray(at);
  }

  #handle(bytes: Buffer, at: number, end: number): void {
    const type = bytes[at + 3];
    const set = bytes[at + 4] ?? 0;
    const stream = bytes.readUInt32BE(at + 5);
    const call = this.#running.get(stream);
    if (type === types.data) this.#count(call, end - at - headBytes);
    if (call !== undefined && (type === types.reset || (type === types.headers && (set & flags.endStream) !== 0))) {
      this.#running.delete(stream);
      if (call.hasMessage && type === types.headers) call.resolve();
      else call.reject(new Error(`${call.request.path} has failed`));
    } else if (type === types.windowUpdate && stream === 0) {
      this.#sendWindow += bytes.readUInt32BE(at + headBytes);
      this.#flush();
    } else if (type === types.settings && set === 0) this.#send(type, flags.ack, Buffer.alloc(0));
    else if (type === types.ping && set === 0) this.#send(type, flags.ack, bytes.subarray(at + headBytes, end));
    else if (type === types.goAway) this.#failAll('the server has sent GOAWAY');
  }

  #count(call: Call | undefined, length: number): void {
    if (call !== undefined && length > 0) call.hasMessage = true;
    this.#received += length;
    if (this.#received < windowBytes / 2) return;
    this.#send(types.windowUpdate, 0, uint32(this.#received));
    this.#received = 0;
  }

  #failAll(reason: string): void {
    for (const { reject } of [...this.#running.values(), ...this.#waiting]) reject(new Error(reason));
    this.#running.clear();
    this.#waiting = [];
  }
}
