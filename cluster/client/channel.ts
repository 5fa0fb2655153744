import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext } from 'node:tls';
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  credentials,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import { TimeoutError } from '../deadline.ts';
import { ClusterError, type ClusterErrorCode } from '../errors.ts';
import type { Method } from '../wire/method.ts';
import { type Endpoint, proxyForEndpoint } from './endpoint.ts';
import { fromGrpcError, noResponseError } from './failure.ts';

export interface AttemptOptions {
  readonly timeoutMs: number;
  readonly token?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

// grpc-js sends IP addresses as TLS server names, which RFC 6066 forbids and Node warns about. A reserved name (RFC
// 6761) is sent instead; the certificate is still checked against the address.
const nameForAddresses = 'address.invalid';

/** @param onPresented - Called when a server has presented a certificate of a trusted CA. */
function credentialsFor(endpoint: Endpoint, tls: ClientTls, onPresented: () => void): ChannelCredentials {
  if (!endpoint.secure) return credentials.createInsecure();
  const { ca, cert, key } = tls;
  if ((cert === undefined) !== (key === undefined))
    throw new ClusterError('invalid-argument', 'a client certificate and its key must be given together');
  // Like Go, and so etcdctl: every CA in the file is a trust anchor, also an issuing CA without its root.
  const context = createSecureContext({ ca, cert, key, allowPartialTrustChain: true });
  return credentials.createFromSecureContext(context, {
    checkServerIdentity(_, certificate) {
      onPresented();
      return checkServerIdentity(endpoint.host, certificate);
    },
  });
}

const optionsFor = (endpoint: Endpoint): ChannelOptions => ({
  'grpc.max_receive_message_length': -1,
  'grpc.max_send_message_length': -1,
  'grpc.use_local_subchannel_pool': 1,
  // Nothing reads channelz's statistics, and every call would have to update them.
  'grpc.enable_channelz': 0,
  // grpc-js reads different proxy variables than etcdctl, and would use a proxy even for members on this machine.
  'grpc.enable_http_proxy': 0,
  // Otherwise grpc-js asks DNS for a TXT record, which could set timeouts and make it repeat writes.
  'grpc.service_config_disable_resolution': 1,
  'grpc.default_authority': target(endpoint),
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  // Without pings, a watch on a dead host would hang forever. etcd disconnects clients that ping more often than every
  // 5 s.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  ...(endpoint.secure && isIP(endpoint.host) !== 0 ? { 'grpc.ssl_target_name_override': nameForAddresses } : {}),
});

const target = ({ host, port }: Endpoint): string => (isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`);

function createClient(endpoint: Endpoint, security: ChannelCredentials, socket: string | undefined): Client {
  const create = (address: string, options: ChannelOptions = {}): Client =>
    new Client(address, security, { ...optionsFor(endpoint), ...options });
  if (socket !== undefined) return create(`unix:${socket}`);
  const proxy = proxyForEndpoint(endpoint, process.env);
  if (proxy === undefined) return create(target(endpoint));
  return create(`dns:${proxy.address}`, {
    'grpc.http_connect_target': `dns:${target(endpoint)}`,
    ...(proxy.credentials !== undefined && { 'grpc.http_connect_creds': proxy.credentials }),
  });
}

/** Connection settings of a client, and a hook for observing its calls. */
export interface TransportOptions {
  /** Unix sockets to connect through, by endpoint, such as SSH tunnels. TLS still verifies the endpoint's host. */
  readonly sockets?: ReadonlyMap<string, string>;
  /** Called before each call, with the path of its gRPC method. */
  readonly onCall?: (endpoint: string, method: string) => void;
}

const unansweredCodes: ReadonlySet<ClusterErrorCode> = new Set(['connection-failed', 'timeout', 'cancelled']);

/** @internal Calls to one endpoint. Connects on the first call, and again after the connection is lost. */
export class Channel {
  readonly endpoint: Endpoint;
  readonly #client: Client;
  readonly #onCall: TransportOptions['onCall'];
  readonly #isDirect: boolean;
  #hasUnansweredCall = false;
  /** Whether the server has presented its certificate since a request was last sent. */
  #hasPresented = false;

  constructor(endpoint: Endpoint, tls: ClientTls, { sockets, onCall }: TransportOptions = {}) {
    this.#onCall = onCall;
    this.endpoint = endpoint;
    const security = credentialsFor(endpoint, tls, () => {
      this.#hasPresented = true;
    });
    const socket = sockets?.get(endpoint.text);
    this.#isDirect = socket === undefined && proxyForEndpoint(endpoint, process.env) === undefined;
    this.#client = createClient(endpoint, security, socket);
  }

  /** Whether any call has ended without a response, which leaves the state of the connection unknown. */
  get hasUnansweredCall(): boolean {
    return this.#hasUnansweredCall;
  }

  #noteFailure(error: ClusterError): ClusterError {
    if (unansweredCodes.has(error.code)) this.#hasUnansweredCall = true;
    if (error.details.sent !== false) this.#hasPresented = false;
    return error;
  }

  #failure(error: ServiceError, timeoutMs: number): ClusterError {
    const remote = { isDirect: this.#isDirect, hasPresented: this.#hasPresented };
    return this.#noteFailure(fromGrpcError(error, this.endpoint, timeoutMs, remote));
  }

  /** @throws {@link ClusterError} */
  call<Shape, Response>(
    method: Method<Shape, unknown, never, Response>,
    request: Shape,
    { timeoutMs, token, signal }: AttemptOptions,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(brokenOff(this.endpoint, signal));
      this.#onCall?.(this.endpoint.text, method.path);
      const metadata = new Metadata();
      if (token !== undefined) metadata.set('token', token);
      const abort = (): void => call.cancel();
      const call = this.#client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        metadata,
        { deadline: Date.now() + timeoutMs },
        (error, response) => {
          signal?.removeEventListener('abort', abort);
          if (signal?.aborted) return reject(this.#noteFailure(brokenOff(this.endpoint, signal)));
          if (error !== null) return reject(this.#failure(error, timeoutMs));
          this.#hasPresented = false;
          resolve(response as Response);
        },
      );
      signal?.addEventListener('abort', abort, { once: true });
    });
  }

  /**
   * The responses of a streaming call, with backpressure. `timeoutMs` applies to each response, but for a watch only to
   * the first, since a watch may be idle for a long time.
   * @throws {@link ClusterError}
   */
  async *stream<Shape, Response>(
    method: Method<Shape, unknown, never, Response>,
    request: Shape,
    { timeoutMs, token, signal }: AttemptOptions,
  ): AsyncGenerator<Response> {
    if (signal?.aborted) throw brokenOff(this.endpoint, signal);
    this.#onCall?.(this.endpoint.text, method.path);
    const metadata = new Metadata();
    if (token !== undefined) metadata.set('token', token);
    const call = method.requestStream
      ? this.#openWatch(method, request, metadata)
      : this.#client.makeServerStreamRequest(
          method.path,
          method.requestSerialize,
          method.responseDeserialize,
          request,
          metadata,
        );
    const abort = (): void => call.cancel();
    signal?.addEventListener('abort', abort, { once: true });
    let late = false;
    const giveUp = (): void => {
      late = true;
      call.cancel();
    };
    const messages = (call as AsyncIterable<Response>)[Symbol.asyncIterator]();
    try {
      for (let isFirst = true; ; isFirst = false) {
        const timer = isFirst || !method.requestStream ? setTimeout(giveUp, timeoutMs) : undefined;
        const next = await messages.next().finally(() => clearTimeout(timer));
        this.#hasPresented = false;
        if (next.done) return;
        yield next.value;
      }
    } catch (error) {
      if (signal?.aborted) throw this.#noteFailure(brokenOff(this.endpoint, signal));
      if (late) throw this.#noteFailure(silent(this.endpoint, timeoutMs));
      throw isServiceError(error) ? this.#failure(error, timeoutMs) : error;
    } finally {
      signal?.removeEventListener('abort', abort);
      call.cancel();
    }
  }

  /** Opens a watch that ends with an error if the member loses its leader, instead of staying silent. */
  #openWatch<Shape, Response>(method: Method<Shape, unknown, never, Response>, request: Shape, metadata: Metadata) {
    metadata.set('hasleader', 'true');
    const { path, requestSerialize, responseDeserialize } = method;
    const call = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    call.write(request);
    return call;
  }

  close(): void {
    this.#client.close();
  }
}

const isServiceError = (error: unknown): error is ServiceError => error instanceof Error && 'details' in error;

const silent = ({ text }: Endpoint, timeoutMs: number): ClusterError =>
  new ClusterError('connection-failed', `${text}: no data for ${timeoutMs / 1000} s`, { endpoint: text, timeoutMs });

const brokenOff = (endpoint: Endpoint, { reason }: AbortSignal): ClusterError =>
  reason instanceof TimeoutError
    ? noResponseError(endpoint, 'in time', reason)
    : new ClusterError('cancelled', `${endpoint.text}: the call was cancelled`, {
        endpoint: endpoint.text,
        cause: reason,
      });

/**
 * Certificates and key, in PEM. Without `cert` and `key`, no client certificate is sent; without `ca`, the system's
 * root CAs are trusted.
 */
export interface ClientTls {
  readonly ca?: string | Buffer;
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
}

export interface CallOptions {
  readonly signal?: AbortSignal;
  /** Time limit per endpoint. Default: 5000. */
  readonly timeoutMs?: number;
}
