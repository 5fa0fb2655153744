import { grpcCodes } from '../../errors.ts';
import { electionMethods, lockMethods } from '../../wire/services.ts';
import type { ServedMethod } from '../context.ts';
import type { Status } from '../grpc-headers.ts';
import type { StreamLimits } from '../limits.ts';

const waitingPaths: ReadonlySet<string> = new Set([lockMethods.lock.path, electionMethods.campaign.path]);

/** Whether a call may never end: a stream, or the wait for a lock or an election. All of these count as streams. */
export const isOpenEnded = (path: string, { kind }: ServedMethod): boolean =>
  kind !== 'unary' || waitingPaths.has(path);

/** The open HTTP/2 streams of one kind, on all connections together. */
export class StreamBudget {
  readonly kind: 'streams' | 'calls';
  readonly limits: StreamLimits;
  count = 0;

  constructor(kind: 'streams' | 'calls', limits: StreamLimits) {
    this.kind = kind;
    this.limits = limits;
  }
}

/** One connection's part of a `StreamBudget`. */
export class OpenStreams {
  readonly #all: StreamBudget;
  #count = 0;

  constructor(all: StreamBudget) {
    this.#all = all;
  }

  get count(): number {
    return this.#count;
  }

  /** The status with which to refuse another stream, or undefined if there is room for it. */
  get refusal(): Status | undefined {
    const { limits, count } = this.#all;
    if (this.#count >= limits.perConnection) return this.#tooMany(`this connection has ${this.#count}`);
    if (count >= limits.perMember && this.#count >= limits.alwaysAllowed)
      return this.#tooMany(`this member has ${count}, of which this connection has ${this.#count}`);
    return undefined;
  }

  /** Counts the stream until it closes. */
  add(stream: NodeJS.EventEmitter): void {
    this.#count += 1;
    this.#all.count += 1;
    stream.on('close', this.#remove);
  }

  readonly #remove = (): void => {
    this.#count -= 1;
    this.#all.count -= 1;
  };

  #tooMany(detail: string): Status {
    return { code: grpcCodes.RESOURCE_EXHAUSTED, text: `too many open ${this.#all.kind}: ${detail}` };
  }
}
