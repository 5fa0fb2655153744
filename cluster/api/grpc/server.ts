import {
  createServer,
  type Http2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
  type Settings,
} from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { ClusterError, grpcCodes, toGrpcStatus } from '../../errors.ts';
import { type Logger, RateLimitedLog } from '../../logger.ts';
import { noMember } from '../../numbers.ts';
import { FrameReader } from '../../wire/grpc-frames.ts';
import type { ServedMethod } from '../context.ts';
import { isOpenEnded, StreamBudget } from '../flow/open-streams.ts';
import type { UnreadResponseLimits } from '../flow/stalls.ts';
import type { Rate } from '../flow/token-bucket.ts';
import {
  coalesceChunks,
  PartialRequest,
  requestBufferFullStatus,
  UnfinishedRequests,
} from '../flow/unfinished-requests.ts';
import { UnreadResponseBudget } from '../flow/unread-responses.ts';
import { framingErrorStatus, isCompressed, isGrpc, truncatedRequestStatus } from '../grpc-headers.ts';
import type { Gateway } from '../http/gateway.ts';
import { gatewayPaths } from '../http/gateway-paths.ts';
import { allowAllOrigins, type OriginOptions } from '../http/origins.ts';
import { defaultBodyTimeoutMs, type HttpHandler } from '../http/page.ts';
import { createClientHttpHandler } from '../http/pages.ts';
import {
  callLimits,
  drainLimits,
  grpcOverheadBytes,
  keepAliveMs,
  maxPartialRequestBytes,
  type StreamLimits,
  sessionOptions,
  streamLimitsBelow,
  unreadResponseLimits,
} from '../limits.ts';
import { defaultSlowThresholds, type SlowRequestThresholds } from '../services/slow-requests.ts';
import type { ApiState } from '../state.ts';
import { GrpcCall } from './call.ts';
import { Connection, watchForLeaderLoss } from './connection.ts';
import { EndlessCalls } from './endless-calls.ts';
import { IncomingMessages } from './incoming-messages.ts';
import { servedMethods, unknownMethodStatus } from './method-table.ts';

export interface GrpcServerOptions {
  readonly state: ApiState;
  /** --max-request-bytes */
  readonly maxRequestBytes: number;
  /** --election-timeout. Default: 1000. */
  readonly electionMs?: number;
  readonly logger: Logger;
  readonly access?: OriginOptions;
  /** --max-concurrent-streams */
  readonly maxStreams?: number;
  readonly streamLimits?: StreamLimits;
  readonly callLimits?: StreamLimits;
  /** --enable-grpc-gateway. Default: true. */
  readonly gatewayEnabled?: boolean;
  readonly slowLimits?: SlowRequestThresholds;
  /** Pings to clients. A client that does not answer in time is disconnected. An interval of 0 disables pings. */
  readonly keepalive?: { readonly intervalMs: number; readonly timeoutMs: number };
  readonly heldLimits?: Partial<UnreadResponseLimits>;
  readonly cancellationRate?: Rate;
  readonly maxReceivedBytes?: number;
  /** How long a client of the JSON gateway may take to send a request body. */
  readonly bodyMs?: number;
}

type ServedOne = Exclude<ServedMethod, { kind: 'bidirectional' }>;

const noLeader = toGrpcStatus(new ClusterError('no-leader', 'there is no leader'));

const usualKeepalive = { intervalMs: 2 * 3_600_000, timeoutMs: 20_000 };
/** Connections are checked for terminated sessions once per keepalive timeout, but not more often than this. */
const minCheckMs = 1000;
/** The longest delay that Node's timers support. */
const maxTimerMs = 2 ** 31 - 1;

const noMessage = { code: grpcCodes.UNIMPLEMENTED, text: 'the method needs one request message, but got none' };
const another = { code: grpcCodes.UNIMPLEMENTED, text: 'the method needs one request message, but got another' };

const tooManyCalls = { code: grpcCodes.RESOURCE_EXHAUSTED, text: 'this connection has too many running calls' };

const unsupported = { 'grpc-accept-encoding': 'identity' };

/**
 * Serves the API over HTTP/2 on accepted connections: gRPC, and HTTP pages for other requests. README.md explains why
 * it uses node:http2.
 */
export class GrpcServer {
  readonly #server: Http2Server;
  readonly #pages;
  /** This server's HTTP/2 settings. */
  readonly settings: Settings;
  /** Serves the HTTP pages on HTTP/1.1 connections. */
  readonly serveHttp1: HttpHandler;
  readonly #methods: ReadonlyMap<string, ServedMethod>;
  readonly #maxMessageBytes: number;
  readonly #connections = new Set<Connection>();
  readonly #log: RateLimitedLog;
  readonly #cancellationRate: Rate | undefined;
  readonly #bodyMs: number;
  readonly #held: UnreadResponseBudget;
  readonly #received: UnfinishedRequests;
  readonly #streams: StreamBudget;
  readonly #calls: StreamBudget;
  readonly #stopping = new AbortController();
  readonly #endless = new EndlessCalls();
  readonly #leaderLoss: NodeJS.Timeout;
  readonly #terminationChecks: NodeJS.Timeout;
  #gateway: Promise<Gateway> | undefined;
  #accepted: Socket | undefined;
  #pinging: NodeJS.Timeout | undefined;

