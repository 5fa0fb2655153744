import Long from 'long';
import { ClusterError, grpcCodes, hasCode, toGrpcStatus } from '../../errors.ts';
import { type Revision, revision } from '../../numbers.ts';
import { type KeyValue, rangeOperation } from '../../operations/kv.ts';
import type { Event, WatchMessage } from '../../watch/index.ts';
import type { etcdserverpb, mvccpb } from '../../wire/generated/messages.js';
import { encodeEvents, eventMessage, watchFrame } from '../../wire/responses.ts';
import type { ResponseWriter } from '../context.ts';
import type { RequestRunner } from './request-runner.ts';

type Message = etcdserverpb.WatchResponse.$Properties;
type Events = Extract<WatchMessage, { kind: 'events' }>;

interface Told {
  readonly answer: Events;
  readonly encodedEvents: Uint8Array;
  readonly frame: Buffer;
}

/** The watch ID in a response that refuses a watch, or that concerns all watches of a stream. */
const noId = -1;
/** An upper bound for the size of a message without its events. */
const messageBytes = 100;

const idOf = (id: bigint): number | Long => {
  const short = Number(id);
  return Number.isSafeInteger(short) ? short : Long.fromBigInt(id);
};

/** Converts watcher messages to etcd's WatchResponse. */
export class WatchResponseEncoder {
  readonly #runner: RequestRunner;
  readonly #maxBytes: number;
  /**
   * The last message that was encoded. The next watcher often gets the same events, and even exactly the same bytes,
   * because most streams have one watcher with the same ID.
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
    const alike = this.#last !== undefined && haveSameEvents(answer, this.#last.answer) ? this.#last : undefined;
    const encodedEvents = alike?.encodedEvents ?? this.#encode(events, watcher.previous);
    if (watcher.fragments && messageBytes + encodedEvents.length > this.#maxBytes)
      return sendAll(this.#fragments(answer), replies);
    if (alike?.answer.revision === at && alike.answer.watcher.id === watcher.id) return replies.sendFrame(alike.frame);
    const frame = watchFrame(this.#head(answer), [encodedEvents]);
    this.#last = { answer, encodedEvents, frame };
    return replies.sendFrame(frame);
  }

  #fragments(answer: Events): Buffer[] {
    const head = this.#head(answer);
    const encoded = answer.events.map((event) => this.#encode([event], answer.watcher.previous));
    const parts = fragments(encoded, this.#maxBytes);
    return parts.map((part, n) => watchFrame({ fragment: n < parts.length - 1, ...head }, part));
  }

  #head({ watcher, revision: at }: Events): Message {
    return { header: this.#runner.header(at), watchId: idOf(watcher.id) };
  }

  #encode(events: readonly Event[], withPrevious: boolean): Uint8Array {
    return encodeEvents(events.map((event) => this.#event(event, withPrevious)));
  }

  #event({ revision: at, change }: Event, withPrevious: boolean): mvccpb.Event.$Properties {
    const isFirst = !change.tombstone && change.create === at;
    return eventMessage(change, at, withPrevious && !isFirst ? this.#before(change.key, at) : undefined);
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

const haveSameEvents = (a: Events, b: Events): boolean =>
  a.watcher.previous === b.watcher.previous &&
  a.events.length === b.events.length &&
  a.events.every((event, n) => event === b.events[n]);

/** Splits events into messages of at most `maxBytes`; a single larger event gets its own message. */
function fragments(events: readonly Uint8Array[], maxBytes: number): Uint8Array[][] {
  const parts: Uint8Array[][] = [[]];
  let bytes = messageBytes;
  for (const event of events) {
    const part = parts.at(-1);
    if (part === undefined || (part.length > 0 && bytes + event.length > maxBytes)) {
      parts.push([event]);
      bytes = messageBytes + event.length;
    } else {
      part.push(event);
      bytes += event.length;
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
