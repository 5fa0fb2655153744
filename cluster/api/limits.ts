import type { ServerOptions, Settings } from 'node:http2';
import type { UnreadResponseLimits } from './flow/stalls.ts';

const kibibyte = 1024;
const mebibyte = 1024 ** 2;

/**
 * How many unary calls of a connection run at once; further ones wait. It also limits the handlers that outlive their
 * streams.
 */
export const maxRunningCalls = 4096;

export interface StreamLimits {
  readonly perConnection: number;
  readonly perMember: number;
  /** A connection may open this many streams even when other connections have used up `perMember`. */
  readonly alwaysAllowed: number;
}

/** Some clients, such as jetcd, open a stream for each watch. Each stream takes about 17 KB. */
export const streamLimits: StreamLimits = { perConnection: 32_768, perMember: 65_536, alwaysAllowed: 100 };

/**
 * HTTP/2's concurrency limit, above which a client queues its calls. Streams can't fill it, or queued calls would wait
 * forever.
 *
 * It has to be far above what clients use, so it can't serve as backpressure. Node counts a cancelled stream until the
 * next turn of the event loop, while the client reuses its place at once. At the limit, Node then resets the new stream
 * with ENHANCE_YOUR_CALM, and ends the connection after 100 such resets in a row.
 */
const maxConcurrentStreams = streamLimits.perConnection + maxRunningCalls;

/** For open calls other than streams: unfinished, waiting, running, or with an unread response. */
export const callLimits: StreamLimits = {
  perConnection: maxConcurrentStreams,
  perMember: 65_536,
  alwaysAllowed: maxRunningCalls,
};

/** Streams leave one call of --max-concurrent-streams free. */
export const streamLimitsBelow = (maxStreams: number, limits: StreamLimits = streamLimits): StreamLimits => ({
  ...limits,
  perConnection: Math.min(limits.perConnection, Math.max(1, maxStreams - 1)),
});

/** The limit for the gateway's streams. Its other calls have a separate limit of the same size. */
export const maxGatewayCalls = 4096;

/**
 * How many calls a connection may cancel. Cancelling is the normal way to end a watch or a lease renewal, so streams
 * that got a response are exempt.
 */
export const cancellationLimit = { burst: 10_000, perSecond: 500 };

/**
 * nghttp2 counts every reset, including exempt ones, so its limit is set above the rate at which a member serves calls.
 */
const resetOptions = { streamResetBurst: 100_000, streamResetRate: 100_000 };

/**
 * Limits of one connection. Node has suitable default limits for everything else (SETTINGS, PING, invalid frames,
 * header lists).
 */
export const sessionOptions = (maxStreams: number): ServerOptions & { readonly settings: Settings } => ({
  settings: {
    maxConcurrentStreams: Math.min(maxStreams, maxConcurrentStreams),
    // Lets a request of 1.5 MiB arrive in six round trips instead of 24. Also the amount that a client stream may leave
    // unread.
    initialWindowSize: 256 * kibibyte,
    maxHeaderListSize: 64 * kibibyte,
  },
  // In MB. Above this limit, Node resets new streams, and ends the connection after 100 resets. Node counts a watch
  // event once for each stream, although the streams share its memory. So this limit is set high, and
  // `unreadResponseLimits` apply instead.
  maxSessionMemory: 4 * maxConcurrentStreams,
  ...resetOptions,
});

export const unreadResponseLimits: UnreadResponseLimits = {
  // The bandwidth-delay product of a fast connection with high latency.
  connectionBytes: 2 * mebibyte,
  allBytes: 128 * mebibyte,
  stallMs: 5000,
};

/** The memory for unfinished requests of all connections together. */
export const maxPartialRequestBytes = 128 * mebibyte;

/** Size of the pieces in which a large response is written to the connection. */
export const responseChunkBytes = 64 * kibibyte;

/** The HTTP/2 flow control window for all streams of a connection together. */
export const connectionWindowBytes = 4 * mebibyte;

/**
 * As in etcd, a message may exceed the request limit by this amount and still get `request is too large`. Beyond that,
 * gRPC refuses it with its own text.
 */
export const grpcOverheadBytes = 512 * kibibyte;

export const drainLimits = {
  /**
   * How long a stopping member waits for its clients' calls. Including the time to close the connections, a stop takes
   * less than 5 s.
   */
  graceMs: 4000,
  /**
   * How long a stopping member waits for a request that may be in transit, on an idle connection or on a stream of
   * renewals. This is more than a round trip.
   */
  lingerMs: 250,
} as const;

/** The idle time before TCP keepalive probes, which detect clients whose machine has disappeared. */
export const keepAliveMs = 60_000;
