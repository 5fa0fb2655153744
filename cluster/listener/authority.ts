// Some of etcd's Go clients send an :authority that is not a valid host: 3.4 `http://HOST:PORT` without TLS, and 3.5.0
// `#initially=[URL]`. Node's HTTP/2 resets such streams, and no setting prevents it. So the value is replaced before
// Node reads it.

import type { Socket } from 'node:net';
import { Duplex, pipeline, Transform } from 'node:stream';
import { type Frame, firstFrame, frameFlags, frameTypes, http2FrameHeaderBytes, prefaceBytes } from './frames.ts';

const priorityBytes = 5;
/**
 * The replacement value, with its length prefix. It is shorter than the original, so the server's HPACK table evicts no
 * entry that the client's table still has.
 */
const instead = Buffer.from('\u0004etcd');

function invalidAuthorityIn({ bytes, type, flags: set }: Frame): Span | undefined {
  if (type !== frameTypes.headers || (set & frameFlags.padded) !== 0) return undefined;
  return invalidAuthority(bytes, http2FrameHeaderBytes + ((set & frameFlags.priority) === 0 ? 0 : priorityBytes));
}

export const hasInvalidAuthority = (frame: Frame): boolean => invalidAuthorityIn(frame) !== undefined;

function withValidAuthority(frame: Frame): Buffer {
  const found = invalidAuthorityIn(frame);
  if (found === undefined) return frame.bytes;
  const fixed = Buffer.concat([frame.bytes.subarray(0, found.from), instead, frame.bytes.subarray(found.to)]);
  fixed.writeUIntBE(fixed.length - http2FrameHeaderBytes, 0, 3);
  return fixed;
}

/**
 * Wraps the connection in a stream that replaces invalid `:authority` values. Every request is filtered, because the
 * client resends the value whenever it was evicted from the HPACK table (RFC 7541 4.4).
 */
export function withValidAuthorities(socket: Socket, maxFrameBytes: number): Duplex {
  let rest: Buffer | undefined;
  const readable = new Transform({
    transform(chunk: Buffer, _encoding, done): void {
      if (rest === undefined) this.push(chunk.subarray(0, prefaceBytes));
      rest = rest === undefined ? chunk.subarray(prefaceBytes) : Buffer.concat([rest, chunk]);
      for (let frame = firstFrame(rest); frame !== undefined; frame = firstFrame(rest)) {
        this.push(withValidAuthority(frame));
        rest = rest.subarray(frame.bytes.length);
      }
      done(rest.length > http2FrameHeaderBytes + maxFrameBytes ? new Error('a frame is too large') : null);
    },
  });
  const pair = { readable: pipeline(socket, readable, () => stream.destroy()), writable: socket };
  // Node's types know only pairs of web streams.
  const stream: Duplex = Duplex.from(pair as never);
  return stream.on('error', () => {}).on('close', () => socket.destroy());
}

// The functions below read just enough of HPACK (RFC 7541) to find one field.

/** The index of `:authority` in the static table (RFC 7541, appendix A). */
const authorityIndex = 1;
/** `http://`, plain and in Huffman code. The code has 41 bits, of which the last is 0 (RFC 7541, appendix B). */
const scheme = Buffer.from('http://');
const coded = Buffer.from([0x9d, 0x29, 0xae, 0xe3, 0x0c]);
/** `#`, and its 12 bits in Huffman code. */
const hash = 0x23;
const codedHash = 0xffa;

/** Position of a string in a block, including its length prefix (RFC 7541 5.2). */
interface Span {
  readonly from: number;
  readonly to: number;
}

/** Locates an invalid `:authority` value in a header block. Undefined if there is none, or the block cannot be read. */
function invalidAuthority(block: Buffer, from: number): Span | undefined {
  const value = findAuthority(new BlockReader(block, from));
  return value !== undefined && isInvalid(block, value) ? value : undefined;
}

/** The value of the first literal field (RFC 7541 6.2) whose name is the index of `:authority`. */
function findAuthority(reader: BlockReader): StringSpan | undefined {
  for (let first = skipToLiteral(reader); first !== undefined; first = skipToLiteral(reader)) {
    const isAddedToTable = (first & 0x40) !== 0;
    const nameIndex = reader.integer(isAddedToTable ? 6 : 4);
    const hasLiteralName = nameIndex === 0;
    if (hasLiteralName) reader.string();
    const value = reader.string();
    if (value === undefined || nameIndex === authorityIndex) return value;
  }
  return undefined;
}

/**
 * Skips the representations without a string.
 * @returns the first byte of the next literal field; undefined at the end
 */
function skipToLiteral(reader: BlockReader): number | undefined {
  for (let first = reader.peek(); first !== undefined; first = reader.peek()) {
    if (isIndexedField(first)) reader.integer(7);
    else if (isTableSizeUpdate(first)) reader.integer(5);
    else return first;
  }
  return undefined;
}

/** RFC 7541 6.1 */
const isIndexedField = (first: number): boolean => (first & 0x80) !== 0;
/** RFC 7541 6.3 */
const isTableSizeUpdate = (first: number): boolean => (first & 0xe0) === 0x20;

function isInvalid(block: Buffer, { content, to, isCoded }: StringSpan): boolean {
  const text = block.subarray(content, to);
  if (!isCoded) return text[0] === hash || text.subarray(0, scheme.length).equals(scheme);
  if (text.length >= 2 && text.readUInt16BE(0) >> 4 === codedHash) return true;
  return text.subarray(0, coded.length).equals(coded) && (text[coded.length] ?? 0xff) < 0x80;
}

interface StringSpan extends Span {
  readonly content: number;
  readonly isCoded: boolean;
}

/** Reads the representations of RFC 7541 5 and 6 one after another. */
class BlockReader {
  readonly #block: Buffer;
  #at: number;

  constructor(block: Buffer, at: number) {
    this.#block = block;
    this.#at = at;
  }

  /** Undefined at the end. */
  peek(): number | undefined {
    return this.#block[this.#at];
  }

  integer(prefixBits: number): number {
    const mask = 2 ** prefixBits - 1;
    let value = (this.#block[this.#at++] ?? 0) & mask;
    if (value < mask) return value;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#block[this.#at++] ?? 0;
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    return value;
  }

  /** Undefined when the string is incomplete. */
  string(): StringSpan | undefined {
    const from = this.#at;
    const isCoded = ((this.#block[from] ?? 0) & 0x80) !== 0;
    const length = this.integer(7);
    const content = this.#at;
    this.#at += length;
    return this.#at <= this.#block.length ? { from, content, to: this.#at, isCoded } : undefined;
  }
}
