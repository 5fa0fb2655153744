import { ClusterError, type ClusterErrorCode, hasCode } from '../errors.ts';
import { type Logger, RateLimitedLog } from '../logger.ts';
import { PeerMetrics } from '../metrics.ts';
import { formatHexId } from '../numbers.ts';
import type { Message } from '../raft/types.ts';
import { BatchEncoder } from './batch-encoder.ts';
import { type DialOptions, dial, dialAny } from './dial.ts';
import { SendQueue } from './limits.ts';
import type { Peer } from './network.ts';
import type { PeerStream } from './peer-stream.ts';

export const messagesPath = '/quorate.Peer/Messages';

const retryGrowth = 1.6;
/** Peers may start a little later than this member, so failures are not logged before this time. */
const quietMs = 2000;

/** Errors that may disappear without an operator's action. All others are logged as refusals and retried slowly. */
const transientErrors: ReadonlySet<ClusterErrorCode> = new Set(['connection-failed', 'stopped']);

const isRefusedByHost = (error: unknown): boolean =>
  error instanceof ClusterError && (error.cause as NodeJS.ErrnoException | undefined)?.code === 'ECONNREFUSED';

interface PeerEvents {
  /** Called at most once until a message gets through again. */
  unreachable(): void;
  /** Called when a connection attempt is refused for the first time after a connection that worked. */
  stopped(): void;
  /** The peer reports that this member was removed from the cluster. */
  removed(): void;
}

/** The connection to one peer, reopened whenever it breaks, and the messages waiting for it. */
export class PeerLink {
  readonly #dialing: DialOptions;
  readonly #logger: Logger;
  readonly #log: RateLimitedLog;
  readonly #events: PeerEvents;
  readonly #metrics: PeerMetrics;
  readonly #queue = new SendQueue();
  readonly #stop: AbortSignal;
  /** Later connections require a certificate for the peer's name, which may only become known when it starts. */
  peer: Peer;
  #connectedSince: number | undefined;
  #wake: () => void = () => {};
  #stream: PeerStream | undefined;
  #onStreamClosed: () => void = () => {};
  #renewals = 0;
  #retryMs: number;
  #disconnectedSince = performance.now();
  #toldUnreachable = false;
  #wasConnected = false;

