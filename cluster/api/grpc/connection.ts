import { constants, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { remoteHostPort } from '../../address.ts';
import type { RateLimitedLog } from '../../logger.ts';
import { type ClientCertificate, verifiedClientCertificate } from '../context.ts';
import { CallQueue } from '../flow/call-queue.ts';
import { HeaderPacer } from '../flow/header-pacer.ts';
import { OpenStreams, type StreamBudget } from '../flow/open-streams.ts';
import { logRefusal } from '../flow/refusals.ts';
import { type Rate, TokenBucket } from '../flow/token-bucket.ts';
import type { PartialRequestCounter, UnfinishedRequests } from '../flow/unfinished-requests.ts';
import type { UnreadResponseBudget, UnreadResponses } from '../flow/unread-responses.ts';
import type { Status } from '../grpc-headers.ts';
import { cancellationLimit, connectionWindowBytes, maxRunningCalls } from '../limits.ts';
import { isDisconnected, TerminationDetector } from './termination.ts';

/** A long-running call that the server can abort. */
interface LastingCall {
  readonly leaderRequired: boolean;
  abandon(status: Status): void;
}

/** The error codes of a socket whose client has disconnected abruptly. */
const hangUpCodes = new Set(['ECONNRESET', 'EPIPE']);

/** The limits behind nghttp2's errors, by error number. Their own messages name none. */
const exceededLimits: ReadonlyMap<number | undefined, string> = new Map([
  // NGHTTP2_ERR_CALLBACK_FAILURE: "The user callback function failed"
  [-902, 'over 100 calls in a row exceeded the limit of concurrent calls, which counts those just cancelled'],
  // NGHTTP2_ERR_FLOODED
  [-904, 'over 1,000 pings and settings, or over 5,000 frames in all, were waiting to be answered or sent'],
]);

function describeSessionError({ code, errno, message }: NodeJS.ErrnoException): string {
  if (code === 'ERR_HTTP2_TOO_MANY_INVALID_FRAMES') return 'the client sent over 1,000 invalid HTTP/2 frames';
  return exceededLimits.get(errno) ?? message;
}

/** What all connections of a member share. */
interface ConnectionParts {
  readonly held: UnreadResponseBudget;
  readonly received: UnfinishedRequests;
  readonly streams: StreamBudget;
  readonly calls: StreamBudget;
  readonly log: RateLimitedLog;
  readonly cancellationRate?: Rate | undefined;
}

export class Connection {
  readonly remote: string;
  readonly unread: UnreadResponses;
  readonly received: PartialRequestCounter;
  readonly streams: OpenStreams;
  /** The open calls that are not streams. */
  readonly calls: OpenStreams;
  readonly queue = new CallQueue(maxRunningCalls);
  readonly pacer: HeaderPacer;
  /** Resolves when the connection has ended. */
  readonly closed: Promise<void>;
  readonly #session: ServerHttp2Session;
  readonly #socket: Socket;
  readonly #lasting = new Set<LastingCall>();
  readonly #log: RateLimitedLog;
  readonly #cancellations: TokenBucket;
  readonly #termination: TerminationDetector;
  #atWork = 0;
  #certificate: ClientCertificate | undefined;
  #certificateKnown = false;

  /** @param socket - the session's socket. `session.socket` cannot be closed while data is waiting to be written. */
  constructor(
    session: ServerHttp2Session,
    socket: Socket,
    { held, received, streams, calls, log, cancellationRate = cancellationLimit }: ConnectionParts,
  ) {
    this.#log = log;
    this.#cancellations = new TokenBucket(cancellationRate);
    this.#session = session;
    this.#socket = socket;
    this.#termination = new TerminationDetector(session, socket);
    this.received = received.share();
    this.streams = new OpenStreams(streams);
    this.calls = new OpenStreams(calls);
    this.pacer = new HeaderPacer(session);
    this.remote = remoteHostPort(socket);
    this.unread = held.forConnection(this.remote, () => this.destroy());
    this.closed = new Promise((resolve) => session.once('close', resolve));
    session.once('close', () => this.unread.close());
    session.on('error', (error: NodeJS.ErrnoException) => {
      if (!hangUpCodes.has(error.code ?? '')) this.#logClosed(describeSessionError(error));
    });
    outliveGoaway(session);
    session.setLocalWindowSize(connectionWindowBytes);
  }

  /** Cached, because HTTP/2 forbids changing the certificate (RFC 9113 9.2.1) and Node parses it on each access. */
  get certificate(): ClientCertificate | undefined {
    if (!this.#certificateKnown) {
      this.#certificate = this.#session.destroyed ? undefined : verifiedClientCertificate(this.#socket);
      this.#certificateKnown = true;
    }
    return this.#certificate;
  }

  /** Whether too many handlers have outlived their streams for another stream to start. */
  get isBusy(): boolean {
    return this.#atWork >= this.streams.count + maxRunningCalls;
  }

  /**
   * Counts the handler of a stream as running until it ends.
   * @param done - the handler's promise, which never rejects
   */
  work(done: Promise<void>): void {
    this.#atWork += 1;
    done.then(this.#worked);
  }

  readonly #worked = (): void => {
    this.#atWork -= 1;
  };

  /** Like `work`, for a call that may run for days and can be ended by `abandon`. */
  workLong(call: LastingCall, done: Promise<void>): void {
    this.#lasting.add(call);
    this.work(done.then(() => void this.#lasting.delete(call)));
  }

  /** Ends the long-running calls selected by `which`. */
  abandon(status: Status, which: (call: LastingCall) => boolean): void {
    for (const call of this.#lasting) if (which(call)) call.abandon(status);
  }

  /** Closes the connection gracefully if the client cancels this stream and thereby exceeds `cancellationLimit`. */
  limitCancellation(stream: ServerHttp2Stream, isStreaming: boolean): void {
    stream.on('close', () => {
      if (!stream.aborted && stream.rstCode === constants.NGHTTP2_NO_ERROR) return;
      if (isStreaming && stream.headersSent) return;
      if (this.#session.closed || this.#session.destroyed || this.#cancellations.take(performance.now())) return;
      this.#logClosed('the client cancels too many calls', "check the client's timeouts and retries");
      this.close();
    });
  }

  logRefusal(status: Status, path: string): void {
    logRefusal(this.#log, status, { path, remote: this.remote });
  }

  /**
   * Logs calls that wait for the client to read. Call this periodically: short waits are normal, so a wait is not
   * logged when it begins.
   */
  logIfUnread(): void {
    if (this.unread.isFull && this.unread.waiting.length > 0) this.#logWaiting('the client has unread responses');
  }

  logQueueing(): void {
    this.#logWaiting(`the connection has ${maxRunningCalls} running calls`);
  }

  #logWaiting(reason: string): void {
    this.#log.warn('further calls of a client have to wait', { 'remote-addr': this.remote, reason }, reason);
  }

  #logClosed(reason: string, hint?: string): void {
    this.#log.warn('closed a connection', { 'remote-addr': this.remote, reason, hint }, reason);
  }

  /** Sends a PING, and closes the connection unless the client acknowledges it within `withinMs`. */
  ping(withinMs: number): void {
    if (this.#session.closed || this.#session.destroyed) return;
    const timer = setTimeout(() => {
      this.#logClosed('the client did not acknowledge a keepalive ping');
      this.destroy();
    }, withinMs);
    this.#session.ping(() => clearTimeout(timer));
  }

  closeIfDisconnected(): void {
    if (isDisconnected(this.#socket)) this.destroy();
  }

  closeIfTerminated(): void {
    if (!this.#termination.check()) return;
    this.#logClosed('the client violated the HTTP/2 protocol or one of its limits');
    this.destroy();
  }

  /** Sends GOAWAY, and closes the connection once the calls that were already accepted have finished. */
  close(): void {
    this.#session.close();
  }

  /**
   * Closes the connection at once. A session that is already closing would wait for its client to read the remaining
   * data.
   */
  destroy(): void {
    this.#session.destroy();
    this.#socket.destroy();
  }
}

/** How long to accept requests that were sent together with GOAWAY. */
const graceMs = 100;

/**
 * Answers requests that arrive right after a client's GOAWAY. RFC 9113 6.8 allows them, nghttp2 clients send them in
 * this order, and etcd answers them. Node, however, closes the session right after the `goaway` event and refuses all
 * further streams.
 */
function outliveGoaway(session: ServerHttp2Session): void {
  session.once('goaway', (code) => {
    if (code !== constants.NGHTTP2_NO_ERROR) return;
    // Shadows the method that Node calls next.
    session.close = () => {};
    setTimeout(() => {
      Reflect.deleteProperty(session, 'close');
      session.close();
    }, graceMs);
  });
}

/**
 * How many consecutive checks must find no leader. One is not enough, because a reconnect costs clients much more than
 * a refused request.
 */
const maxMisses = 3;

/**
 * Detects that this member has no leader, for clients that want an error in that case (metadata `hasleader`). It checks
 * once per election timeout. After `maxMisses` checks without a leader, it calls `onLost` at every check until there is
 * a leader again.
 */
export function watchForLeaderLoss(
  electionMs: number,
  leaderIsKnown: () => boolean,
  onLost: () => void,
): NodeJS.Timeout {
  let misses = 0;
  return setInterval(() => {
    misses = leaderIsKnown() ? 0 : misses + 1;
    if (misses >= maxMisses) onLost();
  }, electionMs);
}
