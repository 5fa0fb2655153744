// Converts between protobuf's JSON format (https://protobuf.dev/programming-guides/json/) and encoded messages, for the
// JSON gateway. Imported on its first request.

import Long from 'long';
import protobuf from 'protobufjs/light.js';
import { descriptors } from './generated/descriptors.js';

const { Enum, Root, Type } = protobuf;
/** Built by the first request, because members preload this file even if they never get one. */
let root: protobuf.Namespace | undefined;

/**
 * Returns the message types of a method by its gRPC path, such as `/etcdserverpb.KV/Range`.
 * @throws Error if the method is unknown
 */
export function methodMessageTypes(path: string) {
  const [, serviceName = '', name = ''] = path.split('/');
  root ??= Root.fromJSON(descriptors).resolveAll();
  const service = root.lookupService(serviceName);
  const { requestType = '', responseType = '' } = service.methods[name] ?? {};
  return { request: service.lookupType(requestType), response: service.lookupType(responseType) };
}

/** A JSON number that a double cannot represent: `{"wide": "9223372036854775807"}`. */
export interface JsonBigInteger {
  readonly wide: string;
}

/** Nesting limit; deeper than any real request. */
const maxDepth = 100;

/** Reports a problem with the value at `path`. */
type Report = (path: readonly string[], what: string) => void;

/** Returns the encoded message, or all problems with the JSON. Like etcd, ignores unknown fields. */
export function jsonToProto(type: protobuf.Type, json: unknown): Buffer | { readonly findings: readonly string[] } {
  const findings: string[] = [];
  const maxFindings = 20;
  const message = messageFrom(type, json, [], (path, what) => {
    if (findings.length < maxFindings) findings.push(path.length === 0 ? what : `${path.join('.')}: ${what}`);
  });
  return findings.length === 0 ? (type.encode(message).finish() as Buffer) : { findings };
}

type JsonObject = Readonly<Record<string, unknown>>;

function messageFrom(type: protobuf.Type, json: unknown, path: readonly string[], report: Report): JsonObject {
  if (!isObject(json)) report(path, `expected an object, got ${kindOf(json)}`);
  else if (path.length > maxDepth) report([], `nested more than ${maxDepth} levels deep`);
  else return fieldsFrom(type, json, path, report);
  return {};
}

function fieldsFrom(type: protobuf.Type, json: JsonObject, path: readonly string[], report: Report): JsonObject {
  const message: Record<string, unknown> = {};
  /** The names that were already used, by field or oneof. */
  const taken = new Map<string, string>();
  for (const [name, value] of Object.entries(json)) {
    const field = type.fieldsArray.find((each) => each.name === name || each.jsonName === name);
    if (field === undefined || value === null) continue;
    const fieldPath = [...path, name];
    const slot = field.partOf?.name ?? field.name;
    const other = taken.get(slot);
    taken.set(slot, name);
    if (other !== undefined) report(fieldPath, `only one of ${other} and ${name} may be set`);
    else if (field.repeated) message[field.name] = listFrom(field, value, fieldPath, report);
    else message[field.name] = valueFrom(field, value, fieldPath, report);
  }
  return message;
}

function listFrom(field: protobuf.Field, json: unknown, path: readonly string[], report: Report): unknown[] {
  if (Array.isArray(json)) return json.map((each, at) => valueFrom(field, each, [...path, String(at)], report));
  report(path, `expected a list, got ${kindOf(json)}`);
  return [];
}

function valueFrom(field: protobuf.Field, json: unknown, path: readonly string[], report: Report): unknown {
  const { resolvedType, type } = field;
  if (resolvedType instanceof Type) return messageFrom(resolvedType, json, path, report);
  const wrong = (what: string): void => report(path, what);
  return resolvedType instanceof Enum ? enumFrom(resolvedType, json, wrong) : scalarFrom(type, json, wrong);
}

/** Accepts a name or a number. Unknown numbers are refused later by the handlers, with etcd's texts. */
function enumFrom({ values }: protobuf.Enum, json: unknown, wrong: (what: string) => void): unknown {
  const number = typeof json === 'string' && Object.hasOwn(values, json) ? values[json] : json;
  if (typeof number !== 'number' || (number | 0) !== number) wrong(`expected one of ${Object.keys(values).join(', ')}`);
  return number;
}

function scalarFrom(type: string, json: unknown, wrong: (what: string) => void): unknown {
  switch (type) {
    case 'bool':
      return typeof json === 'boolean' ? json : wrong(`expected true or false, got ${kindOf(json)}`);
    case 'string':
      return typeof json === 'string' ? json : wrong(`expected a string, got ${kindOf(json)}`);
    case 'bytes':
      if (typeof json !== 'string') return wrong(`expected a base64 string, got ${kindOf(json)}`);
      return isBase64(json) ? Buffer.from(json, 'base64') : wrong('illegal base64 data');
    default:
      return integerFrom(type as keyof typeof bounds, json, wrong);
  }
}

const bounds: Readonly<Record<'int32' | 'uint32' | 'int64' | 'uint64', readonly [min: bigint, max: bigint]>> = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
};

function integerFrom(type: keyof typeof bounds, json: unknown, wrong: (what: string) => void): unknown {
  const text = isWide(json) ? json.wide : String(json);
  const [min, max] = bounds[type];
  const whole = /^-?\d{1,20}$/.test(text) && (typeof json !== 'object' || isWide(json)) ? BigInt(text) : undefined;
  if (whole === undefined || whole < min || whole > max) return wrong(`expected a whole number from ${min} to ${max}`);
  return Long.fromString(text, type === 'uint64');
}

/** Accepts both alphabets of RFC 4648, with or without padding. */
const isBase64 = (text: string): boolean =>
  /^(?:[A-Za-z0-9+/]*|[A-Za-z0-9_-]*)={0,2}$/.test(text) && text.replace(/=+$/, '').length % 4 !== 1;

const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !isWide(value);
const isWide = (value: unknown): value is JsonBigInteger =>
  typeof value === 'object' && value !== null && Object.keys(value).join() === 'wide';

/** Describes the type only, because the value may be a password. */
function kindOf(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'a list';
  if (isWide(value)) return 'a number';
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}

/**
 * Returns a value for JSON.stringify, in the format of etcd's gateway. Fields have the names and order of the .proto
 * files, and are omitted if they have the default value. 64-bit numbers are strings, bytes are base64, and enums are
 * names.
 */
export const protoToJson = (type: protobuf.Type, bytes: Uint8Array): JsonObject =>
  jsonOf(type, type.decode(bytes) as unknown as JsonObject);

function jsonOf(type: protobuf.Type, message: JsonObject): JsonObject {
  const json: Record<string, unknown> = {};
  for (const field of type.fieldsArray) {
    const { name } = field;
    const value = message[name];
    // Decoded messages have received fields as own properties, and defaults on the prototype.
    if (!Object.hasOwn(message, name) || (field.partOf === null && isDefault(value))) continue;
    json[name] = Array.isArray(value) ? value.map((each) => jsonOfValue(field, each)) : jsonOfValue(field, value);
  }
  return json;
}

function jsonOfValue({ resolvedType }: protobuf.Field, value: unknown): unknown {
  if (resolvedType instanceof Type) return jsonOf(resolvedType, value as JsonObject);
  if (resolvedType instanceof Enum) return resolvedType.valuesById[value as number] ?? value;
  if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length).toString('base64');
  return Long.isLong(value) ? value.toString() : value;
}

const isDefault = (value: unknown): boolean =>
  !value || (Long.isLong(value) ? value.isZero() : (value as { readonly length?: number }).length === 0);
