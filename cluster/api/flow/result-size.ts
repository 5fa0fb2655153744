import type { KeyRange, KeyValue, Operation, OperationResult } from '../../operations/kv.ts';
import type { CallContext } from '../context.ts';
import { maxPendingResultKeys, minTrackedResponseBytes } from './unread-responses.ts';

/** Minimum size of a key-value message besides key and value. */
const keyBytes = 20;

/** The number of keys assumed for a range of unknown length. No request is estimated to return more. */
const manyKeys = maxPendingResultKeys / 8;

const sumOf = <Item>(items: readonly Item[], size: (item: Item) => number): number =>
  items.reduce((sum, item) => sum + size(item), 0);

const keyValueBytes = ({ key, value }: KeyValue): number => key.length + value.length + keyBytes;

/** Approximate encoded size of keys and values. */
export const keyValuesBytes = (kvs: readonly KeyValue[]): number => sumOf(kvs, keyValueBytes);

function resultBytes(result: OperationResult): number {
  switch (result.kind) {
    case 'range':
      return keyValuesBytes(result.kvs);
    case 'put':
      return result.prevKv === undefined ? 0 : keyValueBytes(result.prevKv);
    case 'delete-range':
      return keyValuesBytes(result.prevKvs);
    case 'txn':
      return sumOf(result.results, resultBytes);
  }
}

/** Counts a result as unread. Call before the connection's next request can start, so that it sees the new total. */
export function trackUnread(result: OperationResult, context: CallContext): void {
  const bytes = resultBytes(result);
  if (bytes >= minTrackedResponseBytes) context.hold(bytes);
}

const keysIn = ({ end }: KeyRange): number => (end === undefined || end.length === 0 ? 1 : manyKeys);

/** Estimates how many keys an operation returns, without reading the store. */
export function estimateResultKeys(operation: Operation): number {
  switch (operation.kind) {
    case 'range':
      return operation.countOnly ? 0 : Math.min(keysIn(operation), operation.limit > 0 ? operation.limit : manyKeys);
    case 'put':
      return operation.prevKv ? 1 : 0;
    case 'delete-range':
      return operation.prevKv ? keysIn(operation) : 0;
    case 'txn': {
      const { success, failure } = operation;
      return Math.min(manyKeys, Math.max(sumOf(success, estimateResultKeys), sumOf(failure, estimateResultKeys)));
    }
  }
}
