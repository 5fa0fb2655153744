import type { LeaseId } from '../numbers.ts';
import type { LeaseCheckpoint } from '../operations/action.ts';
import type { Lease, LeaseObserver } from './leases.ts';

/**
 * Leases with a longer TTL get a checkpoint of their remaining time at this interval, so that a new leader does not
 * reset them to the full TTL.
 */
const checkpointMs = 300_000;

interface Timer {
  readonly id: LeaseId;
  readonly seconds: number;
  deadline: number;
  checkpointAt: number;
  /** Whether the log has a checkpoint of the lease, or a checkpoint is being proposed. */
  checkpointed: boolean;
  /**
   * Whether `due` has returned the lease as expired. Its revocation may be in the log, so it must never be extended.
   */
  isExpired: boolean;
  /** The sort key in the heap; never later than `deadline` and `checkpointAt`. */
  wakesAt: number;
}

export interface DueLeases {
  readonly expired: readonly LeaseId[];
  readonly checkpoints: readonly LeaseCheckpoint[];
}

/**
 * The expiry times of leases, by the leader's clock; followers have none. Renewing a lease only changes its deadline.
 * Its position in the heap is corrected when it reaches the top, so a renewal costs a single lookup.
 */
export class LeaseDeadlines implements LeaseObserver {
  readonly #now: () => number;
  readonly #timers = new Map<LeaseId, Timer>();
  readonly #heap = new Heap<Timer>((a, b) => a.wakesAt < b.wakesAt);
  #leading = false;

  /** @param now - milliseconds since some fixed point; never decreases */
  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Starts all leases with their remaining time plus `extendMs`, because clients could not renew them during the
   * election.
   */
  lead(leases: Iterable<Lease>, extendMs: number): void {
    this.follow();
    this.#leading = true;
    for (const lease of leases) this.#add(lease, extendMs);
  }

  /**
   * Extends all leases by `ms`, a period in which they could not be renewed. No lease gets more than its TTL from now.
   */
  extend(ms: number): void {
    const now = this.#now();
    for (const timer of this.#timers.values()) {
      if (timer.isExpired) continue;
      timer.deadline = Math.max(timer.deadline, Math.min(timer.deadline + ms, now + timer.seconds * 1000));
    }
  }

  follow(): void {
    this.#leading = false;
    this.#timers.clear();
    this.#heap.clear();
  }

