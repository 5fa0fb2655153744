// Converts a large encoded message to JSON incrementally, so that the whole text never exists in memory.

import protobuf from 'protobufjs/light.js';
import { protoToJson } from './json.ts';

/** A piece of JSON text, and the number of encoded bytes that it stands for. */
export type JsonPiece = readonly [text: string, encodedBytes: number];

/** Consecutive values of one field, with their tags. */
interface Run {
  readonly id: number;
  readonly bytes: Uint8Array;
}

/**
 * Yields the JSON of `protoToJson`, converting at most `maxBytes` at a time unless a single scalar is larger.
 * @param parts - whole fields of one message, with the values of each repeated field adjacent, as encoders write them
 */
export function* jsonPieces(type: protobuf.Type, parts: Iterable<Uint8Array>, maxBytes: number): Generator<JsonPiece> {
  let previous: protobuf.Field | undefined;
  yield ['{', 0];
  for (const { id, bytes } of splitRuns(parts, maxBytes)) {
    const field = type.fieldsById[id];
    const values = field && convertRun(type, field, bytes, maxBytes);
    if (field === undefined || values === undefined) continue;
    yield [separator(previous, field), 0];
    yield* values;
    previous = field;
  }
  yield [previous?.repeated ? ']}' : '}', 0];
}

function separator(previous: protobuf.Field | undefined, next: protobuf.Field): string {
  if (previous === next) return ',';
  const opening = `"${next.name}":${next.repeated ? '[' : ''}`;
  return previous === undefined ? opening : `${previous.repeated ? ']' : ''},${opening}`;
}

/** Returns undefined for a default value, which JSON omits. */
function convertRun(
  type: protobuf.Type,
  field: protobuf.Field,
  bytes: Uint8Array,
  maxBytes: number,
): Iterable<JsonPiece> | undefined {
  if (bytes.length > maxBytes && field.resolvedType instanceof protobuf.Type) {
    const reader = protobuf.Reader.create(bytes);
    reader.uint32();
    return jsonPieces(field.resolvedType, [reader.bytes()], maxBytes);
  }
  const value = protoToJson(type, bytes)[field.name];
  if (value === undefined) return undefined;
  const text = JSON.stringify(value);
  return [[field.repeated ? text.slice(1, -1) : text, bytes.length]];
}

/** A run that exceeds `maxBytes` has exactly one value. */
function* splitRuns(parts: Iterable<Uint8Array>, maxBytes: number): Generator<Run> {
  for (const part of parts) {
    const reader = protobuf.Reader.create(part);
    let id = 0;
    let start = 0;
    while (reader.pos < part.length) {
      const end = reader.pos;
      const tag = reader.uint32();
      reader.skipType(tag & 7);
      if (end > start && (tag >>> 3 !== id || reader.pos - start > maxBytes)) {
        yield { id, bytes: part.subarray(start, end) };
        start = end;
      }
      id = tag >>> 3;
    }
    if (start < part.length) yield { id, bytes: part.subarray(start) };
  }
}
