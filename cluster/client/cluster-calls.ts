import { ClusterError, type ClusterErrorCode } from '../errors.ts';
import type { Method } from '../wire/method.ts';
import { authMethods } from '../wire/services.ts';
import type { CallOptions, Channel, ClientTls, TransportOptions } from './channel.ts';
import { type ChannelPool, type HeldChannel, ownChannel } from './channel-pool.ts';
import { parseEndpoint } from './endpoint.ts';
import { hasServerResponded } from './failure.ts';

/** Whether the request may be sent twice. */
type Repeatable = 'repeatable' | 'once';

const defaultTimeoutMs = 5000;

/** Errors after which another member may succeed. */
export const retryableCodes: ReadonlySet<ClusterErrorCode> = new Set([
  'connection-failed',
  'no-leader',
  'leader-changed',
  'stopped',
  'timeout',
  'timeout-leader-failure',
  'timeout-connection-lost',
  'not-supported-for-learner',
]);

/**
 * Whether to repeat a failed request at the next endpoint. A request that must not be executed twice is repeated only
 * if the previous server cannot have executed it.
 */
const mayTryNext = (error: ClusterError, repeatable: Repeatable): boolean =>
  repeatable === 'repeatable'
    ? retryableCodes.has(error.code)
    : error.code === 'not-supported-for-learner' ||
      (error.code === 'connection-failed' && error.details.sent === false);

function noneConnected(errors: readonly ClusterError[]): ClusterError {
  const [first] = errors;
  if (first !== undefined && errors.length === 1) return first;
  const responding = errors.find(hasServerResponded);
  const hint = (responding ?? first)?.hint;
  const what = responding === undefined ? 'no endpoint answered' : 'every connection failed';
  return new ClusterError('connection-failed', `${what}: ${errors.map(({ message }) => message).join('; ')}`, {
    endpoints: errors.map(({ details }) => details),
    hint,
    cause: first,
  });
}

/** @internal A password to sign in with once a server asks for it. */
export interface Login {
  readonly user: string;
  readonly password: string;
  /** Whether this user has permissions that the certificate's user lacks. */
  readonly outranksCertificate: boolean;
}

/** A request that fails with one of these was not executed, and needs a new token. */
const signInCodes: ReadonlySet<ClusterErrorCode> = new Set(['user-empty', 'invalid-auth-token', 'auth-old-revision']);

/**
 * Errors for a caller without permission. etcd 3.5 reports `user-not-found` if the certificate's name is not a user.
 */
const deniedCodes: ReadonlySet<ClusterErrorCode> = new Set(['permission-denied', 'user-not-found']);

/**
 * How often one call may sign in. Each change of users or roles invalidates signed tokens, and concurrent requests may
 * make several such changes.
 */
const maxSignIns = 5;

/** @internal Sends calls to the endpoint that answered last, then to the others. */
export class FailoverCaller {
  token: string | undefined;
  login: Login | undefined;
  #signingIn: Promise<void> | undefined;
  readonly #channels: readonly Channel[];
  readonly #held: readonly HeldChannel[];
  #preferred = 0;

  /** @throws {@link ClusterError} `invalid-argument` for an invalid endpoint, or when there is none */
  constructor(
    endpoints: readonly string[],
    tls: ClientTls | undefined,
    token: string | undefined,
    transport: TransportOptions = {},
    pool?: ChannelPool,
  ) {
    if (endpoints.length === 0) throw new ClusterError('invalid-argument', 'no endpoints specified');
    this.token = token;
    this.#held = endpoints
      .map((text) => parseEndpoint(text, tls !== undefined))
      .map((endpoint) => pool?.acquire(endpoint, tls ?? {}, transport) ?? ownChannel(endpoint, tls ?? {}, transport));
    this.#channels = this.#held.map(({ channel }) => channel);
  }

  get endpoints(): readonly string[] {
    return this.#channels.map(({ endpoint }) => endpoint.text);
  }

