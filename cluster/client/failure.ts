import { status as grpc, type ServiceError } from '@grpc/grpc-js';
import { ClusterError, type ClusterErrorCode, errorCodeFromMessage, hasCode } from '../errors.ts';
import { type Endpoint, proxyForEndpoint } from './endpoint.ts';

type NetworkFailure = 'refused' | 'unresolved' | 'no-route' | 'timeout' | 'other';

/** Failures in which a server listens at the address, but no usable connection was established. */
const handshakeFailures = [
  'server-name-mismatch',
  'server-expired',
  'server-not-yet-valid',
  'server-untrusted',
  'certificate-required',
  'client-rejected',
  'client-expired',
  'not-tls',
  'not-http2',
  'closed',
] as const;

/** Why a connection failed. `closed` means that the server hung up without a TLS alert, which may be a rejection. */
export type ConnectionFailure = NetworkFailure | (typeof handshakeFailures)[number];

interface EndpointDetails {
  readonly failure?: ConnectionFailure;
  readonly responded?: boolean;
}

const detailsByEndpoint = ({ details }: ClusterError): readonly EndpointDetails[] =>
  (details.endpoints ?? [details]) as readonly EndpointDetails[];

/**
 * Why the connection failed. If several endpoints were tried, this is the failure at the first.
 * @returns undefined unless the error is `connection-failed`
 */
export const connectionFailureOf = (error: unknown): ConnectionFailure | undefined => connectionFailuresOf(error)[0];

/** The failure at each endpoint that was tried. */
export function connectionFailuresOf(error: unknown): readonly ConnectionFailure[] {
  if (!hasCode(error, 'connection-failed')) return [];
  return detailsByEndpoint(error).map(({ failure = 'other' }) => failure);
}

export const isHandshakeFailure = (failure: ConnectionFailure | undefined): boolean =>
  handshakeFailures.some((each) => each === failure);

/**
 * Whether a server took part in a failed request: it returned an error, or one side rejected the other's certificate or
 * protocol. Such a server must not be called unreachable, down or not running. If several endpoints were tried, a
 * response from any of them counts.
 */
export function hasServerResponded(error: unknown): boolean {
  return error instanceof ClusterError && detailsByEndpoint(error).some(({ responded }) => responded === true);
}

interface Reason {
  readonly failure: ConnectionFailure;
  readonly pattern: RegExp;
  readonly reason: string;
  readonly hint?: string;
}

// Explains the connection errors of grpc-js, Node's tls and OpenSSL.
const reasons: readonly Reason[] = [
  {
    failure: 'refused',
    pattern: /ECONNREFUSED/,
    reason: 'connection refused',
    hint: 'is a server running and listening there?',
  },
  {
    failure: 'unresolved',
    pattern: /ENOTFOUND|EAI_AGAIN|Name resolution failed/,
    reason: 'the host name does not resolve',
  },
  { failure: 'no-route', pattern: /EHOSTUNREACH|ENETUNREACH/, reason: 'no route to the host' },
  // grpc-js reports nothing else when a proxy refuses the connection.
  { failure: 'no-route', pattern: /Last error: undefined/, reason: 'no connection' },
  {
    failure: 'timeout',
    pattern: /ETIMEDOUT/,
    reason: 'the connection timed out',
    hint: 'a firewall may drop the packets',
  },
  {
    failure: 'server-name-mismatch',
    pattern: /ERR_TLS_CERT_ALTNAME_INVALID/,
    reason: "TLS: the server's certificate is not for this host",
    hint: 'use a host name or address that the certificate contains',
  },
  {
    failure: 'server-expired',
    pattern: /certificate has expired|CERT_HAS_EXPIRED/,
    reason: "TLS: the server's certificate has expired",
  },
  {
    failure: 'server-not-yet-valid',
    pattern: /certificate is not yet valid|CERT_NOT_YET_VALID/,
    reason: "TLS: the server's certificate is not valid yet",
  },
  {
    failure: 'server-untrusted',
    pattern: /self[- ]signed certificate|unable to (get|verify)|certificate signature failure/,
    reason: "TLS: the server's certificate was not issued by the given CA",
    hint: 'is it the CA of this cluster?',
  },
  {
    failure: 'certificate-required',
    pattern: /alert certificate required|SSL alert number 116/,
    reason: 'TLS: the server requires a client certificate',
    hint: 'specify a certificate and its key',
  },
  {
    failure: 'client-rejected',
    pattern: /SSL alert number (42|43|44|46|48)/,
    reason: 'TLS: the server refused the client certificate',
    hint: "the server's log says why, such as another CA in --trusted-ca-file, or --client-cert-allowed-hostname",
  },
  { failure: 'client-expired', pattern: /SSL alert number 45/, reason: 'TLS: the client certificate has expired' },
  {
    failure: 'not-tls',
    pattern: /wrong version number/,
    reason: 'TLS: the server does not use TLS',
    hint: 'try http://',
  },
  {
    failure: 'not-http2',
    pattern: /Protocol error|Failed to connect/,
    reason: 'the server does not use HTTP/2',
    hint: 'is it a TLS port? try https://',
  },
];

/** Some servers, including Node's, close the connection without an alert when they reject a client certificate. */
const hungUp: Reason = {
  failure: 'closed',
  pattern: /disconnected before secure TLS connection|ECONNRESET|EPIPE|Protocol error|Failed to connect/,
  reason: 'TLS: the server closed the connection during the handshake',
  hint: "it may have rejected the client certificate; the reason is in the server's log",
};

