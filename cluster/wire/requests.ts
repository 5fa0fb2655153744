// Converts between the store's operations and etcd's request messages: `putFromProto` reads a message, `putToProto`
// creates a message. Keys and values are views into the decoded buffer, not copies.

import { ClusterError } from '../errors.ts';
import { leaseId, type Revision, revision } from '../numbers.ts';
import type { Compare, DeleteRange, Operation, Put, Range, SortOrder, SortTarget, Txn } from '../operations/kv.ts';
import { bigIntToLong, bytesOrEmpty, int64ToBigInt, int64ToNumber, keyRangeFields, keyRangeOf } from './fields.ts';
import type { etcdserverpb } from './generated/messages.js';

const orders: readonly SortOrder[] = ['none', 'ascend', 'descend'];
const targets: readonly SortTarget[] = ['key', 'version', 'create', 'mod', 'value'];

const revisionOf = (value: Parameters<typeof int64ToNumber>[0]): Revision => revision(int64ToNumber(value));

function named<Name>(names: readonly Name[], number: number | null | undefined, field: string): Name {
  const name = names[number ?? 0];
  if (name === undefined)
    throw new ClusterError('invalid-sort-option', `unknown value ${number} for ${field}`, { field, number });
  return name;
}

/** @throws {@link ClusterError} `invalid-sort-option` */
export const rangeFromProto = (message: etcdserverpb.RangeRequest.$Properties): Range => ({
  kind: 'range',
  limit: int64ToNumber(message.limit),
  revision: revisionOf(message.revision),
  order: named(orders, message.sortOrder, 'sort_order'),
  target: named(targets, message.sortTarget, 'sort_target'),
  serializable: message.serializable ?? false,
  keysOnly: message.keysOnly ?? false,
  countOnly: message.countOnly ?? false,
  minModRevision: revisionOf(message.minModRevision),
  maxModRevision: revisionOf(message.maxModRevision),
  minCreateRevision: revisionOf(message.minCreateRevision),
  maxCreateRevision: revisionOf(message.maxCreateRevision),
  // Last, because V8 adds each property after a spread with a slow call.
  ...keyRangeOf(message),
});

export const rangeToProto = (range: Range): etcdserverpb.RangeRequest.$Properties => ({
  limit: range.limit,
  revision: range.revision,
  sortOrder: orders.indexOf(range.order),
  sortTarget: targets.indexOf(range.target),
  serializable: range.serializable,
  keysOnly: range.keysOnly,
  countOnly: range.countOnly,
  minModRevision: range.minModRevision,
  maxModRevision: range.maxModRevision,
  minCreateRevision: range.minCreateRevision,
  maxCreateRevision: range.maxCreateRevision,
  ...keyRangeFields(range),
});

export const putFromProto = (message: etcdserverpb.PutRequest.$Properties): Put => ({
  kind: 'put',
  key: bytesOrEmpty(message.key),
  value: bytesOrEmpty(message.value),
  lease: leaseId(int64ToBigInt(message.lease)),
  prevKv: message.prevKv ?? false,
  ignoreValue: message.ignoreValue ?? false,
  ignoreLease: message.ignoreLease ?? false,
});

export const putToProto = (put: Put): etcdserverpb.PutRequest.$Properties => ({
  key: put.key,
  value: put.value,
  lease: bigIntToLong(put.lease),
  prevKv: put.prevKv,
  ignoreValue: put.ignoreValue,
  ignoreLease: put.ignoreLease,
});

export const deleteRangeFromProto = (message: etcdserverpb.DeleteRangeRequest.$Properties): DeleteRange => ({
  kind: 'delete-range',
  ...keyRangeOf(message),
  prevKv: message.prevKv ?? false,
});

export const deleteRangeToProto = (operation: DeleteRange): etcdserverpb.DeleteRangeRequest.$Properties => ({
  prevKv: operation.prevKv,
  ...keyRangeFields(operation),
});

/**
 * @throws {@link ClusterError} `key-not-found` for an empty operation (as etcd does), and errors of `rangeFromProto`
 */
function operationOf(message: etcdserverpb.RequestOp.$Properties): Operation {
  if (message.requestRange) return rangeFromProto(message.requestRange);
  if (message.requestPut) return putFromProto(message.requestPut);
  if (message.requestDeleteRange) return deleteRangeFromProto(message.requestDeleteRange);
  if (message.requestTxn) return txnFromProto(message.requestTxn);
  throw new ClusterError('key-not-found', 'the transaction contains an empty operation');
}

function operationMessage(operation: Operation): etcdserverpb.RequestOp.$Properties {
  switch (operation.kind) {
    case 'range':
      return { requestRange: rangeToProto(operation) };
    case 'put':
      return { requestPut: putToProto(operation) };
    case 'delete-range':
      return { requestDeleteRange: deleteRangeToProto(operation) };
    case 'txn':
      return { requestTxn: txnToProto(operation) };
  }
}

/** @throws errors of `operationOf` and `compareOf` */
export const txnFromProto = (message: etcdserverpb.TxnRequest.$Properties): Txn => ({
  kind: 'txn',
  compare: (message.compare ?? []).map(compareOf),
  success: (message.success ?? []).map(operationOf),
  failure: (message.failure ?? []).map(operationOf),
});

export const txnToProto = (txn: Txn): etcdserverpb.TxnRequest.$Properties => ({
  compare: txn.compare.map(compareMessage),
  success: txn.success.map(operationMessage),
  failure: txn.failure.map(operationMessage),
});

type Message = etcdserverpb.Compare.$Properties;
type Against = Compare['against'];

const results: readonly Compare['result'][] = ['equal', 'greater', 'less', 'not-equal'];
const compareTargets: readonly Against['target'][] = ['version', 'create', 'mod', 'value', 'lease'];

/** Uses the field that belongs to the target. If another field of the union is set instead, the value is 0 or empty. */
function againstOf(message: Message): Against {
  const target = compareTargets[message.target ?? 0];
  switch (target) {
    case 'version':
      return { target, number: int64ToNumber(message.version) };
    case 'create':
      return { target, number: int64ToNumber(message.createRevision) };
    case 'mod':
      return { target, number: int64ToNumber(message.modRevision) };
    case 'value':
      return { target, value: bytesOrEmpty(message.value) };
    case 'lease':
      return { target, lease: leaseId(int64ToBigInt(message.lease)) };
    default:
      throw new ClusterError('invalid-argument', `unknown compare target ${message.target}`, {
        target: message.target,
      });
  }
}

function againstFields(against: Against): Message {
  switch (against.target) {
    case 'version':
      return { version: against.number };
    case 'create':
      return { createRevision: against.number };
    case 'mod':
      return { modRevision: against.number };
    case 'value':
      return { value: against.value };
    case 'lease':
      return { lease: bigIntToLong(against.lease) };
  }
}

/** @throws {@link ClusterError} `invalid-argument` for an unknown result or target */
function compareOf(message: Message): Compare {
  const result = results[message.result ?? 0];
  if (result === undefined) {
    throw new ClusterError('invalid-argument', `unknown compare result ${message.result}`, { result: message.result });
  }
  return { result, against: againstOf(message), ...keyRangeOf(message) };
}

const compareMessage = (compare: Compare): Message => ({
  result: results.indexOf(compare.result),
  target: compareTargets.indexOf(compare.against.target),
  ...keyRangeFields(compare),
  ...againstFields(compare.against),
});
