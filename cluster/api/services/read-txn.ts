import type { Caller } from '../../operations/action.ts';
import type { KeyRange, Operation, Txn } from '../../operations/kv.ts';
import type { EncodedChunks, ResponseOf } from '../../wire/method.ts';
import { txnResponse } from '../../wire/responses.ts';
import type { kvMethods } from '../../wire/services.ts';
import type { CallContext } from '../context.ts';
import { trackUnread } from '../flow/result-size.ts';
import { readPages } from './paged-read.ts';
import type { RequestRunner } from './request-runner.ts';
import { TxnPages } from './txn-pages.ts';

type Response = ResponseOf<typeof kvMethods.txn>;

/** Whether a txn has no writes, so that it need not go through the log. */
export const onlyReads = ({ success, failure }: Txn): boolean => [...success, ...failure].every(reads);
const reads = (operation: Operation): boolean =>
  operation.kind === 'range' || (operation.kind === 'txn' && onlyReads(operation));

/** Whether all reads of a txn are serializable. A txn that has only compares is linearizable. */
function isSerializable({ success, failure }: Txn): boolean {
  const operations = [...success, ...failure];
  return operations.length > 0 && operations.every(isSerializableRead);
}
const isSerializableRead = (operation: Operation): boolean =>
  operation.kind === 'range' ? operation.serializable : operation.kind === 'txn' && isSerializable(operation);

const isInterval = ({ end }: KeyRange): boolean => end !== undefined && end.length > 0;

const hasInterval = ({ compare, success, failure }: Txn): boolean =>
  compare.some(isInterval) ||
  [...success, ...failure].some((operation) =>
    operation.kind === 'txn' ? hasInterval(operation) : isInterval(operation),
  );

/** Serves a read-only txn: at once if it names only single keys, otherwise in steps that each check the permissions. */
export async function readTxn(
  runner: RequestRunner,
  txn: Txn,
  context: CallContext,
): Promise<Response | EncodedChunks> {
  const { alarms, consensus, kv, metrics, permissions } = runner.state;
  const runStep = <Result>(step: () => Result, hasBegun: boolean): Promise<Result> => {
    const checked = (caller: Caller | undefined): Result => {
      alarms.checkRead();
      permissions.checkTxn(caller, txn);
      return step();
    };
    return runner.read(context, checked, hasBegun);
  };
  const readWhole = (): Response => {
    const result = kv.apply(txn);
    trackUnread(result, context);
    return txnResponse(result, runner.header()) as Response;
  };

  if (!isSerializable(txn)) await consensus.linearize();
  if (!hasInterval(txn)) return runStep(readWhole, false);
  const response = await readPages(new TxnPages(runner, txn), context, runStep);
  if (response === undefined) return runStep(readWhole, true);
  metrics.keys.txns += 1;
  return response;
}
