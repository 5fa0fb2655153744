import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http2';
import { ClusterError, grpcCodes } from '../errors.ts';
import { percentEncode } from '../peers/handshake.ts';

// The server side of gRPC over HTTP/2: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md

export interface Status {
  readonly code: number;
  readonly text: string;
}

const contentType = 'application/grpc';

/** The headers of every response. They omit the date: HTTP/2 does not require it, and every header adds bytes. */
export const responseHeaders: OutgoingHttpHeaders = { ':status': 200, 'content-type': contentType };
export const okTrailers: OutgoingHttpHeaders = { 'grpc-status': 0 };

export const trailersOf = ({ code, text }: Status): OutgoingHttpHeaders => ({
  'grpc-status': code,
  'grpc-message': percentEncode(text),
});

/** Whether a request is gRPC with protobuf messages. Other message formats, such as `+json`, cannot be decoded. */
export const isGrpc = (headers: IncomingHttpHeaders): boolean =>
  headers[':method'] === 'POST' &&
  (headers['content-type'] === contentType || /^application\/grpc(\+proto)?(;|$)/i.test(headers['content-type'] ?? ''));

export const isCompressed = ({ 'grpc-encoding': encoding }: IncomingHttpHeaders): boolean =>
  encoding !== undefined && encoding !== 'identity';

// Errors about messages, with the texts of gRPC's own servers where they exist.
export const messageTooLargeStatus = (length: number, maxBytes: number): Status => ({
  code: grpcCodes.RESOURCE_EXHAUSTED,
  text: `grpc: received message larger than max (${length} vs. ${maxBytes})`,
});
const uncompressedOnly: Status = { code: grpcCodes.INTERNAL, text: 'a compressed message without a grpc-encoding' };
/** Converts an error of `FrameReader` to a status. */
export function framingErrorStatus(error: unknown, maxBytes: number): Status {
  if (!(error instanceof ClusterError)) throw error;
  const { length } = error.details;
  return typeof length === 'number' ? messageTooLargeStatus(length, maxBytes) : uncompressedOnly;
}

export const truncatedRequestStatus: Status = {
  code: grpcCodes.INTERNAL,
  text: 'the request ended in the middle of a message',
};

/**
 * The status for undecodable messages. It has the error text of etcd 3.6 for truncated messages, and the text of etcd
 * 3.7 for all others.
 */
export const unmarshalErrorStatus = (cause: unknown): Status => ({
  code: grpcCodes.INTERNAL,
  text: `grpc: error unmarshalling request: ${
    cause instanceof RangeError ? 'unexpected EOF' : 'proto: cannot parse invalid wire-format data'
  }`,
});

const unitsMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/** Timeouts are capped at the longest delay that Node's timers support, almost 25 days. */
const timeoutMaxMs = 2 ** 31 - 1;

/** Parses `grpc-timeout` into milliseconds; undefined when it is invalid. */
export function parseGrpcTimeoutMs(text: string): number | undefined {
  const unit = unitsMs[text.at(-1) ?? ''];
  if (unit === undefined || !/^\d{1,8}.$/.test(text)) return undefined;
  return Math.min(timeoutMaxMs, Number(text.slice(0, -1)) * unit);
}