  /** @param stop - closes the connection permanently */
  constructor(peer: Peer, dialing: DialOptions, logger: Logger, events: PeerEvents, stop: AbortSignal) {
    this.peer = peer;
    this.#dialing = dialing;
    this.#stop = stop;
    stop.addEventListener('abort', () => this.#wake());
    this.#logger = logger;
    this.#log = new RateLimitedLog(logger, 30_000);
    this.#events = events;
    this.#metrics = dialing.metrics?.peer(peer.id) ?? new PeerMetrics();
    this.#retryMs = dialing.limits.retryMinMs;
    void this.#run();
  }

  /** 0 without a connection. */
  get connectedMs(): number {
    return this.#connectedSince === undefined ? 0 : performance.now() - this.#connectedSince;
  }

  send(messages: readonly Message[], encoder: BatchEncoder): void {
    const { queue, queueDisconnected } = this.#dialing.limits;
    const dropped = this.#queue.push(messages, this.#stream === undefined ? queueDisconnected : queue);
    if (dropped > 0) {
      this.#metrics.sendFailures += dropped;
      this.#unreachable();
    }
    this.#flush(encoder);
  }

  /** Retries at once, because the peer has just connected to this member. */
  retryNow(): void {
    if (this.#stream !== undefined) return;
    this.#retryMs = this.#dialing.limits.retryMinMs;
    this.#wake();
  }

  /**
   * Replaces the connection after a certificate has changed. The old connection would be closed when its certificate
   * expires, is revoked or loses its CA, and the proposals in transit would be lost. The old connection stays in use
   * until its replacement works.
   */
  async renew(): Promise<void> {
    if (this.#stream === undefined) return;
    const renewal = ++this.#renewals;
    const fields = { 'remote-peer-id': this.peer.id, name: this.peer.name };
    try {
      const next = await dialAny(this.#dialing, this.peer, messagesPath, this.#stop);
      const old = this.#stream;
      if (renewal !== this.#renewals || !old?.isOpen) return next.destroy();
      old.end();
      this.#use(next);
      this.#logger.info('replaced the connection to peer after a certificate changed', fields);
    } catch (error) {
      if (this.#stop.aborted || this.#stream === undefined) return;
      this.#log.warn('cannot connect to peer with the new certificate, keeping the old connection', {
        ...fields,
        error,
      });
    }
  }

  async #run(): Promise<void> {
    for (let attempt = 0; !this.#stop.aborted; attempt++) {
      const url = this.peer.urls[attempt % this.peer.urls.length] ?? '';
      try {
        const lastedMs = await this.#connect(url);
        // Reconnect at once: only the next attempt shows whether the peer is still running, and failover may depend on
        // it.
        if (lastedMs > this.#dialing.limits.retryMaxMs) continue;
      } catch (error) {
        if (this.#stop.aborted) return;
        this.#failed(error);
      }
      await this.#pause();
    }
  }

  /** Connects, and resolves when the stream has ended. Returns how long the stream lasted, in milliseconds. */
  async #connect(url: string): Promise<number> {
    const stream = await dial(this.#dialing, this.peer, url, messagesPath, this.#stop);
    const began = performance.now();
    try {
      // The reason does not matter, because the stream is opened again.
      await new Promise<void>((resolve) => {
        this.#onStreamClosed = resolve;
        this.#connected(stream, url);
      });
    } finally {
      this.#stream?.destroy();
      this.#stream = undefined;
      this.#connectedSince = undefined;
      this.#metrics.connected = false;
      this.#disconnectedSince = performance.now();
    }
    if (this.#stop.aborted) return 0;
    this.#metrics.disconnections += 1;
    this.#metrics.sendFailures += 1;
    this.#logger.warn('lost connection to peer', { 'remote-peer-id': this.peer.id, name: this.peer.name, url });
    this.#unreachable();
    return performance.now() - began;
  }

  #connected(stream: PeerStream, url: string): void {
    this.#metrics.connected = true;
    this.#connectedSince = performance.now();
    this.#wasConnected = true;
    this.#retryMs = this.#dialing.limits.retryMinMs;
    this.#toldUnreachable = false;
    this.#logger.info('connected to peer', { 'remote-peer-id': this.peer.id, name: this.peer.name, url });
    this.#use(stream);
  }

  #use(stream: PeerStream): void {
    this.#stream = stream;
    void stream.closed.then(() => {
      if (this.#stream === stream) this.#onStreamClosed();
    });
    stream.onRoom(() => this.#flush());
    // The peer sends only pings here.
    stream.read(() => {});
    this.#flush();
  }

  #flush(encoder = new BatchEncoder()): void {
    const { batchBytes, maxStreamBytes } = this.#dialing.limits;
    const stream = this.#stream;
    if (!stream?.isOpen) return;
    while (this.#queue.length > 0 && stream.waitingBytes < maxStreamBytes) {
      const batch = encoder.encode(this.#queue.take(batchBytes));
      this.#metrics.sentBytes += batch.length;
      stream.write(batch);
    }
    if (this.#queue.length === 0) this.#toldUnreachable = false;
  }

  #failed(error: unknown): void {
    this.#unreachable();
    if (hasCode(error, 'member-removed')) this.#events.removed();
    if (this.#wasConnected && isRefusedByHost(error)) {
      this.#wasConnected = false;
      this.#events.stopped();
    }
    const { limits } = this.#dialing;
    const refused = error instanceof ClusterError && !transientErrors.has(error.code);
    if (refused) this.#retryMs = limits.retryMaxMs;
    if (!refused && performance.now() - this.#disconnectedSince < quietMs) return;
    const fields = { 'remote-peer-id': formatHexId(this.peer.id), name: this.peer.name, error };
    const hint = error instanceof ClusterError && error.hint !== undefined ? { hint: error.hint } : {};
    this.#log.warn(refused ? 'peer refused the connection' : 'cannot connect to peer', { ...fields, ...hint });
  }

  async #pause(): Promise<void> {
    const jitter = 0.8 + 0.4 * Math.random();
    const pauseMs = this.#retryMs * jitter;
    this.#retryMs = Math.min(this.#retryMs * retryGrowth, this.#dialing.limits.retryMaxMs);
    if (this.#stop.aborted) return;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, pauseMs);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #unreachable(): void {
    if (this.#toldUnreachable) return;
    this.#toldUnreachable = true;
    // Deferred, because raft must not be called from within its own turn.
    queueMicrotask(() => {
      if (!this.#stop.aborted) this.#events.unreachable();
    });
  }
}