/** Matches the OpenSSL errors that `reasons` lacks: other alerts, and other objections to a server's certificate. */
const otherTlsError = /SSL routines|certificate|subtree violation|constraint|critical extension|too weak/;

const lastError = /Last error: (?:Error: )?(.*?)(?:\. Resolution note|$)/s;

/** grpc-js's texts for requests that were never sent. */
const notSent = (details: string): boolean => /^(No connection established|Name resolution failed)/.test(details);
const neverConnected = (details: string): boolean => /waiting for/i.test(details);

/** What is known about the other end of a connection that has carried no request yet. */
export interface RemoteEnd {
  /** Whether the connection uses neither a tunnel nor a proxy. */
  readonly isDirect?: boolean;
  /** Whether the server has presented a certificate of a trusted CA. */
  readonly hasPresented?: boolean;
}

interface ConnectionProgress extends RemoteEnd {
  /** Whether the request may have reached the server. */
  readonly sent: boolean;
}

/**
 * Whether the server responded before the connection failed. A member may reject a client by closing the connection,
 * but so does a tunnel or a proxy whose member is down. Behind a tunnel or proxy, only the member's certificate shows
 * that it is running.
 */
function respondedInHandshake(failure: ConnectionFailure, details: string, progress: ConnectionProgress): boolean {
  const { sent, isDirect = false, hasPresented = false } = progress;
  if (failure === 'closed') return !sent && (isDirect || hasPresented);
  if (failure === 'other') return otherTlsError.test(details) || (!sent && hasPresented);
  return isHandshakeFailure(failure);
}

function connectionFailed(
  endpoint: Endpoint,
  details: string,
  progress: ConnectionProgress,
  cause: unknown,
  otherwise: ConnectionFailure = 'other',
): ClusterError {
  const candidates = endpoint.secure ? [hungUp, ...reasons] : reasons;
  const known = candidates.find(({ pattern }) => pattern.test(details));
  const failure = known?.failure ?? otherwise;
  const said = known?.reason ?? (lastError.exec(details)?.[1] ?? details).trim();
  const proxy = proxyForEndpoint(endpoint, process.env);
  const reason = proxy === undefined ? said : `by the proxy ${proxy.url} (${proxy.variable}): ${said}`;
  const hint =
    proxy === undefined
      ? known?.hint
      : `to reach it directly: export ${process.env.NO_PROXY ? 'NO_PROXY' : 'no_proxy'}=${endpoint.host}`;
  return new ClusterError('connection-failed', `${endpoint.text}: ${reason}`, {
    endpoint: endpoint.text,
    failure,
    reason,
    sent: progress.sent,
    responded: respondedInHandshake(failure, details, progress),
    details,
    hint,
    cause,
  });
}

/** @param when - for example `within 5 s` */
export const noResponseError = ({ text }: Endpoint, when: string, cause: unknown): ClusterError =>
  new ClusterError('timeout', `${text}: no response ${when}`, {
    endpoint: text,
    hint: 'check that a majority of the members is running',
    cause,
  });

const plainCodes: ReadonlyMap<number, ClusterErrorCode> = new Map([
  [grpc.INVALID_ARGUMENT, 'invalid-argument'],
  [grpc.CANCELLED, 'cancelled'],
  [grpc.UNIMPLEMENTED, 'unimplemented'],
]);

/** grpc-js's texts for calls that it has cancelled, or whose stream was reset. */
const endedLocally = /^(Call cancelled|Cancelled on client|Received RST_STREAM)/;

/** gRPC's own error for a request that is far above etcd's size limit, and so never reaches etcd. */
const tooLarge = /received message larger than max/i;

/**
 * Converts the error of a call. For `connection-failed`, `details.sent` is false when the request cannot have reached
 * the server, so it is safe to send it to another server.
 */
export function fromGrpcError(
  error: ServiceError,
  endpoint: Endpoint,
  timeoutMs: number,
  remote: RemoteEnd,
): ClusterError {
  const { code, details } = error;
  const known = errorCodeFromMessage(details);
  const where = { endpoint: endpoint.text, grpcCode: code, responded: true };
  if (tooLarge.test(details)) return new ClusterError('request-too-large', details, { ...where, cause: error });
  if (known !== undefined) return new ClusterError(known, details, { ...where, cause: error });
  // A stopping server may reset its streams just before it closes the connection, and an overloaded etcd was
  // seen to end one without trailers.
  if (/Call ended without gRPC status|Received HTTP status code 200/.test(details))
    return connectionFailed(endpoint, details, { sent: true }, error);
  switch (code) {
    case grpc.UNAVAILABLE:
      // An error that a later version of etcd has added.
      if (details.startsWith('etcdserver: ')) break;
      return connectionFailed(endpoint, details, { ...remote, sent: !notSent(details) }, error);
    case grpc.DEADLINE_EXCEEDED:
      if (!neverConnected(details)) return noResponseError(endpoint, `within ${timeoutMs / 1000} s`, error);
      return connectionFailed(
        endpoint,
        `no connection within ${timeoutMs / 1000} s`,
        { sent: false },
        error,
        'timeout',
      );
  }
  const plain = plainCodes.get(code) ?? 'remote';
  const responded = !endedLocally.test(details);
  return new ClusterError(plain, `${endpoint.text}: ${details}`, { ...where, responded, details, cause: error });
}
