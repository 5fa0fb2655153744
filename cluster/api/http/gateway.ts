import type { Socket } from 'node:net';
import type { Type } from 'protobufjs';
import { remoteHostPort } from '../../address.ts';
import { ClusterError, grpcCodes } from '../../errors.ts';
import type { RateLimitedLog } from '../../logger.ts';
import { methodMessageTypes } from '../../wire/json.ts';
import type { ServedMethod } from '../context.ts';
import { isOpenEnded } from '../flow/open-streams.ts';
import { logRefusal } from '../flow/refusals.ts';
import { coalesceChunks, type PartialRequestCounter, type UnfinishedRequests } from '../flow/unfinished-requests.ts';
import type { UnreadResponseBudget, UnreadResponses } from '../flow/unread-responses.ts';
import type { Status } from '../grpc-headers.ts';
import { maxGatewayCalls } from '../limits.ts';
import { type BodyLimits, RequestBodyError, readBodyMessages, readFirstBodyMessage } from './gateway-body.ts';
import { errorBody, GatewayCall } from './gateway-call.ts';
import { gatewayPaths } from './gateway-paths.ts';
import { JsonWriter } from './json-writer.ts';
import {
  BodyTimer,
  type HttpRequest,
  type HttpResponse,
  type HttpResponseWriter,
  respondAndDiscardBody,
  startBodyTimeout,
} from './page.ts';

interface GatewayOptions {
  readonly methods: ReadonlyMap<string, ServedMethod>;
  readonly maxMessageBytes: number;
  readonly held: UnreadResponseBudget;
  readonly received: UnfinishedRequests;
  /** How long a client may take to send a body, or to complete a message of a stream. */
  readonly bodyMs: number;
  readonly log: RateLimitedLog;
}

/** The JSON gateway: etcd's API as POST requests below /v3/, served by the same handlers as gRPC. */
export class Gateway {
  readonly #options: GatewayOptions;
  readonly #calls = new Set<GatewayCall>();
  /** Counted apart from `#calls`, so that watches cannot displace other calls. */
  readonly #streams = new Set<GatewayCall>();
  readonly #writer = new JsonWriter();
  readonly #unread = new WeakMap<Socket, UnreadResponses>();
  readonly #received = new WeakMap<Socket, PartialRequestCounter>();

  constructor(options: GatewayOptions) {
    this.#options = options;
  }

  serve(path: string, request: HttpRequest, response: HttpResponseWriter): void {
    const method = gatewayPaths.get(path) ?? '';
    const served = this.#options.methods.get(method);
    if (served === undefined) respondAndDiscardBody(request, response, notFound);
    else if (request.headers.upgrade?.toLowerCase() === 'websocket')
      respondAndDiscardBody(request, response, noWebSocket);
    else if (request.method !== 'POST') respondAndDiscardBody(request, response, notAllowed);
    else this.#begin(method, served, request, response);
  }

  #begin(method: string, served: ServedMethod, request: HttpRequest, response: HttpResponseWriter): void {
    const { log } = this.#options;
    const running = isOpenEnded(method, served) ? this.#streams : this.#calls;
    if (running.size >= maxGatewayCalls) {
      const status = running === this.#streams ? tooManyStreams : tooManyCalls;
      logRefusal(log, status, { path: method, remote: remoteHostPort(request.socket) });
      respondAndDiscardBody(request, response, answer(429, status.code, status.text));
      return;
    }
    const types = methodMessageTypes(method);
    coalesceChunks(request);
    const call = new GatewayCall({
      request,
      response,
      path: method,
      type: types.response,
      lasting: served.kind !== 'unary',
      unread: this.#unreadOf(request.socket),
      writer: this.#writer,
      log,
    });
    running.add(call);
    void awaitEarlierResponses(request, response)
      .then((isOpen) => (isOpen ? this.#work(served, call, request, types.request) : undefined))
      .finally(() => running.delete(call));
  }

  #unreadOf(socket: Socket): UnreadResponses {
    const known = this.#unread.get(socket);
    if (known !== undefined) return known;
    const unread = this.#options.held.forConnection(remoteHostPort(socket), () => socket.destroy());
    this.#unread.set(socket, unread);
    socket.once('close', () => unread.close());
    return unread;
  }

  #limitsOf({ socket }: HttpRequest): BodyLimits {
    const received = this.#received.get(socket) ?? this.#options.received.share();
    this.#received.set(socket, received);
    return { maxBytes: this.#options.maxMessageBytes, received };
  }

  async #work(served: ServedMethod, call: GatewayCall, request: HttpRequest, type: Type): Promise<void> {
    if (served.kind === 'bidirectional') {
      const timer = new BodyTimer(request, this.#options.bodyMs);
      const limits = { ...this.#limitsOf(request), timer };
      await served.serve(guarded(readBodyMessages(request, type, limits), call), call);
    } else {
      const message = await this.#onlyMessage(call, request, type);
      if (message !== undefined) await served.serve(message, call);
    }
    // Drops the unneeded rest of the body.
    request.resume();
  }

  async #onlyMessage(call: GatewayCall, request: HttpRequest, type: Type): Promise<Buffer | undefined> {
    startBodyTimeout(request, this.#options.bodyMs);
    try {
      const message = await readFirstBodyMessage(request, type, this.#limitsOf(request));
      return call.over ? undefined : message;
    } catch (error) {
      if (error instanceof RequestBodyError) call.refuse(error.status);
      return undefined;
    }
  }
}

/**
 * Delays a pipelined request until its response can be sent. Otherwise it could reserve the memory that an earlier
 * request is waiting for. Returns false if the connection closes first.
 */
async function awaitEarlierResponses(request: HttpRequest, response: HttpResponseWriter): Promise<boolean> {
  if (response.socket !== null) return true;
  if (request.destroyed) return false;
  return new Promise((resolve) => {
    response.once('socket', () => resolve(true));
    request.once('close', () => resolve(false));
  });
}

/**
 * Converts the errors of a request body to `cancelled`, because stream handlers treat any early end as a disconnect.
 */
async function* guarded(messages: AsyncIterable<Buffer>, call: GatewayCall): AsyncGenerator<Buffer> {
  try {
    yield* messages;
  } catch (error) {
    if (error instanceof RequestBodyError) call.refuse(error.status);
    throw new ClusterError('cancelled', 'the client disconnected during its requests', { cause: error });
  }
}

const answer = (status: number, code: number, text: string): HttpResponse => ({
  status,
  type: 'application/json',
  body: errorBody({ code, text }),
});

const notFound = answer(404, grpcCodes.NOT_FOUND, 'Not Found');
/** The response of etcd's gateway since 3.5; 3.4 returns 405. */
const notAllowed = answer(501, grpcCodes.UNIMPLEMENTED, 'Method Not Allowed');
const noWebSocket = answer(
  501,
  grpcCodes.UNIMPLEMENTED,
  'WebSocket is not supported: send a POST request, and read its response line by line',
);

const tooManyCalls: Status = {
  code: grpcCodes.RESOURCE_EXHAUSTED,
  text: `the gateway has ${maxGatewayCalls} running calls`,
};
const tooManyStreams: Status = {
  code: grpcCodes.RESOURCE_EXHAUSTED,
  text: `too many open streams: the gateway has ${maxGatewayCalls}`,
};
