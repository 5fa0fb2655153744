import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError, errorCodeFromMessage } from '../errors.ts';
import { revision } from '../numbers.ts';
import type { WatchEvent, WatchRange } from '../operations/kv.ts';
import { int64ToNumber, keyRangeFields } from '../wire/fields.ts';
import { type etcdserverpb, mvccpb } from '../wire/generated/messages.js';
import { headerOf, keyValueOf } from '../wire/responses.ts';
import { watchMethods } from '../wire/services.ts';
import type { CallOptions } from './channel.ts';
import { type FailoverCaller, retryableCodes } from './cluster-calls.ts';

/** Enough retries to outlast a cluster restart, which takes seconds. */
const maxRetries = 50;
const retryPauseMs = 200;

/**
 * Yields watch events in order and without gaps, one or more revisions at a time. If the connection fails, the watch
 * resumes on the next member.
 * @throws {@link ClusterError} `permission-denied`, `compacted`, `cancelled`, `connection-failed` when no member
 * answers
 */
export async function* watch(
  calls: FailoverCaller,
  { from, ...range }: WatchRange,
  options: CallOptions = {},
): AsyncGenerator<readonly WatchEvent[]> {
  const { endpoints } = calls;
  let next = from;
  let triesLeft = endpoints.length;
  for (let position = 0; ; position = (position + 1) % endpoints.length) {
    const endpoint = endpoints[position] ?? '';
    const request = { createRequest: { ...keyRangeFields(range), startRevision: next ?? 0 } };
    let lost = new ClusterError('connection-failed', `${endpoint}: the watch was closed`, { endpoint });
    try {
      for await (const answer of calls.streamAt(endpoint, watchMethods.watch, request, options)) {
        refuseCanceled(answer);
        triesLeft = maxRetries;
        const events = answer.events.map(eventOf);
        const last = events.at(-1);
        // Resume after the last event. The header has the store's current revision, and older events may still follow.
        if (last !== undefined) next = revision(last.kv.modRevision + 1);
        else next ??= revision(headerOf(answer.header).revision + 1);
        if (events.length > 0) yield events;
      }
    } catch (error) {
      if (!(error instanceof ClusterError && retryableCodes.has(error.code))) throw error;
      lost = error;
    }
    triesLeft -= 1;
    if (triesLeft === 0) throw lost;
    // An abort is ignored here; the next call reports the cancellation.
    await delay(retryPauseMs, undefined, { signal: options.signal }).catch(() => undefined);
  }
}

const eventOf = ({ type, kv }: mvccpb.Event.$Properties): WatchEvent => ({
  kind: type === mvccpb.Event.EventType.DELETE ? 'delete' : 'put',
  kv: keyValueOf(kv ?? {}),
});

/** A watch that cannot start or continue gets a normal response with `canceled` and a reason, not a gRPC error. */
function refuseCanceled({ canceled, cancelReason, compactRevision }: etcdserverpb.WatchResponse.$Properties): void {
  if (!canceled) return;
  const compacted = int64ToNumber(compactRevision);
  const said = (cancelReason ?? '').replace(/^rpc error: code = \w+ desc = /, '');
  if (compacted > 0) {
    const hint = `watch from revision ${compacted} on`;
    throw new ClusterError('compacted', `revisions before ${compacted} are compacted`, { compacted, hint });
  }
  throw new ClusterError(errorCodeFromMessage(said) ?? 'watch-canceled', said || 'the server canceled the watch');
}
