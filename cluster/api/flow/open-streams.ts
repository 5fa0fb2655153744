import { grpcCodes } from '../../errors.ts';
import { electionMethods, lockMethods } from '../../wire/services.ts';
import type { ServedMethod } from '../context.ts';
import type { Status } from '../grpc-headers.ts';
import { maxCallsPerConnection, type StreamLimits } from '../limits.ts';

const waitingPaths: ReadonlySet<string> = new Set([lockMethods.lock.path, electionMethods.campaign.path]);

/** Whether a call may never end: a stream, or the wait for a lock or an election. All of these count as streams. */
export const isOpenEnded = (path: string, { kind }: ServedMethod): boolean =>
  kind !== 'unary' || waitingPaths.has(path);

/** The open streams of all connections together. */
export class StreamBudget {
  readonly limits: StreamLimits;
  /** --max-concurrent-streams */
  readonly maxConcurrent: number;
  count = 0;

  constructor(limits: StreamLimits, maxConcurrent: number) {
    this.limits = limits;
    this.maxConcurrent = maxConcurrent;
  }
}

/**
 * The open streams of one connection. A client queues the calls that exceed HTTP/2's concurrency limit. If streams
 * filled that limit, the queued calls would wait forever. So the limit grows with the number of streams, and a stream
 * is refused if it would take the last free slot.
 */
export class OpenStreams {
  readonly #all: StreamBudget;
  readonly #announce: (maxCalls: number) => void;
  #count = 0;
  #maxCalls: number;

  /** @param announce - sends a higher limit to the client */
  constructor(all: StreamBudget, announce: (maxCalls: number) => void) {
    this.#all = all;
    this.#announce = announce;
    this.#maxCalls = Math.min(all.maxConcurrent, maxCallsPerConnection);
  }

  /** The current limit for concurrent calls, including streams. */
  get maxCalls(): number {
    return this.#maxCalls;
  }

  /** The status with which to refuse another stream, or undefined if there is room for it. */
  get refusal(): Status | undefined {
    const { limits, maxConcurrent, count } = this.#all;
    if (this.#count >= Math.min(limits.perConnection, Math.max(1, maxConcurrent - 1)))
      return tooManyStreams(`this connection has ${this.#count}`);
    if (count >= limits.perMember && this.#count >= limits.alwaysAllowed)
      return tooManyStreams(`this member has ${count}, of which this connection has ${this.#count}`);
    return undefined;
  }

  /** Counts the stream until it closes. */
  add(stream: NodeJS.EventEmitter): void {
    this.#change(1);
    stream.once('close', () => this.#change(-1));
    // The limit grows in large steps, because Node closes a connection with over ten unacknowledged SETTINGS frames.
    const steps = Math.round(this.#count / maxCallsPerConnection);
    const wanted = Math.min(this.#all.maxConcurrent, (1 + steps) * maxCallsPerConnection);
    if (wanted <= this.#maxCalls) return;
    this.#maxCalls = wanted;
    this.#announce(wanted);
  }

  #change(by: number): void {
    this.#count += by;
    this.#all.count += by;
  }
}

const tooManyStreams = (detail: string): Status => ({
  code: grpcCodes.RESOURCE_EXHAUSTED,
  text: `too many open streams: ${detail}`,
});
