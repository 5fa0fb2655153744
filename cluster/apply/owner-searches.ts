import type { Operation, Range, Txn } from '../operations/kv.ts';

const singleKey = new Uint8Array(0);

/** Whether the range is the query with which a lock finds its owner. That query reads the keys of all waiters. */
const isOwnerSearch = ({ limit, target }: Range): boolean => limit === 1 && target === 'create';

/**
 * Returns a cheaper transaction that makes the same changes, and fails in the same cases. It is for members at which no
 * caller awaits the result. Permissions must be checked on the original.
 *
 * Only the searches for a lock's owner are removed. Other ranges can be large enough to block the leader, and followers
 * wait for a blocked leader only if the same entry has blocked them too.
 */
export const withoutOwnerSearches = (txn: Txn): Txn => ({
  ...txn,
  success: txn.success.map(narrow),
  failure: txn.failure.map(narrow),
});

/**
 * Reduces an owner search to one key. It is not dropped, because a compacted or future revision fails the transaction.
 */
const narrow = (operation: Operation): Operation =>
  operation.kind === 'range' && isOwnerSearch(operation) ? { ...operation, end: singleKey } : operation;
