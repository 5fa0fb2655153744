import { ClusterError } from '../../errors.ts';
import type { KeyRange, Operation, Put, Txn } from '../../operations/kv.ts';
import { checkOverlaps } from '../../store/index.ts';

// Validations that etcd makes before it identifies the caller. All throw ClusterError.

export function checkKey({ key }: KeyRange): void {
  if (key.length === 0) throw new ClusterError('empty-key', 'the request has no key');
}

export function checkPut(put: Put): void {
  checkKey(put);
  if (put.ignoreValue && put.value.length > 0) {
    throw new ClusterError('value-provided', 'ignore_value is set, but the request has a value');
  }
  if (put.ignoreLease && put.lease !== 0n) {
    throw new ClusterError('lease-provided', 'ignore_lease is set, but the request has a lease');
  }
}

/** Validates a txn without reading keys, in etcd's order. */
export function checkTxn(txn: Txn, maxOps: number): void {
  checkParts(txn, maxOps);
  checkOverlaps(txn);
}

/** @param budget - number of operations allowed; nested txns get what their parents leave */
function checkParts({ compare, success, failure }: Txn, budget: number): void {
  const count = Math.max(compare.length, success.length, failure.length);
  if (count > budget) {
    const message = `the transaction has ${count} operations; ${budget} are allowed here`;
    throw new ClusterError('too-many-ops', message, { count, budget, hint: 'split it, or raise --max-txn-ops' });
  }
  for (const range of compare) checkKey(range);
  for (const operation of success) checkOperation(operation, budget - count);
  for (const operation of failure) checkOperation(operation, budget - count);
}

function checkOperation(operation: Operation, budget: number): void {
  if (operation.kind === 'txn') checkParts(operation, budget);
  else if (operation.kind === 'put') checkPut(operation);
  else checkKey(operation);
}
