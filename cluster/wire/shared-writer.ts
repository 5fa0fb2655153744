import { Writer } from 'protobufjs/minimal.js';

/** After a larger message, the writer's buffer is released. */
const maxKeptBytes = 2 * 1024 ** 2;

let idle: Writer | undefined;

/**
 * Encodes a message with one allocation, that of the result. A new writer would start with 128 bytes, and copy its
 * content each time it grows.
 */
export function encodeWithSharedWriter<Fields>(
  type: { encode(fields: Fields, writer: Writer): Writer },
  fields: Fields,
): Uint8Array {
  const writer = idle ?? Writer.create();
  // If encoding throws, the writer is in the middle of a message and must not be used again.
  idle = undefined;
  const bytes = type.encode(fields, writer).finish();
  if (bytes.length <= maxKeptBytes) idle = writer.reset();
  return bytes;
}
