import { nextKeyAfter } from '../../bytes.ts';
import { ClusterError } from '../../errors.ts';
import type { Revision } from '../../numbers.ts';
import type { Range, RangeResult } from '../../operations/kv.ts';
import { keyRangeOf } from '../../wire/fields.ts';
import type { RequestOf, ResponseOf } from '../../wire/method.ts';
import { rangeFromProto } from '../../wire/requests.ts';
import { type Header, keyValueMessage } from '../../wire/responses.ts';
import type { kvMethods } from '../../wire/services.ts';
import type { CallContext, StreamHandler } from '../context.ts';
import { keyValuesBytes } from '../flow/result-size.ts';
import { revisionOf } from './range-pages.ts';
import type { RequestRunner } from './request-runner.ts';
import { checkKey } from './validation.ts';

type Request = RequestOf<typeof kvMethods.rangeStream>;
type Response = ResponseOf<typeof kvMethods.rangeStream>;

/** The number of keys in the first chunk. Later chunks grow up to `maxKeys`. */
const keysFirst = 10;
const maxKeys = 1000;

/**
 * KV.RangeStream of etcd 3.7: a range in chunks of about the maximum request size, all at the same revision. The last
 * chunk contains the count and the header, which has the store's revision at the time of the first chunk.
 */
export function rangeStreamHandler(runner: RequestRunner, chunkBytes: number): StreamHandler<Request, Response> {
  return async function* rangeStream(request, context) {
    checkKey(keyRangeOf(request));
    const asked = rangeFromProto(request);
    checkStreamable(asked);
    const wanted: Range = { ...asked, target: 'key' };
    if (!wanted.serializable) await runner.state.consensus.linearize();
    yield* wanted.countOnly ? countOnly(runner, wanted, context) : chunks(runner, wanted, context, chunkBytes);
  };
}

/**
 * Reads one chunk. Checks the permission each time, so that a user who loses it gets nothing more. The result counts as
 * unread until the caller releases it.
 */
function read(
  runner: RequestRunner,
  range: Range,
  context: CallContext,
  knownCount?: number,
): Promise<RangeResult & { readonly header: Header }> {
  const { alarms, kv, permissions } = runner.state;
  return runner.read(context, (caller) => {
    alarms.checkRead();
    permissions.checkRead(caller, range);
    const result = kv.range(range, undefined, knownCount);
    context.unread.hold(keyValuesBytes(result.kvs), 'stream');
    return { ...result, header: runner.header() };
  });
}

async function* countOnly(runner: RequestRunner, range: Range, context: CallContext): AsyncGenerator<Response> {
  const { header, count } = await read(runner, range, context);
  yield { rangeResponse: { header, count } };
}

async function* chunks(
  runner: RequestRunner,
  wanted: Range,
  context: CallContext,
  chunkBytes: number,
): AsyncGenerator<Response> {
  const total = wanted.limit > 0 ? wanted.limit : Number.POSITIVE_INFINITY;
  let first: Header | undefined;
  let remaining: number | undefined;
  let key = wanted.key;
  let sent = 0;
  let limit = keysFirst;
  while (!context.signal.aborted) {
    const at: Revision = wanted.revision > 0 || first === undefined ? wanted.revision : revisionOf(first);
    const page = { ...wanted, key, revision: at, limit: Math.min(limit, total - sent) };
    const { kvs, more, count, header } = await read(runner, page, context, remaining);
    first ??= header;
    const last = kvs.at(-1);
    const isLast = !more || last === undefined || sent + kvs.length >= total;
    const closing = isLast ? { header: first, more, count: sent + count } : {};
    const bytes = keyValuesBytes(kvs);
    try {
      yield { rangeResponse: { kvs: kvs.map(keyValueMessage), ...closing } };
    } finally {
      context.unread.release(bytes, 'stream');
    }
    if (isLast) return;
    sent += kvs.length;
    remaining = count - kvs.length;
    key = nextKeyAfter(last.key);
    limit = nextLimit(limit, bytes, chunkBytes);
  }
}

/** Doubles or halves the limit only when a chunk was far from the wanted size, so that it does not oscillate. */
function nextLimit(limit: number, bytes: number, wantedBytes: number): number {
  if (2 * bytes < wantedBytes) return Math.min(maxKeys, 2 * limit);
  return bytes > 2 * wantedBytes ? Math.max(1, Math.floor(limit / 2)) : limit;
}

function checkStreamable(range: Range): void {
  // Unlike in Range, the sort target is ignored without an order.
  if (range.order !== 'none' && (range.target !== 'key' || range.order === 'descend')) {
    throw new ClusterError('unimplemented', 'RangeStream does not support custom sort orders');
  }
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = range;
  if ([minModRevision, maxModRevision, minCreateRevision, maxCreateRevision].some((bound) => bound !== 0)) {
    throw new ClusterError('unimplemented', 'RangeStream does not support revision filters');
  }
}