  granted(lease: Lease): void {
    if (this.#leading) this.#add(lease, 0);
  }

  revoked(id: LeaseId): void {
    this.#timers.delete(id);
  }

  replaced(): void {
    this.follow();
  }

  /** Undefined when the lease does not exist; 0 or less while it is being revoked. */
  remainingMs(id: LeaseId): number | undefined {
    const timer = this.#timers.get(id);
    return timer && timer.deadline - this.#now();
  }

  /** Sorts leases by expiry time. A follower does not know those times, and keeps the given order. */
  inOrder(leases: readonly Lease[]): readonly Lease[] {
    if (!this.#leading) return leases;
    return leases
      .map((lease) => ({ lease, deadline: this.#timers.get(lease.id)?.deadline ?? 0 }))
      .sort((a, b) => a.deadline - b.deadline)
      .map(({ lease }) => lease);
  }

  /**
   * Returns the given leases that have a checkpoint in the log, and unmarks them. The caller must clear their
   * checkpoints in the log.
   */
  takeCheckpointed(ids: readonly LeaseId[]): readonly LeaseId[] {
    return ids.filter((id) => {
      const timer = this.#timers.get(id);
      const taken = timer?.checkpointed ?? false;
      if (timer !== undefined) timer.checkpointed = false;
      return taken;
    });
  }

  /** Marks the leases again, because clearing their checkpoints failed. */
  giveBackCheckpointed(ids: readonly LeaseId[]): void {
    for (const id of ids) {
      const timer = this.#timers.get(id);
      if (timer !== undefined) timer.checkpointed = true;
    }
  }

  /** Restarts a lease that has not expired. Returns its time to live in seconds; undefined when it does not exist. */
  renew(id: LeaseId): number | undefined {
    const timer = this.#timers.get(id);
    if (timer === undefined) return undefined;
    this.#begin(timer, timer.seconds * 1000);
    return timer.seconds;
  }

  /**
   * Returns up to `max` leases that have expired or need a checkpoint. An expired lease is returned only once, unless
   * it is postponed.
   */
  due(max: number): DueLeases {
    const now = this.#now();
    const expired: LeaseId[] = [];
    const checkpoints: LeaseCheckpoint[] = [];
    while (expired.length + checkpoints.length < max) {
      const timer = this.#heap.first;
      if (timer === undefined || timer.wakesAt > now) break;
      this.#heap.pop();
      if (this.#timers.get(timer.id) !== timer) continue;
      timer.isExpired = timer.deadline <= now;
      if (timer.isExpired) expired.push(timer.id);
      else {
        if (timer.checkpointAt <= now) checkpoints.push(this.#checkpoint(timer, now));
        this.#push(timer);
      }
    }
    return { expired, checkpoints };
  }

  /** Makes `due` return the leases again after `ms`, because revoking them failed. */
  postpone(ids: readonly LeaseId[], ms: number): void {
    for (const id of ids) {
      const timer = this.#timers.get(id);
      if (timer === undefined) continue;
      timer.wakesAt = this.#now() + ms;
      this.#heap.push(timer);
    }
  }

  #add({ id, seconds, remainingSeconds }: Lease, extendMs: number): void {
    const left = remainingSeconds > 0 ? remainingSeconds : seconds;
    const timer = {
      id,
      seconds,
      deadline: 0,
      checkpointAt: 0,
      checkpointed: remainingSeconds > 0,
      isExpired: false,
      wakesAt: 0,
    };
    this.#begin(timer, left * 1000 + extendMs);
    this.#timers.set(id, timer);
    this.#push(timer);
  }

  #begin(timer: Timer, leftMs: number): void {
    const now = this.#now();
    timer.deadline = now + leftMs;
    timer.checkpointAt = leftMs > checkpointMs ? now + checkpointMs : Number.POSITIVE_INFINITY;
  }

  #push(timer: Timer): void {
    timer.wakesAt = Math.min(timer.deadline, timer.checkpointAt);
    this.#heap.push(timer);
  }

  #checkpoint(timer: Timer, now: number): LeaseCheckpoint {
    const leftMs = timer.deadline - now;
    timer.checkpointed = true;
    timer.checkpointAt = leftMs > checkpointMs ? now + checkpointMs : Number.POSITIVE_INFINITY;
    return { id: timer.id, seconds: Math.min(timer.seconds, Math.ceil(leftMs / 1000)) };
  }
}

class Heap<Item> {
  readonly #isBefore: (a: Item, b: Item) => boolean;
  readonly #items: Item[] = [];

  constructor(isBefore: (a: Item, b: Item) => boolean) {
    this.#isBefore = isBefore;
  }

  get first(): Item | undefined {
    return this.#items[0];
  }

  push(item: Item): void {
    let at = this.#items.length;
    while (at > 0) {
      const above = (at - 1) >> 1;
      const parent = this.#items[above] as Item;
      if (!this.#isBefore(item, parent)) break;
      this.#items[at] = parent;
      at = above;
    }
    this.#items[at] = item;
  }

  pop(): Item | undefined {
    const first = this.#items[0];
    const last = this.#items.pop();
    if (last !== undefined && this.#items.length > 0) this.#sink(last);
    return first;
  }

  clear(): void {
    this.#items.length = 0;
  }

  #sink(item: Item): void {
    const { length } = this.#items;
    let at = 0;
    for (;;) {
      let below = 2 * at + 1;
      if (below >= length) break;
      const right = below + 1;
      if (right < length && this.#isBefore(this.#items[right] as Item, this.#items[below] as Item)) below = right;
      const child = this.#items[below] as Item;
      if (!this.#isBefore(child, item)) break;
      this.#items[at] = child;
      at = below;
    }
    this.#items[at] = item;
  }
}
