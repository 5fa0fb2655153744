import type { ServerOptions, Settings } from 'node:http2';
import type { UnreadResponseLimits } from './flow/stalls.js';

const kibibyte = 1024;
const mebibyte = 1024 ** 2;

/**
 * Maximum number of concurrent calls per connection, to which its open streams are added. Go clients send all calls on
 * one connection, and queue further ones. Also limits the running handlers of streams that were reset (CVE-2023-44487).
 */
export const maxCallsPerConnection = 4096;

export interface StreamLimits {
  readonly perConnection: number;
  readonly perMember: number;
  /** A connection may open this many even when others have used up `perMember`. */
  readonly alwaysAllowed: number;
}

/** Some clients, such as jetcd, open a stream for each watch. One takes about 17 KB. */
export const streamLimits: StreamLimits = { perConnection: 32_768, perMember: 65_536, alwaysAllowed: 100 };

/** For the gateway's streams, and separately for its other calls. */
export const maxGatewayCalls = 4096;

const [nodeMajor = 0, nodeMinor = 0] = process.versions.node.split('.').map(Number);

/** Before Node.js 22.10, nghttp2 always ends a connection after 1000 stream resets, plus 33 per second. */
export const canRaiseResetLimit = nodeMajor > 22 || (nodeMajor === 22 && nodeMinor >= 10);

/**
 * How many calls a connection may cancel. Cancelling is the normal way to end a watch or a lease renewal, so streams
 * that got a response are exempt. Where nghttp2's limit is fixed, this one is just below it: the connection is then
 * closed gracefully instead of with an error.
 */
export const cancellationLimit = canRaiseResetLimit
  ? { burst: 10_000, perSecond: 500, exemptsAnsweredStreams: true }
  : { burst: 800, perSecond: 33, exemptsAnsweredStreams: false };

/** nghttp2 counts all resets alike, so its limit is above the number of calls that a member can serve. */
const resetOptions = { streamResetBurst: 100_000, streamResetRate: 100_000 };

/**
 * Limits of one connection. Node has suitable default limits for everything else (SETTINGS, PING, invalid frames,
 * header lists).
 */
export const sessionOptions = (maxStreams: number): ServerOptions & { readonly settings: Settings } => ({
  settings: {
    maxConcurrentStreams: Math.min(maxStreams, maxCallsPerConnection),
    // Lets a request of 1.5 MiB arrive in six round trips instead of 24. Also the amount that a client stream may leave
    // unread.
    initialWindowSize: 256 * kibibyte,
    maxHeaderListSize: 64 * kibibyte,
  },
  // In MB. Above it, Node resets new streams, and ends the connection after 100 of them. It counts an event once for
  // each watch stream, although they share its memory. So `unreadResponseLimits` apply instead.
  maxSessionMemory: 4 * (maxCallsPerConnection + streamLimits.perConnection),
  ...resetOptions,
});

export const unreadResponseLimits: UnreadResponseLimits = {
  // The bandwidth-delay product of a fast connection with high latency.
  connectionBytes: 2 * mebibyte,
  allBytes: 128 * mebibyte,
  stallMs: 5000,
};

/** For unfinished requests on all connections together. */
export const maxPartialRequestBytes = 128 * mebibyte;

/** Size of the pieces in which a large response is written to the connection. */
export const responseChunkBytes = 64 * kibibyte;

/** For all streams of a connection together. */
export const connectionWindowBytes = 4 * mebibyte;

/**
 * As in etcd, a message may exceed the request limit by this amount; beyond that, gRPC refuses it with its own text.
 */
export const grpcOverheadBytes = 512 * kibibyte;

export const drainLimits = {
  /** How long a stopping member waits for its clients' calls. With the time to close them, that is less than 5 s. */
  graceMs: 4000,
  /**
   * How long it waits for a request that may be on its way, on a connection without calls or on a stream of renewals.
   * This is more than a round trip.
   */
  lingerMs: 250,
} as const;

/** Detects clients whose machine has disappeared. */
export const keepAliveMs = 60_000;
