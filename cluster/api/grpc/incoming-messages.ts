import assert from 'node:assert/strict';
import type { Readable } from 'node:stream';
import { ClusterError } from '../../errors.ts';
import { FrameReader } from '../../wire/grpc-frames.ts';
import {
  coalesceChunks,
  PartialRequest,
  type PartialRequestCounter,
  requestBufferFullStatus,
} from '../flow/unfinished-requests.ts';
import { framingErrorStatus, type Status, truncatedRequestStatus } from '../grpc-headers.ts';

interface Taker {
  resolve(result: IteratorResult<Buffer, undefined>): void;
  reject(error: ClusterError): void;
}

type End = 'open' | 'said all' | 'broken off';

/**
 * The messages of a client stream. Pauses reading until all received messages are consumed, so that a client cannot get
 * ahead by more than its flow control window.
 */
export class IncomingMessages implements AsyncIterableIterator<Buffer> {
  readonly #stream: Readable;
  readonly #reader: FrameReader;
  readonly #part: PartialRequest;
  readonly #refuse: (status: Status) => void;
  #ready: Buffer[] = [];
  #end: End = 'open';
  #taker: Taker | undefined;

  /** @param refuse - called once with the reason when the input is invalid; no message follows */
  constructor(stream: Readable, maxBytes: number, received: PartialRequestCounter, refuse: (status: Status) => void) {
    this.#stream = stream;
    this.#part = new PartialRequest(received);
    this.#refuse = refuse;
    this.#reader = new FrameReader(maxBytes, (message) => this.#ready.push(message));
    coalesceChunks(stream);
    stream.on('data', (chunk: Buffer) => this.#read(chunk, maxBytes));
    stream.on('end', () => (this.#reader.isInside ? this.#give(truncatedRequestStatus) : this.#finish('said all')));
    // A stream that was reset also emits 'end'. It emits 'aborted' before that, and 'close' only after all its data was
    // read.
    stream.on('aborted', () => {
      this.#finish('broken off');
      stream.resume();
    });
    stream.on('close', () => this.#finish('broken off'));
    stream.pause();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /**
   * Returns the next message, or `done` when the client has finished sending. Rejects with the ClusterError `cancelled`
   * if the client disconnects. Calls of `next` must not overlap.
   */
  next(): Promise<IteratorResult<Buffer, undefined>> {
    assert(this.#taker === undefined, 'messages are taken one at a time');
    return new Promise((resolve, reject) => {
      this.#taker = { resolve, reject };
      this.#serve();
      if (this.#taker !== undefined) this.#stream.resume();
    });
  }

  #read(chunk: Buffer, maxBytes: number): void {
    if (this.#end !== 'open') return;
    try {
      this.#reader.push(chunk);
      if (!this.#reader.isInside) this.#part.forget();
      else if (!this.#part.add(chunk.length, this.#stream)) this.#give(requestBufferFullStatus);
    } catch (error) {
      this.#give(framingErrorStatus(error, maxBytes));
    }
    this.#serve();
    if (this.#taker === undefined) this.#stream.pause();
  }

  #give(status: Status): void {
    this.#refuse(status);
    this.#finish('broken off');
  }

  #finish(end: End): void {
    if (this.#end !== 'open') return;
    this.#end = end;
    this.#serve();
  }

  #serve(): void {
    const taker = this.#taker;
    if (taker === undefined) return;
    const message = this.#ready.shift();
    if (message === undefined && this.#end === 'open') return;
    this.#taker = undefined;
    if (message !== undefined) taker.resolve({ value: message, done: false });
    else if (this.#end === 'said all') taker.resolve({ value: undefined, done: true });
    else taker.reject(new ClusterError('cancelled', 'the client disconnected during its requests'));
  }
}
