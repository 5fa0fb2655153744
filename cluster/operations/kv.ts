// Requests and results of the key-value store as plain values: api/ decodes them, apply/ checks permissions, store/
// executes them. They follow etcd's v3 KV service and its conventions for ranges. A range without `end` is a single
// key, and `end` = [0] selects all keys >= `key`. Any other range has the keys with key <= k < end.

import {
  type ClusterId,
  type LeaseId,
  type MemberId,
  noLease,
  type Revision,
  revision,
  type Term,
} from '../numbers.ts';

export interface KeyRange {
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  readonly version: number;
  readonly lease: LeaseId;
}

/** One change of one key, as stored in the history and sent to watchers. */
export interface Change {
  /** The key was deleted; all other fields except `key` are empty or 0. */
  readonly tombstone: boolean;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly create: Revision;
  readonly version: number;
  readonly lease: LeaseId;
}

export type SortTarget = 'key' | 'version' | 'create' | 'mod' | 'value';
export type SortOrder = 'none' | 'ascend' | 'descend';

export interface Range extends KeyRange {
  readonly kind: 'range';
  /** 0 means no limit. */
  readonly limit: number;
  /** <= 0 means the latest revision. */
  readonly revision: Revision;
  readonly order: SortOrder;
  readonly target: SortTarget;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** Inclusive bounds on mod and create revision; 0 means no bound. */
  readonly minModRevision: Revision;
  readonly maxModRevision: Revision;
  readonly minCreateRevision: Revision;
  readonly maxCreateRevision: Revision;
}

export interface Put {
  readonly kind: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: LeaseId;
  readonly prevKv: boolean;
  /** Keep the key's current value or lease. */
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

export interface DeleteRange extends KeyRange {
  readonly kind: 'delete-range';
  readonly prevKv: boolean;
}

export interface Compare extends KeyRange {
  readonly result: 'equal' | 'greater' | 'less' | 'not-equal';
  readonly against:
    | { readonly target: 'version' | 'create' | 'mod'; readonly number: number }
    | { readonly target: 'lease'; readonly lease: LeaseId }
    | { readonly target: 'value'; readonly value: Uint8Array };
}

export interface Txn {
  readonly kind: 'txn';
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export type Operation = Range | Put | DeleteRange | Txn;

export interface RangeResult {
  readonly kind: 'range';
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
  readonly count: number;
}
export interface PutResult {
  readonly kind: 'put';
  readonly prevKv?: KeyValue;
}
export interface DeleteRangeResult {
  readonly kind: 'delete-range';
  readonly deleted: number;
  readonly prevKvs: readonly KeyValue[];
}
export interface TxnResult {
  readonly kind: 'txn';
  readonly succeeded: boolean;
  readonly results: readonly OperationResult[];
}
export type OperationResult = RangeResult | PutResult | DeleteRangeResult | TxnResult;

/** The header of every response: the member that answered, and the store's revision. */
export interface ResponseHeader {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly revision: Revision;
  readonly term: Term;
}

/** A change of a key, as reported by a watch. A deletion has only the key and its revision. */
export interface WatchEvent {
  readonly kind: 'put' | 'delete';
  readonly kv: KeyValue;
}

export interface WatchRange extends KeyRange {
  /** The first revision whose changes are wanted; by default, the revision after the current one. */
  readonly from?: Revision;
}

// Creates operations with etcd's defaults for omitted options.

/** Strings are encoded as UTF-8. */
export type Bytes = string | Uint8Array;

export const toBytes = (value: Bytes): Uint8Array => (typeof value === 'string' ? Buffer.from(value) : value);

const latest = revision(0);

export const rangeOperation = (what: KeyRange & Partial<Range>): Range => ({
  limit: 0,
  revision: latest,
  order: 'none',
  target: 'key',
  serializable: false,
  keysOnly: false,
  countOnly: false,
  minModRevision: latest,
  maxModRevision: latest,
  minCreateRevision: latest,
  maxCreateRevision: latest,
  ...what,
  kind: 'range',
});

export const putOperation = (key: Bytes, value: Bytes): Put => ({
  kind: 'put',
  key: toBytes(key),
  value: toBytes(value),
  lease: noLease,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
});

export const deleteOperation = (what: Bytes | KeyRange): DeleteRange => ({
  kind: 'delete-range',
  prevKv: false,
  ...(typeof what === 'string' || what instanceof Uint8Array ? { key: toBytes(what) } : what),
});

export const everything: KeyRange = { key: Uint8Array.of(0), end: Uint8Array.of(0) };

/**
 * The range of all keys that start with `prefix`. It ends at the next prefix: the last byte below 0xff is increased by
 * one.
 * @example keysWithPrefix('/app/') // key "/app/", end "/app0"
 */
export function keysWithPrefix(prefix: Bytes): KeyRange {
  const key = toBytes(prefix);
  if (key.length === 0) return everything;
  const last = key.findLastIndex((byte) => byte < 0xff);
  if (last === -1) return { key, end: Uint8Array.of(0) };
  const end = Uint8Array.from(key.subarray(0, last + 1));
  end[last] = (end[last] ?? 0) + 1;
  return { key, end };
}

/** The cheapest possible range request. */
export const minimalRead = rangeOperation({ key: Uint8Array.of(0), limit: 1, serializable: true, keysOnly: true });
