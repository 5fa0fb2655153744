import type { Type } from 'protobufjs';
import { remoteHostPort } from '../../address.ts';
import { grpcCodes } from '../../errors.ts';
import type { RateLimitedLog } from '../../logger.ts';
import { frameHeaderBytes } from '../../wire/grpc-frames.ts';
import { protoToJson } from '../../wire/json.ts';
import { EncodedChunks } from '../../wire/method.ts';
import { type ClientCertificate, ServerCall, verifiedClientCertificate } from '../context.ts';
import { logRefusal } from '../flow/refusals.ts';
import type { UnreadResponses } from '../flow/unread-responses.ts';
import type { Status } from '../grpc-headers.ts';
import { type JsonWriter, jsonSliceBytes } from './json-writer.ts';
import { type HttpRequest, type HttpResponseWriter, sendResponse } from './page.ts';

const json = 'application/json';

interface GatewayCallOptions {
  readonly request: HttpRequest;
  readonly response: HttpResponseWriter;
  readonly path: string;
  /** The message type of the method's responses. */
  readonly type: Type;
  /** Whether the method returns a stream of responses. */
  readonly lasting: boolean;
  readonly unread: UnreadResponses;
  readonly writer: JsonWriter;
  readonly log: RateLimitedLog;
}

const expired: Status = { code: grpcCodes.DEADLINE_EXCEEDED, text: 'context deadline exceeded' };
const invalidTimeout = (text: string): Status => ({
  code: grpcCodes.INVALID_ARGUMENT,
  text: `invalid grpc-timeout: ${text}`,
});

/** A call through the JSON gateway. Handlers see it as a gRPC call, and the client gets an HTTP response. */
export class GatewayCall extends ServerCall {
  readonly viaGateway = true;
  /** Client certificates do not identify users through the gateway (CVE-2018-16886). */
  readonly commonName = undefined;
  readonly path: string;
  readonly unread: UnreadResponses;
  readonly #options: GatewayCallOptions;
  protected isClosed: boolean;

  constructor(options: GatewayCallOptions) {
    super(options.response);
    this.#options = options;
    this.path = options.path;
    this.unread = options.unread;
    // The client may have left while the gateway's code was being loaded. Over HTTP/2, `socket` stands for the stream.
    this.isClosed = options.request.socket.destroyed;
    options.response.on('close', () => {
      this.isClosed = true;
    });
    this.limit(options.request.headers['grpc-timeout'], expired, invalidTimeout);
  }

  get certificate(): ClientCertificate | undefined {
    return verifiedClientCertificate(this.#options.request.socket);
  }

  get remote(): string {
    return remoteHostPort(this.#options.request.socket);
  }

  answer(frame: Buffer | EncodedChunks): void {
    if (this.over) return;
    const { response, type, writer } = this.#options;
    if (frame.length <= jsonSliceBytes) {
      const body = JSON.stringify(this.#json(frame instanceof EncodedChunks ? frame.whole() : frame));
      this.offer(body.length);
      if (this.settle(grpcCodes.OK)) sendResponse(response, { status: 200, type: json, body });
      return;
    }
    this.offer(frame.length);
    this.settle(grpcCodes.OK);
    response.writeHead(200, { 'content-type': json });
    const fields = frame instanceof EncodedChunks ? frame.takeFields() : [frame.subarray(frameHeaderBytes)];
    // The status has been sent, so only a closed connection can tell the client that the body is incomplete.
    writer.write(response, type, fields, (bytes) => this.release(bytes)).catch(() => this.unread.end());
  }

  write(frame: Buffer): Promise<unknown> | undefined {
    if (this.over) return undefined;
    const { response } = this.#options;
    if (!response.headersSent) response.writeHead(200, { 'content-type': json });
    const line = `${JSON.stringify({ result: this.#json(frame) })}\n`;
    return response.write(line) ? undefined : this.room(line.length);
  }

  end(status: Status = { code: grpcCodes.OK, text: '' }): void {
    this.#end(status, this.#options.lasting ? errorLine : errorBody);
  }

  /**
   * Rejects an invalid request. Unless a response has begun, the error has the unary format, also for streaming
   * methods.
   */
  refuse(status: Status): void {
    this.#end(status, errorBody);
  }

  #end(status: Status, bodyOf: (status: Status) => string): void {
    if (!this.settle(status.code)) return;
    const { response, log } = this.#options;
    logRefusal(log, status, this);
    const isError = status.code !== grpcCodes.OK;
    if (response.headersSent) response.end(isError ? errorLine(status) : undefined);
    else if (!isError) sendResponse(response, { status: 200, type: json, body: '' });
    else sendResponse(response, { status: httpStatusOf(status.code), type: json, body: bodyOf(status) });
  }

  #json(frame: Buffer): unknown {
    return protoToJson(this.#options.type, frame.subarray(frameHeaderBytes));
  }

  protected metadata(key: string): string | undefined {
    const value = this.#options.request.headers[key === 'authorization' ? key : `grpc-metadata-${key}`];
    return typeof value === 'string' ? value : undefined;
  }
}

// Converts gRPC's statuses to HTTP as grpc-gateway version 2 does, which etcd uses since 3.5.

const httpStatuses: Readonly<Record<number, number>> = {
  [grpcCodes.OK]: 200,
  [grpcCodes.CANCELLED]: 499,
  [grpcCodes.INVALID_ARGUMENT]: 400,
  [grpcCodes.DEADLINE_EXCEEDED]: 504,
  [grpcCodes.NOT_FOUND]: 404,
  [grpcCodes.PERMISSION_DENIED]: 403,
  [grpcCodes.UNAUTHENTICATED]: 401,
  [grpcCodes.RESOURCE_EXHAUSTED]: 429,
  [grpcCodes.FAILED_PRECONDITION]: 400,
  [grpcCodes.OUT_OF_RANGE]: 400,
  [grpcCodes.UNIMPLEMENTED]: 501,
  [grpcCodes.UNAVAILABLE]: 503,
};

const httpStatusOf = (code: number): number => httpStatuses[code] ?? 500;

/**
 * The body of an error. grpc-gateway version 1 (etcd up to 3.4) has the field `error`; later versions have only
 * `message` and `code`.
 */
export const errorBody = ({ code, text }: Status): string => JSON.stringify({ error: text, message: text, code });

/** An error in a stream of responses, with the fields of both versions of grpc-gateway. */
const errorLine = ({ code, text }: Status): string =>
  `${JSON.stringify({ error: { grpc_code: code, http_code: httpStatusOf(code), message: text, code } })}\n`;
