import type { Type } from 'protobufjs';
import { remoteOf } from '../../address.js';
import { grpc } from '../../errors.js';
import { frameHeaderBytes } from '../../wire/grpc-frames.js';
import { jsonOfMessage } from '../../wire/json.js';
import { Pieces } from '../../wire/method.js';
import { type ClientCertificate, certificateOf, Exchange } from '../context.js';
import { countedBytesMin, type UnreadResponses } from '../flow/unread-responses.js';
import type { Status } from '../grpc-headers.js';
import { type PageRequest, type PageResponse, send } from './page.js';

const json = 'application/json';

interface GatewayCallOptions {
  readonly request: PageRequest;
  readonly response: PageResponse;
  readonly path: string;
  /** Of its answers. */
  readonly type: Type;
  /** Whether the method returns a stream of answers. */
  readonly lasting: boolean;
  readonly unread: UnreadResponses;
}

const expired: Status = { code: grpc.DEADLINE_EXCEEDED, text: 'context deadline exceeded' };
const invalidTimeout = (text: string): Status => ({
  code: grpc.INVALID_ARGUMENT,
  text: `invalid grpc-timeout: ${text}`,
});

/** A call through the gateway: like a gRPC call for the handlers, and an HTTP response for the client. */
export class GatewayCall extends Exchange {
  readonly viaGateway = true;
  /** The certificate of a gateway does not identify its clients (CVE-2018-16886). */
  readonly commonName = undefined;
  readonly path: string;
  readonly unread: UnreadResponses;
  readonly #options: GatewayCallOptions;
  protected isClosed = false;

  constructor(options: GatewayCallOptions) {
    super(options.response);
    this.#options = options;
    this.path = options.path;
    this.unread = options.unread;
    options.response.on('close', () => {
      this.isClosed = true;
    });
    this.limit(options.request.headers['grpc-timeout'], expired, invalidTimeout);
  }

  get certificate(): ClientCertificate | undefined {
    return certificateOf(this.#options.request.socket);
  }

  get remote(): string {
    return remoteOf(this.#options.request.socket);
  }

  answer(frame: Buffer | Pieces): void {
    if (this.over) return;
    const body = JSON.stringify(this.#json(frame instanceof Pieces ? frame.whole() : frame));
    if (body.length >= countedBytesMin) this.hold(body.length - this.held);
    if (this.settle(grpc.OK)) send(this.#options.response, { status: 200, type: json, body });
  }

  write(frame: Buffer): Promise<unknown> | undefined {
    if (this.over) return undefined;
    const { response } = this.#options;
    if (!response.headersSent) response.writeHead(200, { 'content-type': json });
    const line = `${JSON.stringify({ result: this.#json(frame) })}\n`;
    return response.write(line) ? undefined : this.room(line.length);
  }

  end(status: Status = { code: grpc.OK, text: '' }): void {
    this.#end(status, this.#options.lasting ? errorLine : errorBody);
  }

  /** Sends an error about an invalid request, which has the same format for all methods if nothing was answered yet. */
  refuse(status: Status): void {
    this.#end(status, errorBody);
  }

  #end(status: Status, bodyOf: (status: Status) => string): void {
    if (!this.settle(status.code)) return;
    const { response } = this.#options;
    const isError = status.code !== grpc.OK;
    if (response.headersSent) response.end(isError ? errorLine(status) : undefined);
    else if (!isError) send(response, { status: 200, type: json, body: '' });
    else send(response, { status: httpStatusOf(status.code), type: json, body: bodyOf(status) });
  }

  #json(frame: Buffer): unknown {
    return jsonOfMessage(this.#options.type, frame.subarray(frameHeaderBytes));
  }

  protected metadata(key: string): string | undefined {
    const value = this.#options.request.headers[key === 'authorization' ? key : `grpc-metadata-${key}`];
    return typeof value === 'string' ? value : undefined;
  }
}

// Converts gRPC's statuses to HTTP as grpc-gateway version 2 does, which etcd uses since 3.5.

const httpStatuses: Readonly<Record<number, number>> = {
  [grpc.OK]: 200,
  [grpc.CANCELLED]: 499,
  [grpc.INVALID_ARGUMENT]: 400,
  [grpc.DEADLINE_EXCEEDED]: 504,
  [grpc.NOT_FOUND]: 404,
  [grpc.PERMISSION_DENIED]: 403,
  [grpc.UNAUTHENTICATED]: 401,
  [grpc.RESOURCE_EXHAUSTED]: 429,
  [grpc.FAILED_PRECONDITION]: 400,
  [grpc.OUT_OF_RANGE]: 400,
  [grpc.UNIMPLEMENTED]: 501,
  [grpc.UNAVAILABLE]: 503,
};

const httpStatusOf = (code: number): number => httpStatuses[code] ?? 500;

/** `error` is the field of grpc-gateway version 1, used by etcd up to 3.4; later versions only have the other two. */
export const errorBody = ({ code, text }: Status): string => JSON.stringify({ error: text, message: text, code });

/** An error in a stream of answers, also with the fields of both versions. */
const errorLine = ({ code, text }: Status): string =>
  `${JSON.stringify({ error: { grpc_code: code, http_code: httpStatusOf(code), message: text, code } })}\n`;
