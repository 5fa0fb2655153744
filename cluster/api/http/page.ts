import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { ClusterError } from '../../errors.ts';

// The parts of requests and responses that the HTTP handlers use, common to node:http and node:http2.

export interface HttpRequest extends Readable {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  readonly complete: boolean;
}

export interface HttpResponseWriter extends NodeJS.EventEmitter {
  /** Null while earlier responses on an HTTP/1.1 connection are being sent. */
  readonly socket?: Socket | null;
  readonly headersSent: boolean;
  setHeader(name: string, value: string): unknown;
  writeHead(status: number, headers?: Readonly<Record<string, string | number>>): unknown;
  write(chunk: string): boolean;
  end(chunk?: string | Uint8Array): unknown;
}

export type HttpHandler = (request: HttpRequest, response: HttpResponseWriter) => void;

export interface HttpResponse {
  readonly status: number;
  readonly type: 'application/json' | 'text/plain; charset=utf-8' | (string & {});
  readonly body: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface TextResponse extends HttpResponse {
  readonly body: string;
}

/** Default time for sending a body, or for completing a message of a stream. */
export const defaultBodyTimeoutMs = 60_000;

/** Closes the connection of a client that does not complete its message in time. */
export class BodyTimer {
  readonly #request: HttpRequest;
  readonly #ms: number;
  #timer: NodeJS.Timeout | undefined;

  constructor(request: HttpRequest, ms: number) {
    this.#request = request;
    this.#ms = ms;
    request.once('end', () => this.stop()).once('close', () => this.stop());
  }

  start(): void {
    // For a request that has ended, no event would stop the timer.
    if (this.#request.complete || this.#request.destroyed) return;
    this.#timer ??= setTimeout(() => this.#expire(), this.#ms).unref();
  }

  #expire(): void {
    // Over HTTP/2, `socket` stands for the stream, which destroying the request would leave open.
    this.#request.socket.destroy(new ClusterError('timeout', 'the client did not send its request body in time'));
    this.#request.destroy();
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}

/** Closes the connection of a client that does not complete its request in time. */
export const startBodyTimeout = (request: HttpRequest, ms = defaultBodyTimeoutMs): void =>
  new BodyTimer(request, ms).start();

/** Answers without reading the body. */
export function respondAndDiscardBody(request: HttpRequest, response: HttpResponseWriter, answer: HttpResponse): void {
  startBodyTimeout(request);
  request.resume();
  sendResponse(response, answer);
}

/** In the format of Go's http.Error. */
export const plainError = (
  status: number,
  text: string,
  headers: Readonly<Record<string, string>> = {},
): TextResponse => ({
  status,
  type: 'text/plain; charset=utf-8',
  body: `${text}\n`,
  headers: { 'x-content-type-options': 'nosniff', ...headers },
});

export const methodNotAllowed = (allowed: string): HttpResponse =>
  plainError(405, 'Method Not Allowed', { allow: allowed });
export const notFound: HttpResponse = plainError(404, '404 page not found');

export function sendResponse(response: HttpResponseWriter, { status, type, body, headers = {} }: HttpResponse): void {
  if (response.headersSent) return;
  const bytes = typeof body === 'string' ? Buffer.from(body) : body;
  response.writeHead(status, { 'content-type': type, 'content-length': bytes.length, ...headers });
  response.end(bytes);
}
