// Converts between the store's results and etcd's response messages.

import { copyBytes } from '../bytes.ts';
import { ClusterError } from '../errors.ts';
import { clusterId, leaseId, memberId, noLease, type Revision, revision, term } from '../numbers.ts';
import type {
  Change,
  DeleteRangeResult,
  KeyValue,
  OperationResult,
  PutResult,
  RangeResult,
  ResponseHeader,
  TxnResult,
} from '../operations/kv.ts';
import { bigIntToLong, bytesOrEmpty, int64ToBigInt, int64ToNumber } from './fields.ts';
import { etcdserverpb, mvccpb } from './generated/messages.js';
import { frameHeaderBytes, writeFrameHeader } from './grpc-frames.ts';
import { encodeWithSharedWriter } from './shared-writer.ts';

export type Header = etcdserverpb.ResponseHeader.$Properties;

export const keyValueOf = (message: mvccpb.KeyValue.$Properties): KeyValue => ({
  key: bytesOrEmpty(message.key),
  value: bytesOrEmpty(message.value),
  createRevision: revision(int64ToNumber(message.createRevision)),
  modRevision: revision(int64ToNumber(message.modRevision)),
  version: int64ToNumber(message.version),
  lease: leaseId(int64ToBigInt(message.lease)),
});

export const keyValueMessage = (kv: KeyValue): mvccpb.KeyValue.$Properties => ({
  key: kv.key,
  createRevision: kv.createRevision,
  modRevision: kv.modRevision,
  version: kv.version,
  value: kv.value,
  lease: kv.lease === noLease ? 0 : bigIntToLong(kv.lease),
});

export const rangeResultOf = (message: etcdserverpb.RangeResponse.$Properties): RangeResult => ({
  kind: 'range',
  kvs: (message.kvs ?? []).map(keyValueOf),
  more: message.more ?? false,
  count: int64ToNumber(message.count),
});

export const rangeResponse = (result: RangeResult, header: Header): etcdserverpb.RangeResponse.$Properties => ({
  header,
  kvs: result.kvs.map(keyValueMessage),
  more: result.more,
  count: result.count,
});

export const putResultOf = (message: etcdserverpb.PutResponse.$Properties): PutResult =>
  message.prevKv ? { kind: 'put', prevKv: keyValueOf(message.prevKv) } : { kind: 'put' };

export const putResponse = (result: PutResult, header: Header): etcdserverpb.PutResponse.$Properties =>
  result.prevKv === undefined ? { header } : { header, prevKv: keyValueMessage(result.prevKv) };

export const deleteRangeResultOf = (message: etcdserverpb.DeleteRangeResponse.$Properties): DeleteRangeResult => ({
  kind: 'delete-range',
  deleted: int64ToNumber(message.deleted),
  prevKvs: (message.prevKvs ?? []).map(keyValueOf),
});

export const deleteRangeResponse = (
  result: DeleteRangeResult,
  header: Header,
): etcdserverpb.DeleteRangeResponse.$Properties => ({
  header,
  deleted: result.deleted,
  prevKvs: result.prevKvs.map(keyValueMessage),
});

function operationResultOf(message: etcdserverpb.ResponseOp.$Properties): OperationResult {
  if (message.responseRange) return rangeResultOf(message.responseRange);
  if (message.responsePut) return putResultOf(message.responsePut);
  if (message.responseDeleteRange) return deleteRangeResultOf(message.responseDeleteRange);
  if (message.responseTxn) return txnResultOf(message.responseTxn);
  throw new ClusterError('remote', 'the server returned no result for an operation of the transaction');
}

/** @throws {@link ClusterError} `remote` if an operation has no result */
export const txnResultOf = (message: etcdserverpb.TxnResponse.$Properties): TxnResult => ({
  kind: 'txn',
  succeeded: message.succeeded ?? false,
  results: (message.responses ?? []).map(operationResultOf),
});

/** Whether the operation wrote something and so created a new revision. */
function changes(result: OperationResult): boolean {
  if (result.kind === 'txn') return result.results.some(changes);
  return result.kind === 'put' || (result.kind === 'delete-range' && result.deleted > 0);
}

/**
 * The responses inside a txn. As in etcd, each header contains only the store's revision after that operation. Nested
 * txns have an empty header.
 *
 *     get a, put a, get a   at revision 7   ->   7, 8, 8
 */
function operationResponses(result: TxnResult, after: number): etcdserverpb.ResponseOp.$Properties[] {
  let current = changes(result) ? after - 1 : after;
  const response = (each: OperationResult): etcdserverpb.ResponseOp.$Properties => {
    if (each.kind === 'txn') {
      return { responseTxn: { header: {}, succeeded: each.succeeded, responses: each.results.map(response) } };
    }
    if (changes(each)) current = after;
    const header: Header = { revision: current };
    switch (each.kind) {
      case 'range':
        return { responseRange: rangeResponse(each, header) };
      case 'put':
        return { responsePut: putResponse(each, header) };
      case 'delete-range':
        return { responseDeleteRange: deleteRangeResponse(each, header) };
    }
  };
  return result.results.map(response);
}

/** @param header - must contain the store's revision right after the txn */
export const txnResponse = (result: TxnResult, header: Header): etcdserverpb.TxnResponse.$Properties => ({
  header,
  succeeded: result.succeeded,
  responses: operationResponses(result, int64ToNumber(header.revision)),
});

const { PUT, DELETE } = mvccpb.Event.EventType;

/** Creates the event for a change. Deletions only contain the key and the revision. */
export function eventMessage(
  { tombstone, key, value, create, version, lease }: Change,
  modRevision: Revision,
  previous: KeyValue | undefined,
): mvccpb.Event.$Properties {
  const prevKv = previous === undefined ? null : keyValueMessage(previous);
  if (tombstone) return { type: DELETE, kv: { key, modRevision }, prevKv };
  const kv = keyValueMessage({ key, value, createRevision: create, modRevision, version, lease });
  return { type: PUT, kv, prevKv };
}

export const headerOf = (message: etcdserverpb.ResponseHeader.$Properties | null | undefined): ResponseHeader => ({
  clusterId: clusterId(int64ToBigInt(message?.clusterId)),
  memberId: memberId(int64ToBigInt(message?.memberId)),
  revision: revision(int64ToNumber(message?.revision)),
  term: term(int64ToNumber(message?.raftTerm)),
});

// Events are encoded apart from the rest of a WatchResponse, so that watchers can share them. Appending them to the rest
// equals encoding the whole message, because `events` is its last field.

/** Encodes the field `events` of a WatchResponse. */
export const encodeEvents = (events: mvccpb.Event.$Properties[]): Uint8Array =>
  encodeWithSharedWriter(etcdserverpb.WatchResponse, { events });

/**
 * Encodes a WatchResponse with its frame header.
 * @param head - all fields but `events`
 * @param events - results of `encodeEvents`
 */
export function watchFrame(head: etcdserverpb.WatchResponse.$Properties, events: readonly Uint8Array[]): Buffer {
  const parts = [encodeWithSharedWriter(etcdserverpb.WatchResponse, head), ...events];
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const frame = Buffer.allocUnsafe(frameHeaderBytes + length);
  let at = writeFrameHeader(frame, length);
  for (const part of parts) at = copyBytes(part, frame, at);
  return frame;
}
