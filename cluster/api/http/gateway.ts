import type { Socket } from 'node:net';
import type { Type } from 'protobufjs';
import { remoteOf } from '../../address.js';
import { ClusterError, grpc } from '../../errors.js';
import { messagesOfMethod } from '../../wire/json.js';
import type { Served } from '../context.js';
import { type CountUnfinished, joinPieces, type UnfinishedRequests } from '../flow/unfinished-requests.js';
import type { AllUnreadResponses, UnreadResponses } from '../flow/unread-responses.js';
import type { Status } from '../grpc-headers.js';
import { callsMax } from '../limits.js';
import { type BodyLimits, BodyRefused, firstMessageOf, messagesOf } from './gateway-body.js';
import { errorBody, GatewayCall } from './gateway-call.js';
import { gatewayPaths } from './gateway-paths.js';
import { answerAtOnce, BodyTimer, type HttpResponse, limitBody, type PageRequest, type PageResponse } from './page.js';

interface GatewayOptions {
  readonly methods: ReadonlyMap<string, Served>;
  readonly messageBytesMax: number;
  readonly held: AllUnreadResponses;
  readonly received: UnfinishedRequests;
  /** How long a client may take to send a body, or to complete a message of a stream. */
  readonly bodyMs: number;
}

/** The JSON gateway: etcd's API as POST requests below /v3/, served by the same handlers as gRPC. */
export class Gateway {
  readonly #options: GatewayOptions;
  readonly #calls = new Set<GatewayCall>();
  readonly #unread = new WeakMap<Socket, UnreadResponses>();
  readonly #received = new WeakMap<Socket, CountUnfinished>();

  constructor(options: GatewayOptions) {
    this.#options = options;
  }

  serve(path: string, request: PageRequest, response: PageResponse): void {
    const method = gatewayPaths.get(path) ?? '';
    const served = this.#options.methods.get(method);
    if (served === undefined) answerAtOnce(request, response, notFound);
    else if (request.method !== 'POST') answerAtOnce(request, response, notAllowed);
    else if (this.#calls.size >= callsMax) answerAtOnce(request, response, tooMany);
    else {
      const types = messagesOfMethod(method);
      joinPieces(request);
      const lasting = served.kind !== 'unary';
      const unread = this.#unreadOf(request.socket);
      const call = new GatewayCall({ request, response, path: method, type: types.response, lasting, unread });
      this.#calls.add(call);
      void this.#work(served, call, request, types.request).finally(() => this.#calls.delete(call));
    }
  }

  close(status: Status): void {
    for (const call of this.#calls) call.abandon(status);
  }

  #unreadOf(socket: Socket): UnreadResponses {
    const known = this.#unread.get(socket);
    if (known !== undefined) return known;
    const unread = this.#options.held.forConnection(remoteOf(socket), () => socket.destroy());
    this.#unread.set(socket, unread);
    socket.once('close', () => unread.close());
    return unread;
  }

  #limitsOf({ socket }: PageRequest): BodyLimits {
    const received = this.#received.get(socket) ?? this.#options.received.share();
    this.#received.set(socket, received);
    return { bytesMax: this.#options.messageBytesMax, received };
  }

  async #work(served: Served, call: GatewayCall, request: PageRequest, type: Type): Promise<void> {
    if (served.kind === 'bidirectional') {
      const timer = new BodyTimer(request, this.#options.bodyMs);
      const limits = { ...this.#limitsOf(request), timer };
      await served.serve(guarded(messagesOf(request, type, limits), call), call);
    } else {
      const message = await this.#onlyMessage(call, request, type);
      if (message !== undefined) await served.serve(message, call);
    }
    // Drops the unneeded rest of the body.
    request.resume();
  }

  async #onlyMessage(call: GatewayCall, request: PageRequest, type: Type): Promise<Buffer | undefined> {
    limitBody(request, this.#options.bodyMs);
    try {
      const message = await firstMessageOf(request, type, this.#limitsOf(request));
      return call.over ? undefined : message;
    } catch (error) {
      if (error instanceof BodyRefused) call.refuse(error.status);
      return undefined;
    }
  }
}

/** Converts errors as stream handlers expect them: anything that ends the requests early counts as a disconnect. */
async function* guarded(messages: AsyncIterable<Buffer>, call: GatewayCall): AsyncGenerator<Buffer> {
  try {
    yield* messages;
  } catch (error) {
    if (error instanceof BodyRefused) call.refuse(error.status);
    throw new ClusterError('cancelled', 'the client disconnected during its requests', { cause: error });
  }
}

const answer = (status: number, code: number, text: string): HttpResponse => ({
  ...{ status, type: 'application/json' },
  body: errorBody({ code, text }),
});

const notFound = answer(404, grpc.NOT_FOUND, 'Not Found');
/** The answer of etcd's gateway since 3.5; 3.4 returns 405. */
const notAllowed = answer(501, grpc.UNIMPLEMENTED, 'Method Not Allowed');
const tooMany = answer(429, grpc.RESOURCE_EXHAUSTED, `the gateway has ${callsMax} running calls`);