  /** The endpoint that gets the next call first. After a successful call, it is the one that has answered. */
  get preferredEndpoint(): string {
    return this.endpoints[this.#preferred] ?? '';
  }

  /** Sends a call to this endpoint only. */
  at<Shape, Response>(
    endpoint: string,
    method: Method<Shape, unknown, never, Response>,
    request: Shape,
    options: CallOptions = {},
  ): Promise<Response> {
    return this.#signedIn(options, () => this.#channelAt(endpoint).call(method, request, this.#attempt(options)));
  }

  /** Sends a streaming call to this endpoint only. */
  async *streamAt<Shape, Response>(
    endpoint: string,
    method: Method<Shape, unknown, never, Response>,
    request: Shape,
    options: CallOptions = {},
  ): AsyncGenerator<Response> {
    // A stream is never repeated. So a cheap call goes first, which signs in if a token is needed.
    if (this.login !== undefined) await this.at(endpoint, authMethods.roleList, {}, options).catch(() => undefined);
    yield* this.#channelAt(endpoint).stream(method, request, this.#attempt(options));
  }

  /** Sends a call to any endpoint. Tries the next one after a failure, if the request may be repeated. */
  anywhere<Shape, Response>(
    method: Method<Shape, unknown, never, Response>,
    request: Shape,
    repeatable: Repeatable,
    options: CallOptions = {},
  ): Promise<Response> {
    return this.#signedIn(options, () => this.#failOver(method, request, repeatable, options));
  }

  /** Signs in with `login`, and repeats the call, if the server has rejected it for the lack of a valid token. */
  async #signedIn<Response>(options: CallOptions, call: () => Promise<Response>): Promise<Response> {
    for (let signIns = 0; ; signIns += 1) {
      const { token, login } = this;
      try {
        return await call();
      } catch (error) {
        if (login === undefined || signIns === maxSignIns || !(error instanceof ClusterError)) throw error;
        const isOutranked = login.outranksCertificate && token === undefined && deniedCodes.has(error.code);
        if (!isOutranked && !signInCodes.has(error.code)) throw error;
        if (this.token === token || this.token === undefined) await this.#signIn(login, options);
      }
    }
  }

  /** Signs in. Concurrent calls share one sign-in request. */
  #signIn({ user: name, password }: Login, options: CallOptions): Promise<void> {
    const authenticate = async (): Promise<void> => {
      this.token = undefined;
      this.token = (await this.#failOver(authMethods.authenticate, { name, password }, 'repeatable', options)).token;
    };
    this.#signingIn ??= authenticate().finally(() => {
      this.#signingIn = undefined;
    });
    return this.#signingIn;
  }

  async #failOver<Shape, Response>(
    method: Method<Shape, unknown, never, Response>,
    request: Shape,
    repeatable: Repeatable,
    options: CallOptions = {},
  ): Promise<Response> {
    const errors: ClusterError[] = [];
    for (const [position, channel] of this.#inOrder()) {
      try {
        const response = await channel.call(method, request, this.#attempt(options));
        this.#preferred = position;
        return response;
      } catch (error) {
        if (error instanceof ClusterError && retryableCodes.has(error.code)) this.#leave(position);
        if (!(error instanceof ClusterError) || !mayTryNext(error, repeatable)) throw error;
        errors.push(error);
      }
    }
    throw errors.find(({ code }) => code !== 'connection-failed') ?? noneConnected(errors);
  }

  /** Starts the next call with another endpoint, so that an endpoint that hangs is not tried first every time. */
  #leave(position: number): void {
    if (this.#preferred === position) this.#preferred = (position + 1) % this.#channels.length;
  }

  close(): void {
    for (const held of this.#held) held.release();
  }

  #channelAt(endpoint: string): Channel {
    const channel = this.#channels.find((each) => each.endpoint.text === endpoint);
    if (channel !== undefined) return channel;
    throw new ClusterError('invalid-argument', `${endpoint} is not one of this client's endpoints`, { endpoint });
  }

  #inOrder(): [position: number, channel: Channel][] {
    const all = [...this.#channels.entries()];
    return [...all.slice(this.#preferred), ...all.slice(0, this.#preferred)];
  }

  #attempt({ signal, timeoutMs = defaultTimeoutMs }: CallOptions) {
    return { signal, timeoutMs, token: this.token };
  }
}
