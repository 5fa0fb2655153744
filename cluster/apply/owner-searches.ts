import type { Operation, Range, Txn } from '../operations/kv.js';

const singleKey = new Uint8Array(0);

/** How a lock finds its owner. It reads the keys of all waiters. */
const isOwnerSearch = ({ limit, target }: Range): boolean => limit === 1 && target === 'create';

/**
 * A transaction that makes the same changes and fails in the same cases, for members at which no caller awaits the
 * result. Permissions must be checked on the original.
 *
 * Other ranges stay. They can be large, and members wait for a blocked leader only if the entry has blocked them too.
 */
export const withoutOwnerSearches = (txn: Txn): Txn => ({
  ...txn,
  success: txn.success.map(narrow),
  failure: txn.failure.map(narrow),
});

/** The range is not dropped, because a compacted or future revision fails the whole transaction. */
const narrow = (operation: Operation): Operation =>
  operation.kind === 'range' && isOwnerSearch(operation) ? { ...operation, end: singleKey } : operation;
