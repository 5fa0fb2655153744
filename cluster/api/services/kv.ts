import { revision } from '../../numbers.ts';
import type { DeleteRange, Put, Txn } from '../../operations/kv.ts';
import { int64ToNumber } from '../../wire/fields.ts';
import { deleteRangeFromProto, putFromProto, txnFromProto } from '../../wire/requests.ts';
import { deleteRangeResponse, putResponse, txnResponse } from '../../wire/responses.ts';
import type { kvMethods } from '../../wire/services.ts';
import type { CallContext, Handlers } from '../context.ts';
import { estimateResultKeys, trackUnread } from '../flow/result-size.ts';
import { rangeHandler } from './range.ts';
import { onlyReads, readTxn } from './read-txn.ts';
import type { RequestRunner } from './request-runner.ts';
import { checkKey, checkPut, checkTxn } from './validation.ts';

/** Implements etcdserverpb.KV. */
export function kvHandlers(
  runner: RequestRunner,
): Handlers<typeof kvMethods, 'range' | 'put' | 'deleteRange' | 'txn' | 'compact'> {
  const { state } = runner;

  function write<Kind extends 'put' | 'delete-range' | 'txn'>(
    operation: Put | DeleteRange | Txn,
    kind: Kind,
    context: CallContext,
  ) {
    const keys = estimateResultKeys(operation);
    if (keys === 0) return runner.propose(operation, kind, context);
    return context.unread.pendingResultKeys.run(keys, context, async () => {
      const outcome = await runner.propose(operation, kind, context);
      trackUnread(outcome.result, context);
      return outcome;
    });
  }

  return {
    range: rangeHandler(runner),

    async put(request, context) {
      const put = putFromProto(request);
      checkPut(put);
      const { result, header } = await write(put, 'put', context);
      return putResponse(result, header);
    },

    async deleteRange(request, context) {
      const operation = deleteRangeFromProto(request);
      checkKey(operation);
      const { result, header } = await write(operation, 'delete-range', context);
      return deleteRangeResponse(result, header);
    },

    async txn(request, context) {
      const txn = txnFromProto(request);
      checkTxn(txn, state.maxTxnOps);
      if (onlyReads(txn)) return readTxn(runner, txn, context);
      const { result, header } = await write(txn, 'txn', context);
      return txnResponse(result, header);
    },

    async compact(request, context) {
      const at = revision(int64ToNumber(request.revision));
      const answer = await runner.change({ kind: 'compact', revision: at }, context);
      if (request.physical) await state.compactionDone(context.signal);
      return answer;
    },
  };
}
