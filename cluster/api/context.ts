import { TLSSocket } from 'node:tls';
import type { Requester } from '../consensus.ts';
import { DeadlineTimer } from '../deadline.ts';
import { ClusterError, grpcCodes } from '../errors.ts';
import { lastCommonName } from '../tls/certificate-rules.ts';
import type { EncodedChunks, RequestOf, ResponseOf } from '../wire/method.ts';
import type { RangeBudget } from './flow/range-budget.ts';
import { SendWindow } from './flow/send-window.ts';
import { minTrackedResponseBytes, type UnreadResponses } from './flow/unread-responses.ts';
import { parseGrpcTimeoutMs, type Status } from './grpc-headers.ts';

/**
 * A call as its handler sees it, apart from the request. The transports implement it and compute each part on demand.
 */
export interface CallContext extends Requester {
  /** The auth token, from the metadata key `token` or `authorization`. */
  readonly token: string | undefined;
  /** The subject CN of the client's certificate, if its chain is verified. */
  readonly commonName: string | undefined;
  readonly viaGateway: boolean;
  /** The connection's certificate. Does not identify the caller on calls through the gateway. */
  readonly certificate: ClientCertificate | undefined;
  /** Metadata `hasleader: true`: the client wants an error instead of a response when this member has no leader. */
  readonly leaderRequired: boolean;
  /** Aborts when the client has disconnected, its deadline has passed, or the server ends or interrupts the call. */
  readonly signal: AbortSignal;
  /** The client's address and port, for logs. */
  readonly remote: string;
  /** Flow control state of the connection: its unread responses and waiting reads. */
  readonly unread: UnreadResponses;
  /** Whether the call has ended: the status was sent, or the client has disconnected. */
  readonly over: boolean;
  /** The size of the request message; 0 for a stream of requests. */
  readonly requestBytes: number;
  /** The identified user, for the audit log. */
  user?: string | undefined;
  /**
   * Counts the bytes of a unary response as unread, from before it is sent until the client reads it or disconnects.
   */
  hold(bytes: number): void;
  /**
   * Moves the accounting of this call's response from `unread` to the memory budget for ranges, and returns that
   * budget. The call's reservation is released when the call ends.
   * @throws {@link ClusterError} `cancelled` if the call has ended
   */
  useRangeBudget(): RangeBudget;
}

/** The server side of a call. Subclasses for gRPC and JSON send the responses. */
export abstract class ServerCall implements CallContext {
  abstract readonly viaGateway: boolean;
  /** The method's gRPC path. */
  abstract readonly path: string;
  abstract readonly remote: string;
  abstract readonly unread: UnreadResponses;
  abstract readonly commonName: string | undefined;
  abstract readonly certificate: ClientCertificate | undefined;
  user: string | undefined = undefined;
  requestBytes = 0;
  /** The HTTP/2 stream or HTTP response; the call ends when it closes. */
  readonly #transport: NodeJS.EventEmitter;
  #controller: AbortController | undefined;
  #deadline: DeadlineTimer | undefined;
  #code: number | undefined;
  #interruption: Status | undefined;
  /** Bytes of the unary response that are counted as unread. */
  #held = 0;
  #rangeBudget: RangeBudget | undefined;
  #window: SendWindow | undefined;

  constructor(transport: NodeJS.EventEmitter) {
    this.#transport = transport;
  }

  /** Sends a unary response with status OK. */
  abstract answer(frame: Buffer | EncodedChunks): void;
  /**
   * Sends one response of a stream. Returns undefined if the next response can follow at once. Otherwise returns a
   * promise that resolves when there is room, and rejects if the client disconnects.
   */
  abstract write(frame: Buffer): Promise<unknown> | undefined;
  /** Ends the call, after any responses that were sent. */
  abstract end(status?: Status): void;
  protected abstract metadata(key: string): string | undefined;
  protected abstract readonly isClosed: boolean;

  get token(): string | undefined {
    return this.metadata('token') ?? this.metadata('authorization')?.replace(/^Bearer /i, '');
  }

  /** The metadata key `client-api-version`. */
  get clientVersion(): string | undefined {
    return this.metadata('client-api-version');
  }

  get leaderRequired(): boolean {
    return this.metadata('hasleader') === 'true';
  }

  get signal(): AbortSignal {
    this.#controller ??= this.#abortedWithTransport();
    return this.#controller.signal;
  }

  get over(): boolean {
    return this.#code !== undefined || this.isClosed;
  }

  get isWaiting(): boolean {
    return !this.over && this.#deadline?.hasPassed !== true;
  }

  /** The final gRPC status: what was sent to the client, or CANCELLED if nothing was sent. */
  get code(): number {
    return this.#code ?? grpcCodes.CANCELLED;
  }

  /** The status to send if the handler fails after `interrupt`. */
  get interruption(): Status | undefined {
    return this.#interruption;
  }