  constructor(options: GrpcServerOptions) {
    const {
      state,
      maxRequestBytes,
      electionMs = 1000,
      logger,
      access = allowAllOrigins,
      gatewayEnabled = true,
      maxStreams = Number.POSITIVE_INFINITY,
    } = options;
    const sessions = sessionOptions(maxStreams);
    this.settings = sessions.settings;
    this.#server = createServer(sessions);
    this.#held = new UnreadResponseBudget({ ...unreadResponseLimits, ...options.heldLimits }, logger);
    this.#log = new RateLimitedLog(logger);
    this.#cancellationRate = options.cancellationRate;
    this.#bodyMs = options.bodyMs ?? defaultBodyTimeoutMs;
    this.#received = new UnfinishedRequests(options.maxReceivedBytes ?? maxPartialRequestBytes);
    this.#streams = new StreamBudget('streams', streamLimitsBelow(maxStreams, options.streamLimits));
    this.#calls = new StreamBudget('calls', options.callLimits ?? callLimits);
    const { slowLimits = defaultSlowThresholds } = options;
    this.#methods = servedMethods({
      state,
      maxRequestBytes,
      logger,
      slowLimits,
      stopping: this.#stopping.signal,
      endless: this.#endless,
    });
    this.#maxMessageBytes = maxRequestBytes + grpcOverheadBytes;
    const gateway = gatewayEnabled ? () => this.#loadedGateway() : undefined;
    this.serveHttp1 = createClientHttpHandler({ state, logger, access, gateway });
    this.#pages = createServer(this.serveHttp1);
    const leaderIsKnown = (): boolean => state.consensus.status().leader !== noMember;
    this.#leaderLoss = watchForLeaderLoss(electionMs, leaderIsKnown, () => {
      for (const connection of this.#connections) connection.abandon(noLeader, (call) => call.leaderRequired);
    });
    const { intervalMs, timeoutMs } = options.keepalive ?? usualKeepalive;
    if (intervalMs > 0)
      this.#pinging = setInterval(() => this.#ping(timeoutMs), Math.min(intervalMs, maxTimerMs)).unref();
    const checkMs = Math.max(minCheckMs, Math.min(timeoutMs, usualKeepalive.timeoutMs));
    this.#terminationChecks = setInterval(() => {
      for (const connection of this.#connections) {
        connection.closeIfDisconnected();
        connection.logIfUnread();
        connection.closeIfTerminated();
      }
    }, checkMs).unref();
    this.#server.on('session', (session) => this.#admit(session, this.#accepted ?? session.socket));
  }

  /** Handles a connection that uses HTTP/2, after the TLS handshake. */
  serve(socket: Socket, transport: Duplex = socket): void {
    if (this.#stopping.signal.aborted) {
      socket.destroy();
      return;
    }
    socket.setKeepAlive(true, keepAliveMs);
    // The `session` event is emitted before this call returns.
    this.#accepted = socket;
    this.#server.emit('connection', transport);
    this.#accepted = undefined;
  }

  /**
   * Tells the clients to leave, ends their streams, and finishes their calls. Closes any connection left after
   * `graceMs`.
   */
  async close(graceMs: number = drainLimits.graceMs): Promise<void> {
    clearInterval(this.#pinging);
    clearInterval(this.#terminationChecks);
    clearInterval(this.#leaderLoss);
    // GOAWAY comes first, so that a client does not reopen its streams on the same connection.
    for (const connection of this.#connections) connection.close();
    this.#stopping.abort();
    this.#endless.dismiss();
    let timer: NodeJS.Timeout | undefined;
    const graceOver = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, graceMs);
    });
    const disconnectChecks = setInterval(() => {
      for (const connection of this.#connections) connection.closeIfDisconnected();
    }, drainLimits.lingerMs);
    await Promise.race([this.#disconnected().then(() => this.#endless.cleanedUp()), graceOver]);
    clearInterval(disconnectChecks);
    clearTimeout(timer);
    for (const connection of this.#connections) connection.destroy();
  }

  /** Resolves when no HTTP/2 connection is left. */
  async #disconnected(): Promise<void> {
    await Promise.all([...this.#connections].map(({ closed }) => closed));
  }

  #loadedGateway(): Promise<Gateway> {
    const options = {
      methods: this.#methods,
      maxMessageBytes: this.#maxMessageBytes,
      held: this.#held,
      received: this.#received,
      bodyMs: this.#bodyMs,
      log: this.#log,
    };
    this.#gateway ??= import('../http/gateway.ts').then(({ Gateway }) => new Gateway(options));
    return this.#gateway;
  }

  #ping(withinMs: number): void {
    for (const connection of this.#connections) connection.ping(withinMs);
  }

  #admit(session: ServerHttp2Session, socket: Socket): void {
    const connection = new Connection(session, socket, {
      held: this.#held,
      received: this.#received,
      streams: this.#streams,
      calls: this.#calls,
      log: this.#log,
      cancellationRate: this.#cancellationRate,
    });
    this.#connections.add(connection);
    session.on('stream', (stream, headers, flags) => this.#begin(connection, stream, headers, flags));
    session.once('close', () => this.#connections.delete(connection));
  }

  #begin(connection: Connection, stream: ServerHttp2Stream, headers: IncomingHttpHeaders, flags: number): void {
    stream.on('error', () => {});
    const served = this.#methods.get(headers[':path'] ?? '');
    connection.limitCancellation(stream, served !== undefined && served.kind !== 'unary');
    if (isGrpc(headers)) {
      const call = new GrpcCall(stream, headers, connection);
      if (served === undefined) call.end(unknownMethodStatus(call.path, this.#methods.keys()));
      else if (isCompressed(headers)) refuseEncoding(call, headers);
      else this.#receive(call, stream, connection, served);
    } else if (served === undefined) {
      this.#servePage(connection, stream, headers, flags);
    } else {
      stream.respond({ ':status': headers[':method'] === 'POST' ? 415 : 405 }, { endStream: true });
    }
  }

  #servePage(connection: Connection, stream: ServerHttp2Stream, headers: IncomingHttpHeaders, flags: number): void {
    const path = headers[':path'] ?? '';
    const { refusal } = connection.calls;
    if (this.#isGatewayStream(path)) {
      connection.streams.add(stream);
    } else if (refusal === undefined) {
      connection.calls.add(stream);
    } else {
      connection.logRefusal(refusal, path);
      stream.respond({ ':status': 429 }, { endStream: true });
      return;
    }
    coalesceChunks(stream);
    this.#pages.emit('stream', stream, headers, flags);
  }

  /**
   * Whether the URL opens a stream through the gateway. The gateway limits its streams itself, but they must not
   * displace the connection's other calls either.
   */
  #isGatewayStream(url: string): boolean {
    const method = gatewayPaths.get(url.replace(/^\/v3beta\//, '/v3/').replace(/\?.*/, '')) ?? '';
    const served = this.#methods.get(method);
    return served !== undefined && isOpenEnded(method, served);
  }

  #receive(call: GrpcCall, stream: ServerHttp2Stream, connection: Connection, served: ServedMethod): void {
    const open = isOpenEnded(call.path, served) ? connection.streams : connection.calls;
    const { refusal } = open;
    if (refusal !== undefined) {
      call.end(refusal);
      return;
    }
    open.add(stream);
    if (served.kind !== 'bidirectional') {
      this.#receiveOne(call, stream, connection, served);
    } else if (connection.isBusy) {
      call.end(tooManyCalls);
    } else {
      const messages = new IncomingMessages(stream, this.#maxMessageBytes, connection.received, (status) => {
        served.noteUnreadable();
        call.end(status);
      });
      connection.workLong(call, served.serve(messages, call));
    }
  }

  #receiveOne(call: GrpcCall, stream: ServerHttp2Stream, connection: Connection, served: ServedOne): void {
    const { kind, serve } = served;
    const messages: Buffer[] = [];
    const reader = new FrameReader(this.#maxMessageBytes, (message) => messages.push(message));
    const part = new PartialRequest(connection.received);
    const onData = (chunk: Buffer): void => {
      if (call.over) return;
      try {
        reader.push(chunk);
        if (messages.length > 1 || (messages.length === 1 && reader.isInside)) call.end(another);
        else if (messages.length === 0 && !part.add(chunk.length, stream)) call.end(requestBufferFullStatus);
      } catch (error) {
        call.end(framingErrorStatus(error, this.#maxMessageBytes));
      }
      // Removing the listeners frees the received part of the request, while the rest is discarded.
      if (call.over) stream.off('data', onData).off('end', onEnd);
    };
    const runInTurn = (message: Buffer): void => {
      const isQueued = connection.queue.isFull;
      if (isQueued) {
        connection.logQueueing();
        // A queued request counts as unfinished, with its whole size.
        part.forget();
        if (!part.add(message.length, stream)) call.end(requestBufferFullStatus);
      }
      if (call.over) return;
      connection.queue.run(stream, () => {
        if (isQueued) part.forget();
        return call.over ? Promise.resolve() : serve(message, call);
      });
    };
    const onEnd = (): void => {
      if (call.over) return;
      const [message] = messages;
      if (message === undefined) call.end(reader.isInside ? truncatedRequestStatus : noMessage);
      else if (!isOpenEnded(call.path, served)) runInTurn(message);
      else if (connection.isBusy) call.end(tooManyCalls);
      else if (kind === 'unary') connection.work(serve(message, call));
      else connection.workLong(call, serve(message, call));
    };
    stream.on('data', onData).on('end', onEnd);
  }
}

function refuseEncoding(call: GrpcCall, { 'grpc-encoding': encoding }: IncomingHttpHeaders): void {
  call.end({ code: grpcCodes.UNIMPLEMENTED, text: `message encoding "${encoding}" is not supported` }, unsupported);
}
