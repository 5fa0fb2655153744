import { type Index, index } from '../numbers.ts';
import type { FollowerProgress } from './types.ts';

/** The share of the in-flight window that probes may use. It is small, because probes repeat the same entries. */
const probeShare = 1 / 16;

/**
 * What the leader knows of one follower's log.
 *
 *     probe      finds the last common entry: one append at a time, the next after a reply or a heartbeat round
 *     replicate  sends appends without waiting for replies, up to the in-flight limits
 *     snapshot   the follower needs compacted entries; nothing is sent until the snapshot has arrived or failed
 *
 * probe → replicate on the first acknowledgement; replicate → probe on a refusal or a lost connection.
 */
export class Progress {
  recentlyActive = false;
  /** The highest read round that the follower has confirmed. */
  readRound = 0;
  /** The highest commit index sent to the follower, limited to what its log contains. */
  commitSent = index(0);
  /** Whether an append may have been lost: the follower is probed even when there are no new entries. */
  needsProbe = false;
  readonly #inFlight = new Inflights();
  readonly #maxInFlight: number;
  readonly #maxInFlightBytes: number;
  /** Bytes of entry data in unanswered probes. */
  #probedBytes = 0;
  #match = index(0);
  #next: Index;
  #state: FollowerProgress['state'] = 'probe';
  #paused = false;
  #snapshotIndex = index(0);

  constructor(next: Index, maxInFlight: number, maxInFlightBytes = Number.POSITIVE_INFINITY) {
    this.#next = next;
    this.#maxInFlight = maxInFlight;
    this.#maxInFlightBytes = maxInFlightBytes;
  }

  get match(): Index {
    return this.#match;
  }

  get next(): Index {
    return this.#next;
  }

  get state(): FollowerProgress['state'] {
    return this.#state;
  }

  get isProbing(): boolean {
    return this.#state === 'probe';
  }

  get mayAppend(): boolean {
    if (this.#state === 'probe') return !this.#paused;
    return this.#state === 'replicate' && (this.needsProbe || !this.isFull);
  }

  /**
   * Whether the in-flight window is full. Appends are then empty, and their replies show whether earlier appends were
   * lost.
   */
  get isFull(): boolean {
    if (this.#state === 'probe') return this.#probedBytes >= probeShare * this.#maxInFlightBytes;
    return this.#inFlight.count >= this.#maxInFlight || this.#inFlight.bytes >= this.#maxInFlightBytes;
  }

  view(): FollowerProgress {
    const { recentlyActive } = this;
    return { match: this.#match, next: this.#next, state: this.#state, inFlight: this.#inFlight.count, recentlyActive };
  }

  /** Records that entries up to `last` were sent, with `bytes` of data. */
  appended(last: Index, bytes: number): void {
    this.needsProbe = false;
    if (this.#state === 'probe') this.#probe(bytes);
    else if (last >= this.#next) this.#replicate(last, bytes);
  }

  /** Records that the follower has all entries up to `last`. Stale replies change nothing. */
  accepted(last: Index, firstIndex: Index): void {
    if (last < this.#match) return;
    this.#match = last;
    this.#next = index(Math.max(this.#next, last + 1));
    this.#inFlight.release(last);
    const waitsForSnapshot = this.#state === 'snapshot' && last < this.#snapshotIndex && last + 1 < firstIndex;
    if (this.#state !== 'replicate' && !waitsForSnapshot) this.#become('replicate', last + 1);
  }

  /**
   * Records that the follower refused the entries after `refused`; `hint` is the last index where the logs may agree.
   * Returns false for stale replies.
   */
  rejected(refused: Index, hint: Index): boolean {
    if (this.#state === 'replicate') return this.#rejectedAhead(refused);
    if (this.#state === 'snapshot' || this.#next - 1 !== refused) return false;
    this.#next = index(Math.max(Math.min(refused, hint + 1), this.#match + 1));
    this.#paused = false;
    this.#probedBytes = 0;
    return true;
  }

  /** Records a heartbeat reply. Every message sent before the heartbeat has now either arrived or been lost. */
  answeredHeartbeat(last: Index): void {
    this.recentlyActive = true;
    this.#paused = false;
    if (this.#state !== 'replicate' || this.#match >= last) return;
    this.needsProbe = true;
  }

  unreachable(): void {
    if (this.#state === 'replicate') this.#become('probe', this.#match + 1);
  }

  snapshotStarted(at: Index): void {
    this.#become('snapshot', this.#next);
    this.#snapshotIndex = at;
  }

  /**
   * Continues probing only after a reply or the next heartbeat round, so that a failing snapshot is not sent in a loop.
   */
  snapshotEnded(arrived: boolean): void {
    if (this.#state !== 'snapshot') return;
    this.#become('probe', Math.max(this.#match, arrived ? this.#snapshotIndex : 0) + 1);
    this.#paused = true;
  }

  #probe(bytes: number): void {
    this.#paused = true;
    this.#probedBytes += bytes;
  }

  #replicate(last: Index, bytes: number): void {
    this.#next = index(last + 1);
    this.#inFlight.open(last, bytes);
  }

  #rejectedAhead(refused: Index): boolean {
    if (refused <= this.#match) return false;
    this.#become('probe', this.#match + 1);
    return true;
  }

  #become(state: FollowerProgress['state'], next: number): void {
    this.#state = state;
    this.#next = index(next);
    this.#paused = false;
    this.needsProbe = false;
    this.#probedBytes = 0;
    this.#inFlight.clear();
  }
}

/**
 * Tracks the number and size of items in flight. Each item ends at a log index. Items are appends to a follower,
 * uncommitted proposals, or entries handed out and not yet applied. Items are added in index order and released from
 * the front.
 */
export class Inflights {
  #last: Index[] = [];
  #sizes: number[] = [];
  #head = 0;
  #bytes = 0;

  get count(): number {
    return this.#last.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  open(last: Index, bytes: number): void {
    this.#last.push(last);
    this.#sizes.push(bytes);
    this.#bytes += bytes;
  }

  /** Releases all items that end at or before `upTo`. */
  release(upTo: Index): void {
    while (this.count > 0 && (this.#last[this.#head] ?? index(0)) <= upTo) this.#releaseFirst();
  }

  #releaseFirst(): void {
    this.#bytes -= this.#sizes[this.#head] ?? 0;
    this.#head += 1;
    if (this.#head * 2 >= this.#last.length) this.#compact();
  }

  clear(): void {
    this.#last = [];
    this.#sizes = [];
    this.#head = 0;
    this.#bytes = 0;
  }

  /** Drops the released half of the arrays, which keeps a release at amortized O(1). */
  #compact(): void {
    this.#last.splice(0, this.#head);
    this.#sizes.splice(0, this.#head);
    this.#head = 0;
  }
}
