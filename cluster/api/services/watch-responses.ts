import Long from 'long';
import { ClusterError, grpcCodes, hasCode, toGrpcStatus } from '../../errors.ts';
import { type Revision, revision } from '../../numbers.ts';
import { type KeyValue, rangeOperation } from '../../operations/kv.ts';
import type { Event, WatchMessage } from '../../watch/index.ts';
import type { etcdserverpb } from '../../wire/generated/messages.js';
import { encodeEvent, eventMessage, watchFrame } from '../../wire/responses.ts';
import type { ResponseWriter } from '../context.ts';
import type { RequestRunner } from './request-runner.ts';

type Message = etcdserverpb.WatchResponse.$Properties;
type Events = Extract<WatchMessage, { kind: 'events' }>;

interface Told extends Events {
  readonly frame: Buffer;
}

/** The watch ID in a response that refuses a watch, or that concerns all watches of a stream. */
const noId = -1;
/** Upper bounds for the size of a message without its events, and of an event's header. */
const messageBytes = 100;
const eventHeadBytes = 6;

const idOf = (id: bigint): number | Long => {
  const short = Number(id);
  return Number.isSafeInteger(short) ? short : Long.fromBigInt(id);
};

/** Converts watcher messages to etcd's WatchResponse. */
export class WatchResponseEncoder {
  readonly #runner: RequestRunner;
  readonly #maxBytes: number;
  /** Encoded events without previous values, which are the same for all watchers. */
  readonly #encoded = new WeakMap<Event, Uint8Array>();
  /**
   * The last message that was encoded. Most streams have one watcher with the same ID, so the next watcher often gets
   * exactly the same bytes.
   */
  #last: Told | undefined;

  /** @param maxBytes - maximum size of a message to a watcher that accepts fragments */
  constructor(runner: RequestRunner, maxBytes: number) {
    this.#runner = runner;
    this.#maxBytes = maxBytes;
  }

  /** Sends a message. Returns undefined if the next can follow at once, and otherwise a promise to wait for. */
  tell(answer: WatchMessage, replies: ResponseWriter<Message>): Promise<unknown> | undefined {
    return answer.kind === 'events' ? this.#tellEvents(answer, replies) : replies.send(this.#message(answer));
  }

  #message(answer: Exclude<WatchMessage, Events>): Message {
    const header = this.#runner.header(answer.kind === 'compacted' ? revision(0) : answer.revision);
    const watchId = answer.kind === 'refused' || answer.id === undefined ? noId : idOf(answer.id);
    switch (answer.kind) {
      case 'created':
        return { header, watchId, created: true };
      case 'refused':
        return { header, watchId, created: true, canceled: true, cancelReason: answer.reason };
      case 'cancelled':
        return { header, watchId, canceled: true };
      case 'denied':
        return { header, watchId, canceled: true, cancelReason: deniedText };
      case 'compacted':
        return { header, watchId, canceled: true, compactRevision: answer.compacted };
      case 'progress':
        return { header, watchId };
    }
  }

  #tellEvents(answer: Events, replies: ResponseWriter<Message>): Promise<unknown> | undefined {
    const { watcher, events, revision: at } = answer;
    this.#runner.state.metrics.events += events.length;
    if (!watcher.fragments && this.#last !== undefined && areAlike(answer, this.#last))
      return replies.sendFrame(this.#last.frame);
    const head = { header: this.#runner.header(at), watchId: idOf(watcher.id) };
    const encoded = events.map((event) => this.#event(event, watcher.previous));
    if (!watcher.fragments) {
      const frame = watchFrame(head, encoded);
      this.#last = { frame, ...answer };
      return replies.sendFrame(frame);
    }
    const parts = fragments(encoded, this.#maxBytes);
    const frames = parts.map((part, n) => watchFrame({ fragment: n < parts.length - 1, ...head }, part));
    return sendAll(frames, replies);
  }

  #event(event: Event, withPrevious: boolean): Uint8Array {
    const { revision: at, change } = event;
    const isFirst = !change.tombstone && change.create === at;
    if (withPrevious && !isFirst) return encodeEvent(eventMessage(change, at, this.#before(change.key, at)));
    const known = this.#encoded.get(event);
    if (known !== undefined) return known;
    const encoded = encodeEvent(eventMessage(change, at, undefined));
    this.#encoded.set(event, encoded);
    return encoded;
  }

  /** The key's previous value, as of the revision before `at`. Undefined if that revision is compacted. */
  #before(key: Uint8Array, at: Revision): KeyValue | undefined {
    try {
      return this.#runner.state.kv.range(rangeOperation({ key, revision: revision(at - 1) })).kvs[0];
    } catch (error) {
      if (hasCode(error, 'compacted')) return undefined;
      throw error;
    }
  }
}

const areAlike = (a: Events, b: Events): boolean =>
  a.revision === b.revision &&
  a.watcher.id === b.watcher.id &&
  a.watcher.previous === b.watcher.previous &&
  a.events.length === b.events.length &&
  a.events.every((event, n) => event === b.events[n]);

/** Splits events into messages of at most `maxBytes`; a single larger event gets its own message. */
function fragments(events: readonly Uint8Array[], maxBytes: number): Uint8Array[][] {
  const parts: Uint8Array[][] = [[]];
  let bytes = messageBytes;
  for (const event of events) {
    const more = eventHeadBytes + event.length;
    const part = parts.at(-1);
    if (part === undefined || (part.length > 0 && bytes + more > maxBytes)) {
      parts.push([event]);
      bytes = messageBytes + more;
    } else {
      part.push(event);
      bytes += more;
    }
  }
  return parts;
}

async function sendAll(frames: readonly Buffer[], replies: ResponseWriter<Message>): Promise<void> {
  for (const frame of frames) await replies.sendFrame(frame);
}

// Reasons for refused and cancelled watches, with etcd's texts in `cancel_reason`, because clients compare them.

/** The names of gRPC's status codes in Go. */
const names = new Map<number, string>([
  [grpcCodes.INVALID_ARGUMENT, 'InvalidArgument'],
  [grpcCodes.PERMISSION_DENIED, 'PermissionDenied'],
  [grpcCodes.UNAUTHENTICATED, 'Unauthenticated'],
]);

export const compactedErrorText = toGrpcStatus(new ClusterError('compacted', '')).text;

const denied = new ClusterError('permission-denied', '');

/** etcd reports errors as permission denied unless they concern authentication. */
export function watchCancelReason(error: ClusterError): string {
  const { code, text } = toGrpcStatus(error);
  const name = names.get(code);
  return name === undefined ? deniedText : `rpc error: code = ${name} desc = ${text}`;
}

const deniedText = `rpc error: code = PermissionDenied desc = ${toGrpcStatus(denied).text}`;
