import { strict as assert } from 'node:assert';
import { type Index, type MemberId, noMember } from '../numbers.ts';

/** A leadership transfer in progress (thesis 3.10); aborted after an election timeout. */
export class LeadershipTransfer {
  readonly #maxTicks: number;
  #transferee: MemberId = noMember;
  #elapsed = 0;
  #maySend = false;

  constructor(maxTicks: number) {
    this.#maxTicks = maxTicks;
  }

  get transferee(): MemberId {
    return this.#transferee;
  }

  get isUnderWay(): boolean {
    return this.#transferee !== noMember;
  }

  /** Repeating the current transferee does not extend the time. */
  begin(to: MemberId): void {
    if (to === this.#transferee) return;
    this.#transferee = to;
    this.#elapsed = 0;
    this.#maySend = true;
  }

  /** Records a reply from the transferee. `timeout-now` may then be sent again, in case it was lost. */
  replied(): void {
    this.#maySend = true;
  }

  /** Whether to send `timeout-now`. `match`: the last index that the transferee is known to have. */
  isTimeoutNowDue(match: Index | undefined, last: Index): boolean {
    return this.isUnderWay && this.#maySend && match === last;
  }

  timeoutNowSent(): void {
    this.#maySend = false;
  }

  tick(): void {
    this.#elapsed += 1;
    if (this.#elapsed >= this.#maxTicks) this.abort();
  }

  abort(): void {
    this.#transferee = noMember;
  }
}

/** Further membership changes are refused while this many are queued. */
const maxWaiting = 64;

/**
 * The leader's queue of membership changes. The next one is appended once this member has applied the previous change
 * and the first entry of the leader's term (README.md explains why).
 */
export class MembershipChangeQueue {
  readonly #waiting: Uint8Array[] = [];
  #appliedFirst: Index;

  /** @param beginning - the index of the first entry of the leader's term */
  constructor(beginning: Index) {
    this.#appliedFirst = beginning;
  }

  /** Returns false when the queue is full. */
  add(change: Uint8Array): boolean {
    if (this.#waiting.length >= maxWaiting) return false;
    this.#waiting.push(change);
    return true;
  }

  isDue(applied: Index): boolean {
    return this.#waiting.length > 0 && applied >= this.#appliedFirst;
  }

  /** Takes the next change; call only when `isDue`. */
  take(): Uint8Array {
    const change = this.#waiting.shift();
    assert(change !== undefined, 'no change waits');
    return change;
  }

  appended(at: Index): void {
    this.#appliedFirst = at;
  }
}
