// Imported, because reading the global `Buffer` calls a getter each time.
import { Buffer } from 'node:buffer';

/** A view of the bytes, not a copy. */
export const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/** 8 bytes, big-endian. */
export function encodeUint64(value: bigint | number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(value)));
  return bytes;
}

/** One character from U+0000 to U+00FF for each byte of a key. Such strings sort as etcd sorts keys. */
export const keyToLatin1 = (key: Uint8Array): string => asBuffer(key).toString('latin1');

export const keyFromLatin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Compares `a[aFrom..aTo]` with `b[bFrom..bTo]` like `Buffer.compare`, whose call costs more than most keys do. */
export function compareSlices(
  a: Uint8Array,
  aFrom: number,
  aTo: number,
  b: Uint8Array,
  bFrom: number,
  bTo: number,
): number {
  const length = Math.min(aTo - aFrom, bTo - bFrom);
  for (let at = 0; at < length; at++) {
    const order = (a[aFrom + at] as number) - (b[bFrom + at] as number);
    if (order !== 0) return order;
  }
  return aTo - aFrom - (bTo - bFrom);
}

/** Up to this length, a loop copies faster than `set`. */
const maxLoopBytes = 48;

/** Copies all bytes into `target`, starting at `at`. Returns the offset after them. */
export function copyBytes(bytes: Uint8Array, target: Uint8Array, at: number): number {
  const { length } = bytes;
  if (length <= maxLoopBytes) for (let n = 0; n < length; n++) target[at + n] = bytes[n] as number;
  else target.set(bytes, at);
  return at + length;
}

const two32 = 2 ** 32;

/** Writes 8 bytes, big-endian, without the cost of a bigint. */
export function writeUint64(bytes: Buffer, value: number, at: number): void {
  bytes.writeUInt32BE(Math.floor(value / two32), at);
  bytes.writeUInt32BE(value >>> 0, at + 4);
}

export const readUint64 = (bytes: Buffer, at: number): number =>
  bytes.readUInt32BE(at) * two32 + bytes.readUInt32BE(at + 4);

const zero = Buffer.of(0);

/** The smallest key that is greater than `key`. */
export const nextKeyAfter = (key: Uint8Array): Uint8Array => Buffer.concat([key, zero]);
