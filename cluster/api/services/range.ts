import { hasCode } from '../../errors.js';
import { type Revision, revision } from '../../numbers.js';
import type { KeyValue, Range, RangeResult, TxnResult } from '../../operations/kv.js';
import { isUnfilteredKeyOrder } from '../../store/index.js';
import { keyRangeOf } from '../../wire/fields.js';
import { etcdserverpb } from '../../wire/generated/messages.js';
import { EncodedChunks, type RequestOf, type ResponseOf } from '../../wire/method.js';
import { rangeFromProto } from '../../wire/requests.js';
import { type Header, keyValueMessage, rangeResponse } from '../../wire/responses.js';
import type { kvMethods } from '../../wire/services.js';
import type { CallContext, Handler } from '../context.js';
import { minTrackedResponseBytes } from '../flow/unread-responses.js';
import type { RequestRunner } from './request-runner.js';
import { checkKey } from './validation.js';

type Request = RequestOf<typeof kvMethods.range>;
type Response = ResponseOf<typeof kvMethods.range>;

/** Target time for reading one page, after which other work runs. */
const pageMs = 1;
/**
 * Number of keys in the first page, when the time per key is unknown, and the maximum factor between the sizes of
 * consecutive pages.
 */
const keysFirst = 25;
const growthMax = 8;
/** Minimum size of a key-value message besides key and value. */
const keyBytes = 20;

const zero = Buffer.of(0);
export const nextKeyAfter = (key: Uint8Array): Uint8Array => Buffer.concat([key, zero]);

/** Approximate encoded size of keys and values. */
export const keyValuesBytes = (kvs: readonly KeyValue[]): number =>
  kvs.reduce((sum, { key, value }) => sum + key.length + value.length + keyBytes, 0);

/**
 * Counts the result as unread. Must be called in the same turn as the read, otherwise too many reads could run at once.
 */
export function trackUnreadRange({ kvs }: RangeResult, context: CallContext): void {
  const bytes = keyValuesBytes(kvs);
  if (bytes >= minTrackedResponseBytes) context.hold(bytes);
}

export function trackUnreadTxn({ results }: TxnResult, context: CallContext): void {
  for (const result of results) {
    if (result.kind === 'range') trackUnreadRange(result, context);
    else if (result.kind === 'txn') trackUnreadTxn(result, context);
  }
}

/**
 * Implements KV.Range. A long range is read and encoded in pages, all at the same revision, with other work in between.
 * Ranges that are sorted or filtered need all keys first, and are read at once.
 */
export function rangeHandler(runner: RequestRunner): Handler<Request, Response> {
  return async (request, context) => {
    checkKey(keyRangeOf(request));
    const range = rangeFromProto(request);
    if (!range.serializable) await runner.state.consensus.linearize();
    if (!isPaged(range)) return whole(runner, range, context);
    try {
      return await paged(runner, range, context);
    } catch (error) {
      // The latest revision was compacted while the range was being read.
      if (hasCode(error, 'compacted') && range.revision <= 0) return whole(runner, range, context);
      throw error;
    }
  };
}

const isPaged = (range: Range): boolean =>
  (range.end?.length ?? 0) > 0 && !range.countOnly && isUnfilteredKeyOrder(range);

interface Page {
  readonly result: RangeResult;
  readonly header: Header;
  /** Encoded keys and values; undefined when the page is the complete result. */
  readonly part: Uint8Array | undefined;
  readonly tookMs: number;
}

/** Reads and encodes one page. Checks the permission for each page, so that a user who loses it gets nothing. */
function read(runner: RequestRunner, range: Range, context: CallContext, hasBegun = false): Promise<Page> {
  const { alarms, permissions } = runner.state;
  return runner.read(
    context,
    (caller) => {
      alarms.checkRead();
      permissions.checkRead(caller, range);
      const began = performance.now();
      const result = timed(runner, range, began);
      trackUnreadRange(result, context);
      const part = result.more || hasBegun ? encodedKeys(result) : undefined;
      return { result, header: runner.header(), part, tookMs: performance.now() - began };
    },
    hasBegun,
  );
}

/** Counts failed reads. Successful ranges are counted after their last page. */
function timed({ state: { kv, metrics } }: RequestRunner, range: Range, began: number): RangeResult {
  try {
    return kv.range(range);
  } catch (error) {
    metrics.ranges.failed.observe((performance.now() - began) / 1000);
    throw error;
  }
}

const encodedKeys = ({ kvs }: RangeResult): Uint8Array => encoded({ kvs: kvs.map(keyValueMessage) });

const noteRead = ({ state }: RequestRunner, tookMs: number): void =>
  state.metrics.ranges.succeeded.observe(tookMs / 1000);

async function whole(runner: RequestRunner, range: Range, context: CallContext): Promise<Response> {
  const { result, header, tookMs } = await read(runner, range, context);
  noteRead(runner, tookMs);
  return rangeResponse(result, header) as Response;
}

async function paged(runner: RequestRunner, wanted: Range, context: CallContext): Promise<Response | EncodedChunks> {
  const total = wanted.limit > 0 ? wanted.limit : Number.POSITIVE_INFINITY;
  const first = await read(runner, { ...wanted, limit: Math.min(keysFirst, total) }, context);
  const { result, header, part } = first;
  if (part === undefined || result.kvs.length >= total) {
    noteRead(runner, first.tookMs);
    return rangeResponse(result, header) as Response;
  }
  const at = wanted.revision > 0 ? wanted.revision : revisionOf(header);
  const parts = [part];
  let [last, done, limit]: [Page, number, number] = [first, result.kvs.length, keysFirst];
  let { tookMs } = first;
  while (last.result.more && done < total) {
    limit = nextLimit(limit, last.tookMs);
    const key = nextKeyAfter(last.result.kvs.at(-1)?.key ?? wanted.key);
    last = await read(runner, { ...wanted, key, revision: at, limit: Math.min(limit, total - done) }, context, true);
    if (last.part !== undefined) parts.push(last.part);
    done += last.result.kvs.length;
    tookMs += last.tookMs;
  }
  noteRead(runner, tookMs);
  const { more } = last.result;
  return new EncodedChunks([encoded({ header }), ...parts, encoded({ more, count: result.count })]);
}

const encoded = (fields: etcdserverpb.RangeResponse.$Properties): Uint8Array =>
  etcdserverpb.RangeResponse.encode(fields).finish();

export const revisionOf = ({ revision: at }: Header): Revision => revision(Number(at));

const nextLimit = (limit: number, tookMs: number): number =>
  Math.max(1, Math.round(limit * Math.min(growthMax, Math.max(1 / growthMax, pageMs / tookMs))));
