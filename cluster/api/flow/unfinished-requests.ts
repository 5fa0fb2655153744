import type { Readable } from 'node:stream';
import { grpcCodes } from '../../errors.ts';
import { GrowingBuffer } from '../../wire/grpc-frames.ts';
import type { Status } from '../grpc-headers.ts';

/** The status for a connection with many unfinished requests, while the limit for all connections is exceeded. */
export const requestBufferFullStatus: Status = {
  code: grpcCodes.RESOURCE_EXHAUSTED,
  text: 'too many bytes of unfinished requests, most of them on this connection',
};

/**
 * Adds bytes to a connection's count of partially received requests; a negative number releases bytes. Returns whether
 * more may be buffered; the bytes are counted in either case.
 */
export type PartialRequestCounter = (bytes: number) => boolean;

/** Bytes of unfinished requests on all connections together. */
export class UnfinishedRequests {
  readonly #maxBytes: number;
  #bytes = 0;
  #holders = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Returns the counter of one connection. Above the limit, connections with at least an equal share are refused. */
  share(): PartialRequestCounter {
    let own = 0;
    return (bytes) => {
      this.#holders += Number(own + bytes > 0) - Number(own > 0);
      own += bytes;
      this.#bytes += bytes;
      return this.#bytes <= this.#maxBytes || own * this.#holders < this.#maxBytes;
    };
  }
}

/** Received bytes of one unfinished request. */
export class PartialRequest {
  readonly #count: PartialRequestCounter;
  #bytes = 0;
  #isWatched = false;

  constructor(count: PartialRequestCounter) {
    this.#count = count;
  }

  /**
   * Counts bytes received on `stream` until it closes. Returns whether they may be kept; if not, the request is no
   * longer counted.
   */
  add(bytes: number, stream: Readable): boolean {
    if (!this.#isWatched) stream.once('close', () => this.forget());
    this.#isWatched = true;
    this.#bytes += bytes;
    const isKept = this.#count(bytes);
    if (!isKept) this.forget();
    return isKept;
  }

  forget(): void {
    if (this.#bytes > 0) this.#count(-this.#bytes);
    this.#bytes = 0;
  }
}

/**
 * Size of emitted chunks: the maximum HTTP/2 frame size, so that a paused reader gets no more data than it would
 * without coalescing.
 */
const sliceBytes = 16 * 1024;

/**
 * Merges the chunks that wait in a stream's buffer. Node stores every DATA frame as an object of about a hundred bytes,
 * even if the frame has a single byte. The flow control windows of one connection would thus allow hundreds of
 * megabytes.
 */
export function coalesceChunks(stream: Readable): void {
  // Node calls `push` for incoming data; readers call `read`, also through listeners.
  const push = stream.push.bind(stream);
  const read = stream.read.bind(stream);
  const waiting = new GrowingBuffer();
  const give = (): void => {
    if (waiting.length === 0) return;
    const joined = waiting.take();
    for (let at = 0; at < joined.length; at += sliceBytes) push(joined.subarray(at, at + sliceBytes));
  };
  stream.push = (chunk: Buffer | null): boolean => {
    if (chunk !== null && stream.readableLength > 0) {
      waiting.add(chunk);
      return false;
    }
    give();
    return push(chunk);
  };
  stream.read = (size?: number): Buffer | null => {
    if (size !== 0) give();
    return read(size);
  };
}
