import { ClusterError } from '../../errors.ts';
import { revision } from '../../numbers.ts';
import type { WatchOptions, WatchRejectionReason, WatchStream } from '../../watch/index.ts';
import { int64ToBigInt, int64ToNumber, keyRangeOf } from '../../wire/fields.ts';
import { etcdserverpb } from '../../wire/generated/messages.js';
import type { RequestOf, ResponseOf } from '../../wire/method.ts';
import type { watchMethods } from '../../wire/services.ts';
import type { BidirectionalHandler, CallContext } from '../context.ts';
import type { RequestRunner } from './request-runner.ts';
import { compactedErrorText, WatchResponseEncoder, watchCancelReason } from './watch-responses.ts';

type Request = RequestOf<typeof watchMethods.watch>;
type Response = ResponseOf<typeof watchMethods.watch>;
type Creation = etcdserverpb.WatchCreateRequest.$Properties;

const { NOPUT, NODELETE } = etcdserverpb.WatchCreateRequest.FilterType;
/** The smallest key, which an empty key in a request stands for. */
const firstKey = Buffer.of(0);

const refusals: Readonly<Record<WatchRejectionReason, string>> = {
  'duplicate-id': 'mvcc: duplicate watch ID provided on the WatchStream',
  'empty-range': 'mvcc: watcher range is empty',
};

/**
 * Implements etcdserverpb.Watch.
 * @param maxMessageBytes - maximum size of a response to watchers that accept fragments
 */
export function watchHandler(runner: RequestRunner, maxMessageBytes: number): BidirectionalHandler<Request, Response> {
  const answers = new WatchResponseEncoder(runner, maxMessageBytes);

  return async (requests, context, replies) => {
    const { watches, watchProgressMs } = runner.state;
    const stream = watches.open();
    const close = (): void => stream.close();
    context.signal.addEventListener('abort', close, { once: true });
    const progress = progressTimer(stream, watchProgressMs);
    take(runner, requests, context, stream, progress).catch((error: unknown) => stream.fail(error));
    try {
      await stream.deliver((answer) => answers.tell(answer, replies));
    } finally {
      progress.stop();
      stream.close();
      context.signal.removeEventListener('abort', close);
    }
  };
}

async function take(
  runner: RequestRunner,
  requests: AsyncIterable<Request>,
  context: CallContext,
  stream: WatchStream,
  progress: ReturnType<typeof progressTimer>,
): Promise<void> {
  for await (const { createRequest, cancelRequest, progressRequest } of requests) {
    if (createRequest) {
      await create(runner, createRequest, context, stream);
      if (createRequest.progressNotify) progress.start();
    } else if (cancelRequest) stream.cancel(int64ToBigInt(cancelRequest.watchId));
    else if (progressRequest) stream.requestProgress();
    // Waits until the client has read its responses before reading more requests.
    await stream.room();
  }
}

async function create(
  runner: RequestRunner,
  request: Creation,
  context: CallContext,
  stream: WatchStream,
): Promise<void> {
  if (int64ToNumber(request.startRevision) < 0) return stream.refuse(compactedErrorText);
  const { permissions, authenticator, auth } = runner.state;
  const range = keyRangeOf({ key: request.key?.length ? request.key : firstKey, rangeEnd: request.rangeEnd });
  try {
    await runner.read(context, (caller) => {
      permissions.checkRead(caller, range);
      const user = caller?.user ?? authenticator.certified(context);
      const passwordHash = caller && context.token !== undefined ? auth.user(caller.user)?.passwordHash : undefined;
      const refusal = stream.watch({ ...watchOf(request, range, user), passwordHash });
      if (refusal !== undefined) stream.refuse(refusals[refusal]);
    });
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    stream.refuse(watchCancelReason(error));
  }
}

const watchOf = (request: Creation, range: WatchOptions['range'], user: string | undefined): WatchOptions => ({
  range,
  from: revision(int64ToNumber(request.startRevision)),
  id: int64ToBigInt(request.watchId),
  puts: !request.filters?.includes(NOPUT),
  deletions: !request.filters?.includes(NODELETE),
  previous: request.prevKv ?? false,
  fragments: request.fragment ?? false,
  progress: request.progressNotify ?? false,
  user,
});

/**
 * Sends progress notifications, once a watcher has asked for them. Streams that start together, for example after a
 * restart, get slightly different intervals.
 */
function progressTimer(stream: WatchStream, everyMs: number) {
  let timer: NodeJS.Timeout | undefined;
  const start = (): void => {
    timer ??= setInterval(() => stream.noticeProgress(), everyMs * (1 + Math.random() / 10));
  };
  return { start, stop: () => clearInterval(timer) };
}
