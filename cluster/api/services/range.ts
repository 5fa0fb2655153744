import type { Caller } from '../../operations/action.ts';
import type { Range } from '../../operations/kv.ts';
import { isUnfilteredKeyOrder } from '../../store/index.ts';
import { keyRangeOf } from '../../wire/fields.ts';
import type { EncodedChunks, RequestOf, ResponseOf } from '../../wire/method.ts';
import { rangeFromProto } from '../../wire/requests.ts';
import { rangeResponse } from '../../wire/responses.ts';
import type { kvMethods } from '../../wire/services.ts';
import type { CallContext, Handler } from '../context.ts';
import { trackUnread } from '../flow/result-size.ts';
import { readPages } from './paged-read.ts';
import { type PagedRange, RangePages, type RangeSource } from './range-pages.ts';
import type { RequestRunner } from './request-runner.ts';
import { SortedPages } from './sorted-pages.ts';
import { checkKey } from './validation.ts';

type Request = RequestOf<typeof kvMethods.range>;
type Response = ResponseOf<typeof kvMethods.range>;

/**
 * Implements KV.Range. A long range is read and encoded in pages, all at the same revision, with other work in between.
 */
export function rangeHandler(runner: RequestRunner): Handler<Request, Response> {
  return async (request, context) => {
    checkKey(keyRangeOf(request));
    const range = rangeFromProto(request);
    if (!range.serializable) await runner.state.consensus.linearize();
    return isPaged(range) ? readPaged(runner, range, context) : readWhole(runner, range, context);
  };
}

export const isPaged = (range: Range): boolean => (range.end?.length ?? 0) > 0 && !range.countOnly;

export const createPages = (source: RangeSource, range: Range): PagedRange =>
  isUnfilteredKeyOrder(range) ? new RangePages(source, range) : new SortedPages(source, range);

/**
 * Runs one step of a read in the call's next turn. Each step checks the permission, so that a user who loses it between
 * two steps gets no response.
 */
function read<Result>(
  runner: RequestRunner,
  range: Range,
  context: CallContext,
  hasBegun: boolean,
  work: () => Result,
): Promise<Result> {
  const { alarms, permissions, metrics } = runner.state;
  const checked = (caller: Caller | undefined): Result => {
    alarms.checkRead();
    permissions.checkRead(caller, range);
    const began = performance.now();
    try {
      return work();
    } catch (error) {
      metrics.ranges.failed.observe((performance.now() - began) / 1000);
      throw error;
    }
  };
  return runner.read(context, checked, hasBegun);
}

const noteRead = ({ state }: RequestRunner, tookMs: number): void =>
  state.metrics.ranges.succeeded.observe(tookMs / 1000);

const readWhole = (runner: RequestRunner, range: Range, context: CallContext, hasBegun = false): Promise<Response> =>
  read(runner, range, context, hasBegun, () => {
    const began = performance.now();
    const result = runner.state.kv.range(range);
    noteRead(runner, performance.now() - began);
    trackUnread(result, context);
    return rangeResponse(result, runner.header()) as Response;
  });

async function readPaged(runner: RequestRunner, range: Range, context: CallContext): Promise<Response | EncodedChunks> {
  const pages = createPages(runner, range);
  const runStep = (step: () => void, hasBegun: boolean) => read(runner, range, context, hasBegun, step);
  const response = await readPages(pages, context, runStep, range.revision <= 0);
  if (response === undefined) return readWhole(runner, range, context, true);
  noteRead(runner, pages.tookMs);
  return response;
}
