import type { Settings } from 'node:http2';
import { createServer as createPlainServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { createServer as createTlsServer, type TLSSocket, type Server as TlsServer } from 'node:tls';
import { type Address, remoteHostPort, withPort } from '../address.ts';
import { ClusterError } from '../errors.ts';
import { type Logger, RateLimitedLog } from '../logger.ts';
import { type CertificateRejection, TlsAdmissionControl } from '../tls/admission.ts';
import { cachePeerChains, cachePeerChainsIfNeeded } from '../tls/certificate-id.ts';
import type { CertificateRules } from '../tls/certificate-rules.ts';
import {
  describeCurveFailure,
  describeHandshakeFailure,
  handshakeTimeoutReason,
  isHangUp,
} from '../tls/handshake-failures.ts';
import type { TlsMaterial } from '../tls/material.ts';
import { bind } from './bind.ts';
import { awaitClientHello } from './client-hello.ts';
import { awaitFirstRequest, turnAway } from './first-request.ts';
import { HandshakeQueue } from './handshake-queue.ts';
import { detectHttpVersion, type HttpVersion } from './http-version.ts';
import { type Http1Handlers, type Http1Limits, Http1Server } from './http1-server.ts';
import { closeWhenQuiet } from './lingering.ts';

interface ListenerTls {
  readonly material: TlsMaterial;
  readonly requireClientCertificate: boolean;
  readonly rules?: CertificateRules;
}

export interface ListenerOptions extends Http1Handlers {
  readonly address: Address;
  /** Named in log messages. Default: client. */
  readonly endpoint?: 'client' | 'peer';
  /** Required with an https address, ignored with http. */
  readonly tls?: ListenerTls;
  /**
   * Handles a connection that uses HTTP/2, after the TLS handshake: `server.emit('connection', socket)` of
   * `node:http2`, or `injectConnection` of grpc-js's
   * `server.createConnectionInjector(ServerCredentials.createInsecure())`. Without it, only HTTP/1.1 is offered.
   * @param transport - what to read and write in place of the socket
   */
  readonly serveHttp2?: (socket: Socket, transport: Duplex) => void;
  /** The HTTP/2 server's settings, needed to support old etcd clients (first-request.ts). */
  readonly settings?: Settings;
  readonly logger: Logger;
  readonly limits?: Partial<ListenerLimits>;
}

export interface ListenerLimits extends Http1Limits {
  /** The time limit for the first bytes, and again for the TLS handshake (etcd once had none: GHSA-6vch-q96h-7gc3). */
  readonly handshakeMs: number;
  /**
   * Limit for connections that have not completed the handshake; above it, the oldest is closed. Real clients finish
   * the handshake quickly, so connections that are opened and left idle do not displace them.
   */
  readonly maxPending: number;
  /**
   * Limit for all connections; further ones are closed at once, because a member that runs out of file descriptors
   * cannot continue.
   */
  readonly maxConnections: number;
  /** How long `close` waits for connections to end. */
  readonly graceMs: number;
  /** How long `close` waits for a silent connection that has no request in progress. */
  readonly lingerMs: number;
}

const defaults: ListenerLimits = {
  handshakeMs: 10_000,
  headersMs: 10_000,
  requestMs: 60_000,
  maxPending: 1024,
  maxConnections: 100_000,
  graceMs: 1000,
  lingerMs: 0,
};

/** The idle time before TCP keepalive probes, which detect clients that disappear before their first request. */
const keepAliveMs = 60_000;

/**
 * A port for gRPC and HTTP/1.1, with or without TLS. The protocol of a connection is chosen by ALPN, or without TLS by
 * its first bytes.
 */
export class Listener {
  readonly #options: ListenerOptions;
  readonly #limits: ListenerLimits;
  readonly #log: RateLimitedLog;
  readonly #server: Server;
  readonly #http1: Http1Server;
  /** The connections that have not completed the handshake, by remote address and port, oldest first. */
  readonly #pending = new Map<string, Socket>();
  readonly #open = new Set<Socket>();
  /** HTTP/2 connections before their first request. */
  readonly #unused = new Set<Socket>();
  /** All HTTP/2 connections. */
  readonly #http2 = new Set<Socket>();
  readonly #handshakes: HandshakeQueue | undefined;
  readonly #admission: TlsAdmissionControl | undefined;
  readonly #stopReloading: () => void;
  #address: Address;
  #isClosing = false;

  /**
   * @throws {@link ClusterError} `address-in-use` with the process that uses the port, if it can be found;
   *   `flag-refused` if the address does not belong to this machine
   */
  static async open(options: ListenerOptions): Promise<Listener> {
    const listener = new Listener(options);
    const port = await bind(listener.#server, options.address);
    listener.#address = withPort(options.address, port);
    return listener;
  }

  private constructor(options: ListenerOptions) {
    this.#options = options;
    this.#address = options.address;
    this.#limits = { ...defaults, ...options.limits };
    this.#log = new RateLimitedLog(options.logger);
    this.#http1 = new Http1Server(options, this.#limits);
    if (options.address.secure) {
      const server = this.#tlsServer();
      this.#admission = admissionOf(options, () => cachePeerChains(server));
      const material = this.#material();
      this.#handshakes = new HandshakeQueue((socket) => {
        // The files are checked before the handshake, so that it uses the current certificates.
        material.refresh();
        server.emit('connection', socket);
      });
      this.#server = createPlainServer({ noDelay: true }, (socket) => void this.#awaitHello(socket));
      this.#stopReloading = material.onChange(() => server.setSecureContext(material.options));
    } else {
      this.#admission = undefined;
      this.#handshakes = undefined;
      this.#server = createPlainServer({ noDelay: true }, (socket) => void this.#sniff(socket));
      this.#stopReloading = () => {};
    }
    this.#server.maxConnections = this.#limits.maxConnections;
    this.#server.on('drop', () => {
      const connections = this.#limits.maxConnections;
      this.#log.warn(
        'too many connections are open, closing new ones',
        { url: this.#address.text, connections },
        'drop',
      );
    });
    this.#server.prependListener('connection', (socket: Socket) => this.#admit(socket));
  }

  /** The address, with the port that the system chose when 0 was configured. */
  get address(): Address {
    return this.#address;
  }

  /**
   * Stops accepting connections, asks the open connections to end, and closes any that remain after `graceMs`. The
   * caller must close the HTTP/2 server at the same time, so that it sends GOAWAY on its connections.
   */
  async close(): Promise<void> {
    const { graceMs, lingerMs } = this.#limits;
    this.#isClosing = true;
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const socket of this.#unused) turnAway(socket);
    this.#http1.drain();
    const stopLingering = closeWhenQuiet(() => this.#idle(), lingerMs);
    const timer = setTimeout(() => this.#destroyAll(), graceMs);
    await closed;
    clearTimeout(timer);
    stopLingering();
    this.#http1.close();
    this.#admission?.close();
    this.#stopReloading();
  }

  /** The connections without a request in progress. An HTTP/2 connection counts once this side has ended it. */
  #idle(): Socket[] {
    const ended = [...this.#http2].filter((socket) => socket.writableFinished);
    return [...this.#pending.values(), ...this.#http1.idle, ...ended];
  }

  #destroyAll(): void {
    for (const socket of this.#open) socket.destroy();
  }

  #material(): TlsMaterial {
    const { tls, address } = this.#options;
    if (tls !== undefined) return tls.material;
    throw new ClusterError('flag-refused', `${address.text} needs a certificate and a key`, { url: address.text });
  }

  #tlsServer(): TlsServer {
    const required = this.#options.tls?.requireClientCertificate ?? false;
    const server = createTlsServer({
      ...this.#material().options,
      requestCert: required,
      rejectUnauthorized: required,
      ALPNProtocols: this.#options.serveHttp2 === undefined ? ['http/1.1'] : ['h2', 'http/1.1'],
      handshakeTimeout: this.#limits.handshakeMs,
    });
    cachePeerChainsIfNeeded(server);
    server.on('secureConnection', (socket) => this.#secured(socket));
    server.on('tlsClientError', (error, socket) => this.#failed(error, socket));
    return server;
  }

  #admit(socket: Socket): void {
    const hostPort = hostPortOf(socket);
    if (this.#pending.size >= this.#limits.maxPending) this.#endOldest();
    this.#pending.set(hostPort, socket);
    this.#open.add(socket);
    socket.on('error', () => {});
    socket.once('close', () => {
      this.#pending.delete(hostPort);
      this.#open.delete(socket);
    });
  }

  /** Queues a connection once the client has begun its handshake. */
  async #awaitHello(socket: Socket): Promise<void> {
    const fields = { 'remote-addr': remoteHostPort(socket), url: this.#address.text };
    const outcome = await awaitClientHello(socket, this.#limits.handshakeMs);
    if (outcome === 'timeout') this.#logFailure(fields, handshakeTimeoutReason);
    if (outcome === 'received') this.#handshakes?.add(socket);
    else socket.destroy();
  }

  #endOldest(): void {
    for (const [hostPort, socket] of this.#pending) {
      const pending = this.#pending.size;
      this.#log.warn('too many connections in their handshake, closing the oldest', { pending }, 'pending');
      this.#pending.delete(hostPort);
      socket.destroy();
      return;
    }
  }

  #secured(socket: TLSSocket): void {
    const below = this.#pending.get(hostPortOf(socket));
    if (below !== undefined) this.#handshakes?.finish(below);
    socket.on('error', () => {});
    const refusal = this.#admission?.decide(socket);
    if (!(refusal instanceof Promise)) {
      this.#settle(socket, refusal);
      return;
    }
    // The decision waits for DNS lookups, which get the same time limit as the handshake.
    const timer = setTimeout(() => socket.destroy(), this.#limits.handshakeMs);
    void refusal.then((late) => {
      clearTimeout(timer);
      if (!socket.destroyed) this.#settle(socket, late);
    });
  }

  #settle(socket: TLSSocket, refusal: CertificateRejection | undefined): void {
    // Over TLS, HTTP/2 is only used when negotiated by ALPN (RFC 9113 3.2).
    if (refusal === undefined) this.#serve(socket, socket.alpnProtocol === 'h2' ? 'h2' : 'http/1.1');
    else this.#refuse(socket, refusal);
  }

  get #rejected(): string {
    return `rejected connection on ${this.#options.endpoint ?? 'client'} endpoint`;
  }

  #refuse(socket: TLSSocket, refusal: CertificateRejection): void {
    const remote = remoteOfClosed(socket);
    const fields = { 'remote-addr': remote, url: this.#address.text, ...refusal };
    this.#log.warn(this.#rejected, fields, `${refusal.serial} ${refusal.reason}`);
    socket.destroy();
  }

  async #sniff(socket: Socket): Promise<void> {
    const version = await detectHttpVersion(socket, this.#limits.handshakeMs);
    if (version === undefined) {
      if (!socket.destroyed) this.#logClosed(remoteHostPort(socket), 'the client sent no request in time');
      socket.destroy();
      return;
    }
    this.#serve(socket, version);
  }

  #serve(socket: Socket, version: HttpVersion): void {
    this.#pending.delete(hostPortOf(socket));
    if (version === 'h2') void this.#serveHttp2(socket);
    else {
      const remote = remoteHostPort(socket);
      socket.once('error', (error) => this.#logError(remote, error));
      this.#http1.serve(socket);
    }
  }

  async #serveHttp2(socket: Socket): Promise<void> {
    const { serveHttp2, settings } = this.#options;
    this.#http2.add(socket.once('close', () => this.#http2.delete(socket)));
    let transport: Duplex = socket;
    if (settings !== undefined && !this.#isClosing) {
      const remote = remoteHostPort(socket);
      this.#unused.add(socket.setKeepAlive(true, keepAliveMs));
      transport = await awaitFirstRequest(socket, settings, this.#limits.handshakeMs);
      this.#unused.delete(socket);
      if (socket.errored) this.#logError(remote, socket.errored);
    }
    if (serveHttp2 === undefined || socket.destroyed) socket.destroy();
    else if (this.#isClosing) turnAway(socket);
    else serveHttp2(socket, transport);
  }

  #logError(remote: string, error: Error): void {
    if (!isHangUp(error)) this.#logClosed(remote, error.message);
  }

  #logClosed(remote: string, reason: string): void {
    this.#log.warn('closed a connection', { 'remote-addr': remote, url: this.#address.text, reason }, reason);
  }

  #failed(error: NodeJS.ErrnoException, socket: TLSSocket): void {
    const fields = { 'remote-addr': remoteOfClosed(socket), url: this.#address.text };
    // Node does not close the socket, even after a timeout.
    socket.destroy();
    if (isHangUp(error, socket)) this.#options.logger.debug('a client left during the TLS handshake', fields);
    else {
      const ofCurve = describeCurveFailure(error, String(this.#material().options.cert));
      this.#logFailure(fields, ofCurve ?? describeHandshakeFailure(error, socket));
    }
  }

  #logFailure(fields: Readonly<Record<'remote-addr' | 'url', string>>, reason: string): void {
    const host = fields['remote-addr'].replace(/:\d+$/, '');
    this.#log.warn(this.#rejected, { ...fields, reason }, `${host} ${reason}`);
  }
}

const admissionOf = (
  { tls, endpoint, logger }: ListenerOptions,
  onLostChain: () => void,
): TlsAdmissionControl | undefined =>
  tls?.requireClientCertificate === true
    ? new TlsAdmissionControl({
        material: tls.material,
        rules: tls.rules ?? {},
        forMembers: endpoint === 'peer',
        logger,
        onLostChain,
      })
    : undefined;

const hostPortOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort}`;

// A closed TLS socket has no remote address any more; the TCP socket below it does. Node exposes that socket only as
// `_parent`.
function remoteOfClosed(socket: TLSSocket & { readonly _parent?: Socket }): string {
  const known = socket.remoteAddress === undefined ? socket._parent : socket;
  return known?.remoteAddress === undefined ? 'unknown' : remoteHostPort(known);
}
