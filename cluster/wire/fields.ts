import Long from 'long';
import { ClusterError } from '../errors.ts';
import { type MemberId, memberId } from '../numbers.ts';
import type { Access, Permission } from '../operations/action.ts';
import type { KeyRange } from '../operations/kv.ts';
import type { authpb } from './generated/messages.js';

/** A 64-bit field: decoded as a Long; encoding accepts either type. */
export type ProtoInt64 = number | Long;

/** Converts counts and revisions, which fit 2^53. A missing field is 0. */
export const int64ToNumber = (value: ProtoInt64 | null | undefined): number =>
  typeof value === 'number' ? value : value ? value.toNumber() : 0;

/** Converts ids, which use all 64 bits; signed like their field. A missing field is 0. */
export function int64ToBigInt(value: ProtoInt64 | null | undefined): bigint {
  if (!value) return 0n;
  if (typeof value === 'number') return BigInt(value);
  return value.isZero() ? 0n : value.toBigInt();
}

export const toMemberId = (value: ProtoInt64 | null | undefined): MemberId =>
  memberId(BigInt.asUintN(64, int64ToBigInt(value)));

/** Splits a bigint without the allocations of `Long.fromBigInt`. */
const bits = new DataView(new ArrayBuffer(8));

/** protobufjs encodes signed and unsigned fields with the same bits. */
export function bigIntToLong(id: bigint): Long {
  bits.setBigUint64(0, id);
  return Long.fromBits(bits.getInt32(4), bits.getInt32(0), true);
}

const noBytes = new Uint8Array();
export const bytesOrEmpty = (bytes: Uint8Array | null | undefined): Uint8Array => bytes ?? noBytes;

interface RangeFields {
  key?: Uint8Array | null | undefined;
  rangeEnd?: Uint8Array | null | undefined;
}

/** An empty `range_end` on the wire means no `end`. */
export function keyRangeOf(message: RangeFields): KeyRange {
  const key = bytesOrEmpty(message.key);
  return message.rangeEnd?.length ? { key, end: message.rangeEnd } : { key };
}

export const keyRangeFields = ({ key, end }: KeyRange): { key: Uint8Array; rangeEnd?: Uint8Array } =>
  end === undefined ? { key } : { key, rangeEnd: end };

const accesses: readonly Access[] = ['read', 'write', 'readwrite'];

/** @throws {@link ClusterError} `invalid-argument` for an unknown type */
export function permissionOf(message: authpb.Permission.$Properties): Permission {
  const access = accesses[message.permType ?? 0];
  if (access === undefined) {
    throw new ClusterError('invalid-argument', `unknown permission type ${message.permType}`, {
      permType: message.permType,
    });
  }
  return { access, ...keyRangeOf(message) };
}

export const permissionMessage = (permission: Permission): authpb.Permission.$Properties => ({
  permType: accesses.indexOf(permission.access),
  ...keyRangeFields(permission),
});