  hold(bytes: number): void {
    if (this.over) return;
    if (this.#held === 0) this.#transport.once('close', () => this.release(this.#held));
    this.#setHeld(this.#held + bytes);
  }

  useRangeBudget(): RangeBudget {
    if (this.over) throw new ClusterError('cancelled', 'the call ended while its range was being read');
    const { ranges } = this.unread;
    if (this.#rangeBudget === undefined) this.#transport.once('close', () => ranges.release(this));
    this.#rangeBudget = ranges;
    return ranges;
  }

  /** Ends the call while its handler is running; the handler's result is dropped. */
  abandon(status: Status): void {
    this.end(status);
    this.#controller?.abort();
  }

  /**
   * Aborts the handler's waits, but leaves the call open until the handler has cleaned up, or has succeeded after all.
   */
  interrupt(status: Status): void {
    this.#interruption = status;
    this.#controller?.abort();
  }

  /** Stops counting bytes as unread, because the client has read them or has disconnected. */
  protected release(bytes: number): void {
    if (this.#held > 0) this.#setHeld(Math.max(0, this.#held - bytes));
  }

  /** Counts the complete unary response as unread, just before it is sent. */
  protected offer(bytes: number): void {
    const isTracked = bytes >= minTrackedResponseBytes || this.#rangeBudget !== undefined;
    if (isTracked && bytes > this.#held) this.hold(bytes - this.#held);
  }

  #setHeld(bytes: number): void {
    const before = this.#held;
    this.#held = bytes;
    if (this.#rangeBudget === undefined) this.unread.resizeAnswer(before, bytes);
    else this.#rangeBudget.sending(this, bytes);
  }

  /**
   * Call when a response of this size has left the transport's buffer full. Returns undefined if the next response can
   * follow at once, and otherwise a promise to wait for.
   */
  protected room(bytes: number): Promise<unknown> | undefined {
    this.#window ??= new SendWindow(this.#transport, this.unread, this.signal);
    return this.#window.add(bytes);
  }

  /** Records the status. Returns false when the call had already ended. */
  protected settle(code: number): boolean {
    this.#deadline?.clear();
    if (this.over) return false;
    this.#code = code;
    if (code !== grpcCodes.OK) this.#rangeBudget?.release(this);
    return true;
  }

  /** Ends the call with `expired` when the time in the header `grpc-timeout` has passed. */
  protected limit(timeout: unknown, expired: Status, invalid: (text: string) => Status): void {
    if (timeout === undefined) return;
    const timeoutMs = parseGrpcTimeoutMs(String(timeout));
    if (timeoutMs === undefined) {
      this.end(invalid(String(timeout)));
      return;
    }
    const deadline = new DeadlineTimer(timeoutMs, () => this.abandon(expired));
    this.#deadline = deadline;
    this.#transport.on('close', () => deadline.clear());
  }

  #abortedWithTransport(): AbortController {
    const controller = new AbortController();
    if (this.over || this.#interruption !== undefined) controller.abort();
    // The transport also closes after a complete response, which is not a disconnect.
    else this.#transport.on('close', () => this.#code !== undefined || controller.abort());
    return controller;
  }
}

/**
 * Handlers check the request, identify the caller, call the store and fill the header. The transport converts a thrown
 * ClusterError to a status.
 */
export type Handler<Request, Response> = (request: Request, context: CallContext) => Promise<Response | EncodedChunks>;

/**
 * One request, several responses. Ends when the signal aborts. The next response is only requested when it can be sent.
 */
export type StreamHandler<Request, Response> = (request: Request, context: CallContext) => AsyncIterable<Response>;

export interface ResponseWriter<Response> {
  /**
   * Returns undefined if the next response can follow at once. Otherwise returns a promise that resolves when there is
   * room, and rejects if the client disconnects.
   */
  send(response: Response): Promise<unknown> | undefined;
  /** Like `send`, for a response that the handler has encoded, including the frame header. */
  sendFrame(frame: Buffer): Promise<unknown> | undefined;
}

/**
 * Handles requests as they arrive, and sends responses at any time. `requests` ends when the client has finished
 * sending; responses may continue after that. It throws the ClusterError `cancelled` if the client disconnects. A
 * request is read from the connection only when the handler asks for it.
 *
 * The stream ends when the handler's promise settles. The handler must settle it when the call's signal aborts.
 */
export type BidirectionalHandler<Request, Response> = (
  requests: AsyncIterable<Request>,
  context: CallContext,
  replies: ResponseWriter<Response>,
) => Promise<void>;

/**
 * How a method serves its calls. `unary`: one request and one response; `stream`: server streaming; `bidirectional`:
 * both sides stream. `serve` never rejects.
 */
export type ServedMethod =
  | { readonly kind: 'unary' | 'stream'; readonly serve: (message: Buffer, call: ServerCall) => Promise<void> }
  | {
      readonly kind: 'bidirectional';
      readonly serve: (messages: AsyncIterable<Buffer>, call: ServerCall) => Promise<void>;
      /** Call when a message cannot be decoded. */
      readonly noteUnreadable: () => void;
    };

/** Data of a client certificate with a verified chain. */
export interface ClientCertificate {
  readonly commonName: string | undefined;
  /** In the format that openssl prints. */
  readonly serial: string;
}

/** Returns undefined if the socket has no TLS, or no client certificate with a verified chain. */
export function verifiedClientCertificate(socket: unknown): ClientCertificate | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  const { subject, serialNumber } = socket.getPeerCertificate();
  return { commonName: lastCommonName(subject?.CN), serial: serialNumber };
}

export type Handlers<Methods, Names extends keyof Methods = keyof Methods> = {
  readonly [Name in Names]: Handler<RequestOf<Methods[Name]>, ResponseOf<Methods[Name]>>;
};
