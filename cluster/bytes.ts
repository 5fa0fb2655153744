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

/** Compares a key in Latin-1 form with a key in bytes, like `Buffer.compare`, without converting either. */
export function compareLatin1(text: string, key: Uint8Array): number {
  const length = Math.min(text.length, key.length);
  for (let at = 0; at < length; at++) {
    const order = text.charCodeAt(at) - (key[at] as number);
    if (order !== 0) return order;
  }
  return text.length - key.length;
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
