import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

export interface Http1Handlers {
  readonly serveHttp1: RequestListener;
  /**
   * Handles connections that are upgraded to another protocol. Without it, such requests are handled like any other.
   */
  readonly serveUpgrade?: (request: IncomingMessage, socket: Socket, head: Buffer) => void;
}

export interface Http1Limits {
  /** The time limit for the headers of an HTTP/1.1 request. */
  readonly headersMs: number;
  /** The time limit for a complete HTTP/1.1 request; 0 if the handler enforces a limit itself. */
  readonly requestMs: number;
}

/** Serves the HTTP/1.1 connections of a listener. */
export class Http1Server {
  readonly #server: Server;
  /** Each connection's latest response; undefined while the connection has no response to send. */
  readonly #responses = new Map<Socket, ServerResponse | undefined>();
  #isDraining = false;

  constructor({ serveHttp1, serveUpgrade }: Http1Handlers, { headersMs, requestMs }: Http1Limits) {
    const options = {
      headersTimeout: headersMs,
      requestTimeout: requestMs,
      connectionsCheckingInterval: Math.min(5000, headersMs),
      noDelay: true,
    };
    this.#server = createServer(options, (request, response) => {
      this.#track(request.socket, response);
      serveHttp1(request, response);
    });
    if (serveUpgrade !== undefined) {
      this.#server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
        this.#responses.delete(socket);
        serveUpgrade(request, socket, head);
      });
    }
    // The server gets its connections from the listener; this event makes Node start its timeout checks.
    this.#server.emit('listening');
  }

  serve(socket: Socket): void {
    this.#responses.set(socket, undefined);
    socket.once('close', () => this.#responses.delete(socket));
    this.#server.emit('connection', socket);
    socket.resume();
  }

  /** The connections without a request in progress. */
  get idle(): Socket[] {
    return [...this.#responses].flatMap(([socket, response]) => (response === undefined ? [socket] : []));
  }

  /** Closes each connection after its current or next response. */
  drain(): void {
    this.#isDraining = true;
    for (const response of this.#responses.values()) if (response !== undefined) closeAfter(response);
  }

  /** Closes the idle connections, and stops checking timeouts. */
  close(): void {
    this.#server.close();
  }

  #track(socket: Socket, response: ServerResponse): void {
    this.#responses.set(socket, response);
    if (this.#isDraining) closeAfter(response);
    response.once('finish', () => {
      if (this.#responses.get(socket) === response) this.#responses.set(socket, undefined);
    });
  }
}

/** RFC 9112 9.6: the client sends no further request on a connection after this header. */
function closeAfter(response: ServerResponse): void {
  if (!response.headersSent) response.setHeader('connection', 'close');
}
