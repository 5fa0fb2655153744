import { strict as assert } from 'node:assert';
import type { Revision } from '../../numbers.ts';
import type { Compare, Operation, Range, Txn } from '../../operations/kv.ts';
import { checkRevision } from '../../store/index.ts';
import { etcdserverpb } from '../../wire/generated/messages.js';
import { EncodedChunks, type EncodedFields, embedMessage, totalBytes } from '../../wire/method.ts';
import { type Header, rangeResponse } from '../../wire/responses.ts';
import type { PagedRead } from './paged-read.ts';
import { createPages, isPaged } from './range.ts';
import { encodeRange, maxPageBytes, type PagedRange, pageMs, type RangeSource, revisionOf } from './range-pages.ts';

/** Protobuf field numbers of TxnResponse and ResponseOp, from kv-service.proto. */
const fieldNumbers = { responses: 3, responseRange: 1, responseTxn: 4 };

/** The most keys that a compare reads at once. A compare of values reads fewer, because values may be large. */
const comparedKeys = ({ against }: Compare): number => (against.target === 'value' ? 25 : 500);

/** The generator yields undefined where a step may end, and `page` where it has to end. */
type Steps<Result> = Generator<'page' | undefined, Result>;

/** Approximate memory of a transaction that has no results yet. */
const initialBytes = 1024;

/**
 * Builds the response to a read-only transaction in steps. All compares and ranges see the revision of the first step.
 */
export class TxnPages implements PagedRead<never> {
  readonly #source: RangeSource;
  readonly #txn: Txn;
  #steps: Steps<EncodedFields[]> | undefined;
  /** The range that is being read. `#finishedBytes` is the size of the ranges before it. */
  #current: PagedRange | undefined;
  #finishedBytes = initialBytes;
  #response: EncodedChunks | undefined;

  constructor(source: RangeSource, txn: Txn) {
    this.#source = source;
    this.#txn = txn;
  }

  get isComplete(): boolean {
    return this.#response !== undefined;
  }

  get bytes(): number {
    return this.#finishedBytes + (this.#current?.bytes ?? 0);
  }

  get estimatedBytes(): number {
    return this.#finishedBytes + (this.#current?.estimatedBytes ?? 0);
  }

  readNext(): number {
    const deadline = performance.now() + pageMs;
    const maxBytes = this.bytes + maxPageBytes;
    const header = this.#source.header();
    this.#steps ??= this.#readTxn(this.#txn, revisionOf(header), header);
    for (;;) {
      const { done, value } = this.#steps.next();
      if (done) {
        this.#response = new EncodedChunks(value);
        return this.#response.length;
      }
      if (value === 'page' || this.bytes >= maxBytes || performance.now() >= deadline) return 0;
    }
  }

  restart(): void {
    this.#steps = undefined;
    this.#current = undefined;
    this.#finishedBytes = initialBytes;
    this.#response = undefined;
  }

  takeResponse(): EncodedChunks {
    assert(this.#response !== undefined, 'the transaction is not complete');
    return this.#response;
  }

  *#readTxn(txn: Txn, at: Revision, header: Header): Steps<EncodedFields[]> {
    let succeeded = true;
    for (const compare of txn.compare) succeeded &&= yield* this.#holds(compare, at);
    const fields: EncodedFields[] = [etcdserverpb.TxnResponse.encode({ header, succeeded }).finish()];
    for (const operation of succeeded ? txn.success : txn.failure) {
      yield;
      fields.push(embedMessage(fieldNumbers.responses, yield* this.#readOperation(operation, at)));
    }
    return fields;
  }

  *#holds(compare: Compare, at: Revision): Steps<boolean> {
    for (let { key } = compare; ;) {
      yield;
      const { holds, nextKey } = this.#source.state.kv.compare({ ...compare, key }, at, comparedKeys(compare));
      if (nextKey === undefined) return holds;
      key = nextKey;
    }
  }

  /** As in `txnResponse`, a nested transaction has an empty header, and a range's header has only the revision. */
  *#readOperation(operation: Operation, at: Revision): Steps<Uint8Array[]> {
    if (operation.kind === 'txn') {
      const fields = yield* this.#readTxn(operation, at, {});
      return embedMessage(fieldNumbers.responseTxn, fields.flat());
    }
    assert(operation.kind === 'range', 'the transaction writes');
    checkRevision(operation.revision, at, this.#source.state.kv.compactedRevision);
    const range = operation.revision > 0 ? operation : { ...operation, revision: at };
    const pieces = yield* this.#readRange(range, { revision: at });
    this.#finishedBytes += totalBytes(pieces);
    return embedMessage(fieldNumbers.responseRange, pieces);
  }

  *#readRange(range: Range, header: Header): Steps<Uint8Array[]> {
    const { state } = this.#source;
    if (!isPaged(range)) return [encodeRange(rangeResponse(state.kv.range(range), header))];
    const pages = createPages({ state, header: () => header }, range);
    pages.readNext();
    this.#current = pages;
    while (!pages.isComplete) {
      yield 'page';
      pages.readNext();
    }
    this.#current = undefined;
    const response = pages.takeResponse();
    return response instanceof EncodedChunks ? [...response.takeFields()] : [encodeRange(response)];
  }
}
