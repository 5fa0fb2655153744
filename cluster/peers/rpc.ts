import { ClusterError, messageOf } from '../errors.ts';
import { int64ToNumber } from '../wire/fields.ts';
import { quorate } from '../wire/generated/messages.js';
import { type DialOptions, dialAny } from './dial.ts';
import { errorCodeOf, errorFromCode } from './handshake.ts';
import type { Peer, RpcHandler } from './network.ts';
import type { PeerStream } from './peer-stream.ts';

export const rpcPath = '/quorate.Peer/Questions';

/** Limit for unanswered requests, in each direction. */
const maxOpen = 1024;

interface Waiter {
  readonly timer: NodeJS.Timeout;
  resolve(answer: Uint8Array): void;
  reject(error: ClusterError): void;
}

/**
 * Sends requests to one peer, over a stream that is opened with the first request and reopened after it breaks.
 * Responses may arrive in any order. A request without a response may still have been received.
 */
export class RpcClient {
  readonly #dialing: DialOptions;
  readonly #stop: AbortSignal;
  /** Later connections require a certificate for the peer's name. */
  peer: Peer;
  readonly #open = new Map<number, Waiter>();
  #stream: Promise<PeerStream> | undefined;
  #id = 0;

  /** @param stop - fails all requests with its reason */
  constructor(peer: Peer, dialing: DialOptions, stop: AbortSignal) {
    this.peer = peer;
    this.#dialing = dialing;
    this.#stop = stop;
    stop.addEventListener('abort', () => this.#failAll(stop.reason));
  }

  /**
   * @throws {@link ClusterError} `connection-failed`, `timeout`, `too-many-requests`, `cancelled`, and the peer's own
   * errors
   */
  async ask(topic: string, request: Uint8Array): Promise<Uint8Array> {
    if (this.#open.size >= maxOpen)
      throw new ClusterError('too-many-requests', `${maxOpen} requests to ${this.peer.name} are unanswered`);
    this.#id += 1;
    const id = this.#id;
    const answer = this.#answerTo(id);
    const frame = quorate.PeerRequest.encode({ id, topic, request }).finish();
    this.#connected().then(
      (stream) => void stream.write(frame),
      (error: unknown) => this.#fail(id, failureOf(error, this.peer)),
    );
    return answer;
  }

  #answerTo(id: number): Promise<Uint8Array> {
    const { answerMs } = this.#dialing.limits;
    const late = () =>
      this.#fail(id, new ClusterError('timeout', `no answer from ${this.peer.name} within ${answerMs} ms`));
    return new Promise((resolve, reject) => {
      this.#open.set(id, { timer: setTimeout(late, answerMs), resolve, reject });
    });
  }

  #connected(): Promise<PeerStream> {
    this.#stream ??= this.#connect();
    return this.#stream;
  }

  async #connect(): Promise<PeerStream> {
    try {
      const stream = await dialAny(this.#dialing, this.peer, rpcPath, this.#stop);
      stream.read((message) => this.#receive(message));
      void stream.closed.then(() => this.#broken());
      return stream;
    } catch (error) {
      this.#stream = undefined;
      throw error;
    }
  }

  #broken(): void {
    this.#stream = undefined;
    this.#failAll(new ClusterError('connection-failed', `the connection to ${this.peer.name} broke`));
  }

  #receive(message: Buffer): void {
    const { id, answer, failure } = decodeRpcResponse(message);
    if (failure === undefined) this.#take(id)?.resolve(answer);
    else this.#fail(id, failure);
  }

  #failAll(error: ClusterError): void {
    for (const id of [...this.#open.keys()]) this.#fail(id, error);
  }

  #fail(id: number, error: ClusterError): void {
    this.#take(id)?.reject(error);
  }

  #take(id: number): Waiter | undefined {
    const waiter = this.#open.get(id);
    this.#open.delete(id);
    clearTimeout(waiter?.timer);
    return waiter;
  }
}

/** Answers a peer's requests on a stream, each as soon as its response is ready. */
export function serveRpc(stream: PeerStream, peer: Peer, topics: ReadonlyMap<string, RpcHandler>): void {
  let open = 0;
  const answer = async ({ topic, request }: quorate.PeerRequest): Promise<Uint8Array> => {
    const known = topics.get(topic);
    if (known === undefined) throw new ClusterError('unimplemented', `unknown topic ${topic}`);
    if (open > maxOpen) throw new ClusterError('too-many-requests', `${maxOpen} requests are unanswered`);
    return known(peer.id, request);
  };
  stream.read((message) => {
    const request = decodeOrThrow('a request', () => quorate.PeerRequest.decode(message));
    const id = int64ToNumber(request.id);
    open += 1;
    void answer(request)
      .then(
        (bytes) => encodeRpcResponse(id, bytes),
        (error: unknown) => encodeRpcError(id, error),
      )
      .then((frame) => {
        open -= 1;
        stream.write(frame);
      });
  });
}

const failureOf = (error: unknown, peer: Peer): ClusterError =>
  error instanceof ClusterError
    ? error
    : new ClusterError('connection-failed', `cannot connect to ${peer.name}: ${messageOf(error)}`, { cause: error });

/** A member's response to the request with this id; ids start at 1. */
interface PeerAnswer {
  readonly id: number;
  readonly answer: Uint8Array;
  readonly failure?: ClusterError;
}

export const encodeRpcResponse = (id: number, answer: Uint8Array = new Uint8Array()): Uint8Array =>
  quorate.PeerAnswer.encode({ id, answer }).finish();

export const encodeRpcError = (id: number, error: unknown): Uint8Array =>
  quorate.PeerAnswer.encode({
    id,
    code: errorCodeOf(error),
    text: messageOf(error),
  }).finish();

/** @throws {@link ClusterError} `invalid-argument` */
export function decodeRpcResponse(bytes: Uint8Array): PeerAnswer {
  const { id, answer, code, text } = decodeOrThrow('an answer', () => quorate.PeerAnswer.decode(bytes));
  return { id: int64ToNumber(id), answer, ...(code === '' ? {} : { failure: errorFromCode(code, text) }) };
}

/** @throws {@link ClusterError} `invalid-argument` when `decode` throws */
export function decodeOrThrow<Message>(what: string, decode: () => Message): Message {
  try {
    return decode();
  } catch (cause) {
    throw new ClusterError('invalid-argument', `cannot decode ${what} of a peer`, { cause });
  }
}
