import type { Finding } from '../util/errors/finding.ts';
import { quoteValue } from '../util/format.ts';
import type { accessTypes } from './values.ts';

/** A permission for the keys with a prefix, for one key, or for the keys from `key` up to, but not including, `end`. */
export type PlanPermission =
  | { readonly access: (typeof accessTypes)[number]; readonly prefix: string }
  | { readonly access: (typeof accessTypes)[number]; readonly key: string; readonly end?: string };

/** A range of keys as in etcd's API: without `end` for one key, with the end [0] for all keys from `key` on. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

const lowest = Uint8Array.of(0);

/**
 * Returns the first key after all keys with a prefix. It increments the last byte that is not 0xff, and cuts off the
 * rest. If all bytes are 0xff, there is no such key, and the result is [0], which means the end of all keys.
 *
 * Examples: `/app/` gives `/app0`, `a\xff` gives `b`, and `\xff\xff` gives `\0`.
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last === -1) return lowest;
  const end = Uint8Array.from(prefix.subarray(0, last + 1));
  end[last] = (end[last] ?? 0) + 1;
  return end;
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** The keys that a permission of the plan covers. */
export function keyRange(permission: PlanPermission): KeyRange {
  if ('prefix' in permission) {
    const prefix = bytes(permission.prefix);
    return prefix.length === 0 ? { key: lowest, end: lowest } : { key: prefix, end: prefixEnd(prefix) };
  }
  const key = bytes(permission.key);
  return permission.end === undefined ? { key } : { key, end: bytes(permission.end) };
}

/** Refuses empty keys and ranges, which would grant nothing. */
export function validateKeyRange(permission: PlanPermission): Finding | undefined {
  if ('prefix' in permission) return undefined;
  if (permission.key === '') return { what: 'a key may not be empty', hint: 'for all keys write prefix: ""' };
  const { key, end } = keyRange(permission);
  if (end === undefined || Buffer.compare(end, lowest) === 0) return undefined;
  if (Buffer.compare(key, end) < 0) return undefined;
  const hint = 'end is the first key after the range, so it must be greater than key';
  return { what: `there is no key from ${quoteValue(permission.key)} up to ${quoteValue(permission.end)}`, hint };
}
