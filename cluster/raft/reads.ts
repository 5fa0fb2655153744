import { type Index, index, type MemberId } from '../numbers.ts';

/** Further reads are refused while this many are waiting. */
const maxWaiting = 16_384;

export interface ReadIndexRequest {
  readonly from: MemberId;
  readonly context: number;
}

interface Round {
  readonly number: number;
  /** The commit index when the round started. */
  index: Index;
  readonly reads: ReadIndexRequest[];
}

interface ConfirmedRound {
  readonly index: Index;
  readonly reads: readonly ReadIndexRequest[];
}

/**
 * Reads that wait for confirmation that this leader still leads (thesis 6.4). Reads that arrive between two Readys
 * share a round of heartbeats; a reply to a round also confirms earlier rounds. No round starts before the first commit
 * of the leader's term, which tells it the commit index.
 */
export class ReadIndexQueue {
  #open: Round = { number: 1, index: index(0), reads: [] };
  #started: Round[] = [];
  #waiting = 0;

  /** The number of the round to send in heartbeats, or 0 if no read is waiting. */
  get round(): number {
    return this.#started.length === 0 ? 0 : this.#open.number - 1;
  }

  get hasOpen(): boolean {
    return this.#open.reads.length > 0;
  }

  /** Returns false when too many reads wait. */
  ask(read: ReadIndexRequest): boolean {
    if (this.#waiting >= maxWaiting) return false;
    this.#waiting += 1;
    this.#open.reads.push(read);
    return true;
  }

  /** Starts a round for the collected reads. They will see all entries up to `commit`. */
  start(commit: Index): void {
    this.#open.index = commit;
    this.#started.push(this.#open);
    this.#open = { number: this.#open.number + 1, index: index(0), reads: [] };
  }

  /** Removes and returns the rounds up to `round`, which a quorum has confirmed. */
  confirm(round: number): readonly ConfirmedRound[] {
    const pending = this.#started.findIndex(({ number }) => number > round);
    const confirmed = this.#started.splice(0, pending < 0 ? this.#started.length : pending);
    for (const { reads } of confirmed) this.#waiting -= reads.length;
    return confirmed;
  }

  waiting(): readonly ReadIndexRequest[] {
    return [...this.#started, this.#open].flatMap(({ reads }) => reads);
  }
}

interface Waiting {
  readonly context: number;
  readonly deadline: number;
}

/**
 * Reads forwarded to the leader. Each gets its own number on the wire, counted from a random start, so that a reply to
 * a read from before a restart cannot confirm a read after it.
 */
export class ForwardedReads {
  readonly #maxTicks: number;
  readonly #waiting = new Map<number, Waiting>();
  #next: number;
  #now = 0;

  constructor(maxTicks: number, random: () => number) {
    this.#maxTicks = maxTicks;
    this.#next = Math.floor(random() * 2 ** 48);
  }

  /** Returns the number to send to the leader. */
  add(context: number): number {
    this.#next += 1;
    this.#waiting.set(this.#next, { context, deadline: this.#now + this.#maxTicks });
    return this.#next;
  }

  /** Returns undefined when the read has timed out. */
  answer(asked: number): number | undefined {
    const waiting = this.#waiting.get(asked);
    this.#waiting.delete(asked);
    return waiting?.context;
  }

  /** Returns the contexts of reads that timed out because the request or its reply was lost. */
  tick(): readonly number[] {
    this.#now += 1;
    const lost: number[] = [];
    for (const [asked, { context, deadline }] of this.#waiting) {
      if (deadline > this.#now) break;
      this.#waiting.delete(asked);
      lost.push(context);
    }
    return lost;
  }

  drain(): readonly number[] {
    const lost = [...this.#waiting.values()].map(({ context }) => context);
    this.#waiting.clear();
    return lost;
  }
}
