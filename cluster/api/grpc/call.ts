import { constants, type IncomingHttpHeaders, type OutgoingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { Writable } from 'node:stream';
import { grpcCodes } from '../../errors.ts';
import { EncodedChunks } from '../../wire/method.ts';
import { type ClientCertificate, ServerCall } from '../context.ts';
import type { UnreadResponses } from '../flow/unread-responses.ts';
import { okTrailers, responseHeaders, type Status, trailersOf } from '../grpc-headers.ts';
import { responseChunkBytes } from '../limits.ts';
import type { Connection } from './connection.ts';

const withTrailers = { waitForTrailers: true };
const withoutMore = { endStream: true };

/** RFC 9113 8.1: asks the client to stop sending the rest of its request, after a complete response. */
function stopSending(stream: ServerHttp2Stream): void {
  if (stream.readableEnded || stream.destroyed) return;
  stream.resume();
  stream.close(constants.NGHTTP2_NO_ERROR);
}

/** How long a client has to finish or cancel a request that was refused early. */
const discardMs = 1000;

/**
 * Discards the rest of a request, and resets the stream only if the client does not end it in time. nghttp2 counts the
 * data that is in flight during a reset as misbehaviour, and terminates the connection after 1000 such frames.
 */
function discardRequest(stream: ServerHttp2Stream): void {
  if (stream.readableEnded || stream.destroyed) return;
  const timer = setTimeout(stopSending, discardMs, stream);
  stream.once('close', () => clearTimeout(timer)).resume();
}

const expired: Status = { code: grpcCodes.DEADLINE_EXCEEDED, text: 'Deadline exceeded' };
const invalidTimeout = (text: string): Status => ({
  code: grpcCodes.INTERNAL,
  text: `Invalid grpc-timeout value "${text}"`,
});

/** A gRPC call on its HTTP/2 stream. Metadata is parsed only when needed. */
export class GrpcCall extends ServerCall {
  readonly viaGateway = false;
  readonly #stream: ServerHttp2Stream;
  readonly #headers: IncomingHttpHeaders;
  readonly #connection: Connection;
  /** The number of responses that wait for the response headers to be submitted. */
  #delayedWrites = 0;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, connection: Connection) {
    super(stream);
    this.#stream = stream;
    this.#headers = headers;
    this.#connection = connection;
    this.limit(headers['grpc-timeout'], expired, invalidTimeout);
  }

  get path(): string {
    return this.#headers[':path'] ?? '';
  }

  get commonName(): string | undefined {
    return this.#connection.certificate?.commonName;
  }

  get certificate(): ClientCertificate | undefined {
    return this.#connection.certificate;
  }

  get remote(): string {
    return this.#connection.remote;
  }

  get unread(): UnreadResponses {
    return this.#connection.unread;
  }

  protected get isClosed(): boolean {
    return this.#stream.destroyed || this.#stream.closed;
  }

  answer(frame: Buffer | EncodedChunks): void {
    this.offer(frame.length);
    if (!this.settle(grpcCodes.OK)) return;
    const stream = this.#stream;
    this.#paced(() => {
      stream.on('wantTrailers', () => this.#paced(() => stream.sendTrailers(okTrailers)));
      stream.respond(responseHeaders, withTrailers);
      if (frame.length <= responseChunkBytes) stream.end(frame instanceof EncodedChunks ? frame.whole() : frame);
      else writeInSlices(stream, frame instanceof EncodedChunks ? frame.takeFrame() : [frame], (n) => this.release(n));
    });
  }

  write(frame: Buffer): Promise<unknown> | undefined {
    if (this.over) return undefined;
    if (this.#delayedWrites > 0) return this.#writeLater(frame);
    if (!this.#stream.headersSent) {
      if (this.#connection.pacer.isFull) return this.#writeLater(frame);
      this.#paced(() => this.#stream.respond(responseHeaders, withTrailers));
    }
    return this.#stream.write(frame) ? undefined : this.room(frame.length);
  }

  #writeLater(frame: Buffer): Promise<unknown> {
    const stream = this.#stream;
    const { promise, resolve } = Promise.withResolvers();
    // The caller may not await the promise, so prevent an unhandled rejection.
    promise.catch(() => {});
    this.#delayedWrites += 1;
    this.unread.hold(frame.length, 'stream');
    this.#connection.pacer.submit(() => {
      if (!this.isClosed && !stream.headersSent) stream.respond(responseHeaders, withTrailers);
      resolve(this.isClosed || stream.write(frame) ? undefined : this.room(frame.length));
      this.#delayedWrites -= 1;
      this.unread.release(frame.length, 'stream');
    });
    return promise;
  }

  /** Sends the status, without waiting for the rest of the request. */
  end(status?: Status, extra?: OutgoingHttpHeaders): void {
    if (!this.settle(status?.code ?? grpcCodes.OK)) return;
    if (status !== undefined) this.#connection.logRefusal(status, this.path);
    const trailers = { ...(status === undefined ? okTrailers : trailersOf(status)), ...extra };
    this.#paced(() => this.#finish(trailers));
  }

  #finish(trailers: OutgoingHttpHeaders): void {
    const stream = this.#stream;
    if (!stream.headersSent) {
      stream.respond({ ...responseHeaders, ...trailers }, withoutMore);
      discardRequest(stream);
      return;
    }
    stream.on('wantTrailers', () =>
      this.#paced(() => {
        stream.sendTrailers(trailers);
        // Deferred, because a reset in the same turn would replace the trailers.
        setImmediate(stopSending, stream);
      }),
    );
    stream.end();
  }

  /** Submits headers or trailers when the connection has room for them, unless the stream has closed by then. */
  #paced(send: () => void): void {
    this.#connection.pacer.submit(() => {
      if (!this.isClosed) send();
    });
  }

  protected metadata(key: string): string | undefined {
    const value = this.#headers[key];
    return typeof value === 'string' ? value : undefined;
  }
}

/**
 * Writes a large response in slices, each after the previous one was sent, and ends the stream. Unread data stays here
 * and is freed with the stream, and the event loop is not blocked by encrypting everything at once.
 * @param onGone - called with the number of bytes written to the connection
 */
function writeInSlices(stream: Writable, pieces: Iterable<Buffer>, onGone: (bytes: number) => void): void {
  const slices = slicesOf(pieces);
  const next = (): void => {
    if (stream.destroyed) return;
    const { value: slice } = slices.next();
    if (slice === undefined) {
      stream.end();
      return;
    }
    stream.write(slice, (error) => {
      if (error) return;
      onGone(slice.length);
      next();
    });
  };
  next();
}

/** Joins small pieces and splits large ones. */
function* slicesOf(pieces: Iterable<Buffer>): Generator<Buffer, undefined> {
  let [small, bytes]: [Buffer[], number] = [[], 0];
  for (const piece of pieces) {
    for (let at = 0; at < piece.length;) {
      const part = piece.subarray(at, at + responseChunkBytes - bytes);
      small.push(part);
      bytes += part.length;
      at += part.length;
      if (bytes < responseChunkBytes) continue;
      yield small.length === 1 ? part : Buffer.concat(small, bytes);
      [small, bytes] = [[], 0];
    }
  }
  if (bytes > 0) yield Buffer.concat(small, bytes);
  return undefined;
}
