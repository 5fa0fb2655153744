import { X509Certificate } from 'node:crypto';
import { connect as connectHttp2 } from 'node:http2';
import { request } from 'node:https';
import { isIP } from 'node:net';
import { type ConnectionOptions, connect, type SecureVersion, type TLSSocket } from 'node:tls';
import { withTimeout } from '#cluster';
import { currentTransport, tunnelOption } from './transport.ts';

// Opens single TLS connections to an endpoint to see how it behaves. Accepts any certificate; live.ts checks them.

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** A client certificate and its key, in PEM. */
export interface Credentials {
  readonly cert: string;
  readonly key: string;
}

export interface ConnectionAttempt {
  readonly endpoint: Endpoint;
  readonly credentials?: Credentials | undefined;
  /** Uses only this TLS version. */
  readonly version?: SecureVersion;
  readonly timeoutMs?: number;
  readonly signal: AbortSignal;
}

export interface HandshakeResult {
  /** The presented certificates, the leaf first; also if the server then closed the connection. */
  readonly chain: readonly X509Certificate[];
  /** After a successful handshake: the algorithms that both sides support for a client certificate. */
  readonly signatureAlgorithms?: readonly string[];
  /** Undefined if the handshake succeeded. */
  readonly error: NodeJS.ErrnoException | undefined;
}

const defaultTimeoutMs = 5000;
/** No valid chain is longer. */
const maxChainLength = 32;

/** Accepts weak algorithms and any CA, so that the connection succeeds and they can be reported. */
export const optionsOf = ({ endpoint, credentials, version }: ConnectionAttempt): ConnectionOptions => ({
  ...endpoint,
  ...credentials,
  ...(version === undefined ? {} : { minVersion: version, maxVersion: version }),
  ...(/^[\d.]+$|:/.test(endpoint.host) ? {} : { servername: endpoint.host }),
  ciphers: 'DEFAULT:@SECLEVEL=0',
  rejectUnauthorized: false,
  ca: [],
});

/** A timeout is a result of the attempt, but an abort rejects. */
export async function runAttempt<Result>(
  { signal, timeoutMs = defaultTimeoutMs }: ConnectionAttempt,
  work: (late: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const result = await withTimeout(timeoutMs, signal, work);
  signal.throwIfAborted();
  return result;
}

/** Performs a TLS handshake and disconnects. */
export async function tlsHandshake(attempt: ConnectionAttempt): Promise<HandshakeResult> {
  const path = await currentTransport().socketFor(attempt.endpoint.host, attempt.endpoint.port);
  return runAttempt(attempt, (late) => handshakeUntil(attempt, path, late));
}

function handshakeUntil(
  attempt: ConnectionAttempt,
  path: string | undefined,
  late: AbortSignal,
): Promise<HandshakeResult> {
  return new Promise((resolve) => {
    let socket: TLSSocket;
    const end = (error?: NodeJS.ErrnoException): void => {
      resolve({
        chain: chainOf(socket),
        error,
        ...(error === undefined && { signatureAlgorithms: socket.getSharedSigalgs() }),
      });
      socket.destroy();
    };
    try {
      socket = connect({ ...optionsOf(attempt), ...(path !== undefined && { path }) });
    } catch (error) {
      // This version of Node.js does not support the TLS version.
      resolve({ chain: [], error: error as NodeJS.ErrnoException });
      return;
    }
    late.addEventListener('abort', () => end(timedOut(attempt)), { once: true });
    socket.once('secureConnect', () => end());
    socket.once('error', end);
    socket.once('close', () => end(closed()));
  });
}

function chainOf(socket: TLSSocket): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let at = socket.getPeerX509Certificate();
  for (; at !== undefined && chain.length < maxChainLength; at = at.issuerCertificate)
    chain.push(new X509Certificate(at.raw));
  return chain;
}

/** The result of a request to /health. With TLS 1.3 a server rejects client certificates only after the handshake. */
export interface HealthResponse {
  /** The server's clock, if it sends a date, and ours at that time, in milliseconds since 1970. */
  readonly clock?: { readonly theirs: number; readonly ours: number };
  readonly error: NodeJS.ErrnoException | undefined;
  /** Set if the port accepts this client only over HTTP/2, as etcd's does with --listen-client-http-urls. */
  readonly isGrpcOnly?: true;
}

/**
 * Requests /health. A port that serves only gRPC closes the connection, and so does a server that rejects the client
 * without a TLS alert. An attempt with HTTP/2 tells them apart.
 */
export async function requestHealth(attempt: ConnectionAttempt): Promise<HealthResponse> {
  const tunnel = await tunnelOption(attempt.endpoint.host, attempt.endpoint.port);
  const response = await runAttempt(attempt, (late) => askUntil(attempt, tunnel, late));
  // HPE_ marks a response that is not HTTP/1.1: a gRPC server may send its settings before it closes.
  if (!/^(ECONNRESET$|EPIPE$|HPE_)/.test(response.error?.code ?? '')) return response;
  const isAccepted = await runAttempt(attempt, (late) => answersPing(attempt, tunnel.socketPath, late));
  return isAccepted ? { error: undefined, isGrpcOnly: true } : response;
}

/** Whether the server acknowledges an HTTP/2 ping, which it does only after accepting the client. */
function answersPing(attempt: ConnectionAttempt, path: string | undefined, late: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ ...optionsOf(attempt), ...(path !== undefined && { path }), ALPNProtocols: ['h2'] });
    // The session sends no request, so its authority is unused.
    const session = connectHttp2('https://localhost', { createConnection: () => socket });
    const end = (isAnswered: boolean): void => {
      resolve(isAnswered);
      session.destroy();
      socket.destroy();
    };
    const fail = (): void => end(false);
    late.addEventListener('abort', fail, { once: true });
    socket.once('close', fail);
    session.on('error', fail).once('close', fail);
    session.once('remoteSettings', () => session.destroyed || session.ping((error) => setImmediate(end, !error)));
  });
}

function askUntil(
  attempt: ConnectionAttempt,
  tunnel: { readonly socketPath?: string },
  signal: AbortSignal,
): Promise<HealthResponse> {
  return new Promise((resolve) => {
    const asked = request(
      { ...optionsOf(attempt), ...tunnel, path: '/health', agent: false, signal },
      ({ headers }) => {
        const theirs = Date.parse(headers.date ?? '');
        resolve({ error: undefined, ...(Number.isNaN(theirs) ? {} : { clock: { theirs, ours: Date.now() } }) });
        asked.destroy();
      },
    );
    asked.once('error', (error) => resolve({ error }));
    asked.end();
  });
}

const timedOut = ({ timeoutMs = defaultTimeoutMs }: ConnectionAttempt): NodeJS.ErrnoException =>
  Object.assign(new Error(`no response within ${timeoutMs / 1000} s`), { code: 'ETIMEDOUT' });
const closed = (): NodeJS.ErrnoException =>
  Object.assign(new Error('connection closed by the server'), { code: 'ECONNRESET' });

/** Whether a certificate is valid for a host name or an IP address. */
export const isValidFor = (certificate: X509Certificate, host: string): boolean =>
  (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
