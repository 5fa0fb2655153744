import { Reader, util, Writer } from 'protobufjs/minimal.js';
import { asBuffer } from '../bytes.ts';
import { frameHeaderBytes } from './grpc-frames.ts';

/**
 * Raises protobufjs's limit of 100 nested messages: as in etcd, a txn nested a hundred levels deep works, and one
 * nested a thousand levels is refused for its number of operations. The limit stays below what the stack allows.
 */
Reader.recursionLimit = 2_500;
util.recursionLimit = Reader.recursionLimit;

/** The interface of generated classes. They encode any object of the right shape, and decode to their own class. */
interface Codec<Shape, Message> {
  encode(shape: Shape, writer?: Writer): Writer;
  decode(bytes: Uint8Array): Message;
}

/** A gRPC method as data, for servers and clients; grpc-js accepts this form directly. */
export interface Method<RequestShape, Request, ResponseShape, Response> {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  readonly requestSerialize: (shape: RequestShape) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => Request;
  readonly responseSerialize: (shape: ResponseShape) => Buffer;
  /** Encodes a response with the five bytes that gRPC puts before every message. */
  readonly responseFrame: (shape: ResponseShape) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

/** The type that a handler of the method receives. */
export type RequestOf<M> = M extends { readonly requestDeserialize: (bytes: Buffer) => infer Request }
  ? Request
  : never;
/** The type that a handler of the method returns. */
export type ResponseOf<M> = M extends { readonly responseSerialize: (shape: infer Response) => Buffer }
  ? Response
  : never;

// In Node, protobufjs returns Buffers, although its types only declare Uint8Array.
const serializer =
  <Shape>(codec: Codec<Shape, unknown>) =>
  (shape: Shape): Buffer =>
    codec.encode(shape).finish() as Buffer;

// Encodes the message directly behind its header, so that nothing is copied.
const framer =
  <Shape>(codec: Codec<Shape, unknown>) =>
  (shape: Shape): Buffer => {
    const frame = codec.encode(shape, Writer.create().bool(false).fixed32(0)).finish(true) as Buffer;
    frame.writeUInt32BE(frame.length - frameHeaderBytes, 1);
    return frame;
  };

/** Whole fields of a message, in one piece or in several. */
export type EncodedFields = Uint8Array | readonly Uint8Array[];

export const totalBytes = (pieces: readonly Uint8Array[]): number =>
  pieces.reduce((sum, { length }) => sum + length, 0);

/** Makes an encoded message the value of a field, without copying it. */
export function embedMessage(fieldNumber: number, pieces: readonly Uint8Array[]): Uint8Array[] {
  const lengthDelimited = 2;
  const tag = (fieldNumber << 3) | lengthDelimited;
  return [Writer.create().uint32(tag).uint32(totalBytes(pieces)).finish(), ...pieces];
}

/** A response that was encoded in parts. It can be read once, and frees each part as it is taken. */
export class EncodedChunks {
  /** Includes the frame header. */
  readonly length: number;
  /** The parts in reverse order. The pieces of each part are reversed too. */
  readonly #parts: Buffer[][];

  /** @param parts - the fields of one message, in order */
  constructor(parts: readonly EncodedFields[]) {
    this.length = frameHeaderBytes + totalBytes(parts.flat());
    this.#parts = parts.map((part) => [part].flat().map(asBuffer).reverse()).reverse();
  }

  /** Each buffer contains whole fields. */
  *takeFields(): Generator<Buffer> {
    for (let part = this.#parts.pop(); part !== undefined; part = this.#parts.pop()) {
      if (part.length === 1) yield* part;
      else yield Buffer.concat(part.splice(0).reverse());
    }
  }

  *takeFrame(): Generator<Buffer> {
    const header = Buffer.alloc(frameHeaderBytes);
    header.writeUInt32BE(this.length - frameHeaderBytes, 1);
    yield header;
    for (let part = this.#parts.pop(); part !== undefined; part = this.#parts.pop()) {
      for (let piece = part.pop(); piece !== undefined; piece = part.pop()) yield piece;
    }
  }

  whole(): Buffer {
    return Buffer.concat([...this.takeFrame()], this.length);
  }
}

const deserializer =
  <Message>(codec: { decode(bytes: Uint8Array): Message }) =>
  (bytes: Buffer): Message =>
    codec.decode(bytes);

const method =
  (requestStream: boolean, responseStream: boolean) =>
  <RequestShape, Request, ResponseShape, Response>(
    path: string,
    request: Codec<RequestShape, Request>,
    response: Codec<ResponseShape, Response>,
  ): Method<RequestShape, Request, ResponseShape, Response> => ({
    path,
    requestStream,
    responseStream,
    requestSerialize: serializer(request),
    requestDeserialize: deserializer(request),
    responseSerialize: serializer(response),
    responseFrame: framer(response),
    responseDeserialize: deserializer(response),
  });

export const unaryMethod = method(false, false);
export const serverStreamMethod = method(false, true);
export const bidirectionalMethod = method(true, true);
