// gRPC's message framing over HTTP/2 (https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md): a byte that
// marks compressed messages, a 4-byte big-endian length, and the message.

import type { Writable } from 'node:stream';
import { ClusterError } from '../errors.ts';

export const frameHeaderBytes = 5;

/** Messages up to this size are copied into one buffer with their header: one write costs less than two corked ones. */
const maxCopiedBytes = 4096;

/** Writes the header of an uncompressed message at the start of `frame`. Returns the offset of the message. */
export function writeFrameHeader(frame: Buffer, messageBytes: number): number {
  frame[0] = 0;
  return frame.writeUInt32BE(messageBytes, 1);
}

/** Writes a message; long ones are not copied. Returns the result of `write`: false means to wait for `drain`. */
export function writeFrame(stream: Writable, message: Uint8Array): boolean {
  if (message.length <= maxCopiedBytes) {
    const frame = Buffer.allocUnsafe(frameHeaderBytes + message.length);
    frame.set(message, writeFrameHeader(frame, message.length));
    return stream.write(frame);
  }
  const header = Buffer.allocUnsafe(frameHeaderBytes);
  writeFrameHeader(header, message.length);
  stream.cork();
  stream.write(header);
  const room = stream.write(message);
  stream.uncork();
  return room;
}

/**
 * Splits a byte stream into messages. A message that arrives in one chunk is a view of it; others are assembled from
 * copies.
 */
export class FrameReader {
  readonly #maxBytes: number;
  readonly #onMessage: (message: Buffer) => void;
  readonly #isTrusted: boolean;
  readonly #header = Buffer.allocUnsafe(frameHeaderBytes);
  #headerFilled = 0;
  /** The received part of a message; `#partLength` is its full length. */
  #part: GrowingBuffer | undefined;
  #partLength = 0;

  /** @param isTrusted - whether to allocate the announced length of a message before its bytes arrive */
  constructor(maxBytes: number, onMessage: (message: Buffer) => void, isTrusted = false) {
    this.#isTrusted = isTrusted;
    this.#maxBytes = maxBytes;
    this.#onMessage = onMessage;
  }

  get isInside(): boolean {
    return this.#headerFilled > 0 || this.#part !== undefined;
  }

  /** @throws {@link ClusterError} `request-too-large`, `invalid-argument`. The stream is unusable afterwards. */
  push(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length)
      at = this.#part === undefined ? this.#begin(chunk, at) : this.#fill(this.#part, chunk, at);
  }

  #begin(chunk: Buffer, at: number): number {
    const taken = chunk.copy(this.#header, this.#headerFilled, at);
    this.#headerFilled += taken;
    const start = at + taken;
    if (this.#headerFilled < frameHeaderBytes) return start;
    this.#headerFilled = 0;
    const length = this.#length();
    const end = start + length;
    if (end <= chunk.length) {
      this.#onMessage(chunk.subarray(start, end));
      return end;
    }
    this.#part = new GrowingBuffer(length, this.#isTrusted ? length : undefined);
    this.#partLength = length;
    return start;
  }

  #length(): number {
    const length = this.#header.readUInt32BE(1);
    if (this.#header[0] !== 0) throw new ClusterError('invalid-argument', 'compressed messages are not supported');
    if (length > this.#maxBytes) {
      throw new ClusterError('request-too-large', `the message has ${length} bytes; the limit is ${this.#maxBytes}`, {
        length,
      });
    }
    return length;
  }

  #fill(part: GrowingBuffer, chunk: Buffer, at: number): number {
    const end = Math.min(chunk.length, at + this.#partLength - part.length);
    part.add(chunk.subarray(at, end));
    if (part.length === this.#partLength) {
      this.#part = undefined;
      this.#onMessage(part.take());
    }
    return end;
  }
}

/** Minimum size of the first allocation. */
const usualBytesMin = 256;

const noBytes = Buffer.alloc(0);

/** Joins bytes that arrive in pieces. Uses at most twice their memory, however small the pieces are. */
export class GrowingBuffer {
  readonly #maxBytes: number;
  readonly #bytesMin: number;
  #bytes = noBytes;
  #length = 0;

  /** @param maxBytes - the maximum total length */
  constructor(maxBytes = Number.POSITIVE_INFINITY, bytesMin = usualBytesMin) {
    this.#bytesMin = bytesMin;
    this.#maxBytes = maxBytes;
  }

  get length(): number {
    return this.#length;
  }

  add(piece: Buffer): void {
    const length = this.#length + piece.length;
    if (length > this.#bytes.length) {
      const size = Math.min(this.#maxBytes, Math.max(2 * length, this.#bytesMin));
      const larger = Buffer.allocUnsafeSlow(size);
      this.#bytes.copy(larger, 0, 0, this.#length);
      this.#bytes = larger;
    }
    piece.copy(this.#bytes, this.#length);
    this.#length = length;
  }

  take(): Buffer {
    const taken = this.#bytes.subarray(0, this.#length);
    this.#bytes = noBytes;
    this.#length = 0;
    return taken;
  }
}
