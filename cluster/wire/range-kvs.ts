// Encodes the keys of a large range. protobufjs grows its buffer and moves each message once it knows its length. Here
// the sizes are computed first.

import { noLease } from '../numbers.ts';
import type { KeyValue } from '../operations/kv.ts';
import { writeVarint } from '../varints.ts';
import { bigIntToLong } from './fields.ts';
import { mvccpb } from './generated/messages.js';

/** Field number and wire type, as in kv.proto and kv-service.proto. */
const tags = { kvs: 0x12, key: 0x0a, createRevision: 0x10, modRevision: 0x18, version: 0x20, value: 0x2a };

/** The same bytes as a RangeResponse that has only `kvs`. Keys must not be empty. */
export function encodeRangeKvs(kvs: readonly KeyValue[]): Buffer {
  const leases = kvs.map(encodeLease);
  const sizes = kvs.map((kv, n) => sizeWithoutLease(kv) + (leases[n]?.length ?? 0));
  const out = Buffer.allocUnsafe(sizes.reduce((sum, size) => sum + sizeOfBytes(size), 0));
  let at = 0;
  kvs.forEach((kv, n) => {
    at = writeNumber(out, at, tags.kvs, sizes[n] ?? 0);
    at = writeBytes(out, at, tags.key, kv.key);
    at = writeNumber(out, at, tags.createRevision, kv.createRevision);
    at = writeNumber(out, at, tags.modRevision, kv.modRevision);
    at = writeNumber(out, at, tags.version, kv.version);
    at = writeBytes(out, at, tags.value, kv.value);
    const lease = leases[n];
    if (lease !== undefined) at = copy(out, at, lease);
  });
  return out;
}

/** The last field, and the only one that needs all 64 bits. */
const encodeLease = ({ lease }: KeyValue): Uint8Array | undefined =>
  lease === noLease ? undefined : mvccpb.KeyValue.encode({ lease: bigIntToLong(lease) }).finish(true);

const sizeWithoutLease = (kv: KeyValue): number =>
  sizeOfBytes(kv.key.length) +
  sizeOfNumber(kv.createRevision) +
  sizeOfNumber(kv.modRevision) +
  sizeOfNumber(kv.version) +
  sizeOfBytes(kv.value.length);

const sizeOfBytes = (length: number): number => sizeOfNumber(length) + length;

/** Includes the tag. A field that is zero or empty is left out. */
function sizeOfNumber(value: number): number {
  if (value === 0) return 0;
  let size = 2;
  for (let limit = 128; value >= limit; limit *= 128) size += 1;
  return size;
}

function writeNumber(out: Buffer, at: number, tag: number, value: number): number {
  if (value === 0) return at;
  out[at] = tag;
  return writeVarint(out, value, at + 1);
}

const writeBytes = (out: Buffer, at: number, tag: number, bytes: Uint8Array): number =>
  copy(out, writeNumber(out, at, tag, bytes.length), bytes);

function copy(out: Buffer, at: number, bytes: Uint8Array): number {
  out.set(bytes, at);
  return at + bytes.length;
}
