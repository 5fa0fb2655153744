import { ClusterError } from '../../errors.ts';
import { type Logger, RateLimitedLog } from '../../logger.ts';
import { closeStalled, type ResponseClient, stallRounds, type UnreadResponseLimits } from './stalls.ts';

/** The bytes reserved by a connection's small ranges, or by its large ones. */
interface Lane {
  bytes: number;
}

interface Reservation {
  readonly lane: Lane;
  bytes: number;
  /** Consecutive checks in which the client has read nothing; undefined while the response is being built. */
  stalledRounds: number | undefined;
}

interface WaitingRange {
  readonly bytes: number;
  /** How many periodic checks have found the range waiting. */
  rounds: number;
  resolve(): void;
  reject(error: Error): void;
}

const maxLoggedHolders = 5;

/** Identifies a call and its connection. */
export interface RangeCall {
  readonly unread: ResponseClient;
}

/**
 * Memory for ranges of several pages, from their first page until the client has read them. A range reserves its
 * estimated size, or waits without holding anything.
 *
 * One range at a time may exceed the budget, in order of arrival. So a range of any size is served eventually, and
 * ranges that fit need not wait behind it. For the same reason, each connection has separate limits for small and large
 * ranges.
 */
export class RangeBudget {
  readonly #limits: UnreadResponseLimits;
  readonly #logger: Logger;
  readonly #waitLog: RateLimitedLog;
  readonly #reservations = new Map<RangeCall, Reservation>();
  readonly #lanes = new WeakMap<ResponseClient, { readonly small: Lane; readonly large: Lane }>();
  /** The limit on calls per connection bounds the size of this map. */
  readonly #waiting = new Map<RangeCall, WaitingRange>();
  /** The sum of all reservations, including `#excess`. */
  #bytes = 0;
  /** The only reservation that may exceed the budget. */
  #excess: Reservation | undefined;
  #stallTimer: NodeJS.Timeout | undefined;

  constructor(limits: UnreadResponseLimits, logger: Logger) {
    this.#limits = limits;
    this.#logger = logger;
    this.#waitLog = new RateLimitedLog(logger);
  }

  /** Creates or enlarges the call's reservation. Returns false, and changes nothing, if there is no room. */
  tryReserve(call: RangeCall, bytes: number): boolean {
    const previous = this.#reservations.get(call);
    const lane = this.#laneFor(call.unread, bytes);
    if (lane !== previous?.lane && lane.bytes >= this.#limits.connectionBytes) return false;
    const otherExcess = this.#excess === previous ? undefined : this.#excess;
    const fits = this.#bytes - (previous?.bytes ?? 0) - (otherExcess?.bytes ?? 0) + bytes <= this.#limits.allBytes;
    if (!fits && otherExcess !== undefined) return false;
    if (previous !== undefined) this.#resize(previous, 0);
    const reservation = { lane, bytes: 0, stalledRounds: undefined };
    this.#resize(reservation, bytes);
    this.#reservations.set(call, reservation);
    this.#setExcess(fits ? otherExcess : reservation);
    if (previous !== undefined) this.#admitWaiting();
    return true;
  }

  /**
   * Gives up the call's reservation, and waits for a new one.
   * @throws {@link ClusterError} `cancelled` after `release`
   */
  reserve(call: RangeCall, bytes: number): Promise<void> {
    this.release(call);
    if (this.tryReserve(call, bytes)) return Promise.resolve();
    return new Promise((resolve, reject) => void this.#waiting.set(call, { bytes, rounds: 0, resolve, reject }));
  }

  /**
   * Reports how much of a complete response is left to send. After the first report, a client that does not read counts
   * as stalled.
   */
  sending(call: RangeCall, remainingBytes: number): void {
    const reservation = this.#reservations.get(call);
    if (reservation === undefined) return;
    reservation.stalledRounds = 0;
    this.#resize(reservation, remainingBytes);
    this.#admitWaiting();
  }

  /** Ends the call's reservation or wait, if it has one. */
  release(call: RangeCall): void {
    this.#waiting.get(call)?.reject(new ClusterError('cancelled', 'the range was cancelled while it was queued'));
    this.#waiting.delete(call);
    const reservation = this.#reservations.get(call);
    if (reservation === undefined) return;
    this.#reservations.delete(call);
    this.#resize(reservation, 0);
    if (reservation === this.#excess) this.#setExcess(undefined);
    this.#admitWaiting();
  }

  #laneFor(client: ResponseClient, bytes: number): Lane {
    let lanes = this.#lanes.get(client);
    if (lanes === undefined) {
      lanes = { small: { bytes: 0 }, large: { bytes: 0 } };
      this.#lanes.set(client, lanes);
    }
    return bytes < this.#limits.connectionBytes ? lanes.small : lanes.large;
  }

  #resize(reservation: Reservation, bytes: number): void {
    this.#bytes += bytes - reservation.bytes;
    reservation.lane.bytes += bytes - reservation.bytes;
    reservation.bytes = bytes;
  }

  #admitWaiting(): void {
    // Counting the oversized reservation within the budget too early would leave no room for small ranges. So it stays
    // separate until half of the budget is free.
    if (this.#bytes <= this.#limits.allBytes / 2) this.#setExcess(undefined);
    for (const [call, { bytes, resolve }] of this.#waiting) {
      if (!this.tryReserve(call, bytes)) continue;
      this.#waiting.delete(call);
      resolve();
    }
  }

  #setExcess(reservation: Reservation | undefined): void {
    this.#excess = reservation;
    if (reservation === undefined) return;
    this.#stallTimer ??= setInterval(() => {
      this.#logLongWaits();
      this.#closeStalled();
    }, this.#limits.stallMs / stallRounds).unref();
  }

  /** Logs which clients hold the most memory. Slow readers are not disconnected, so the operator has to find them. */
  #logLongWaits(): void {
    const waiting = [...this.#waiting.values()];
    for (const range of waiting) range.rounds += 1;
    if (!waiting.some(({ rounds }) => rounds > 1)) return;
    const held = new Map<string, number>();
    for (const [{ unread }, { bytes }] of this.#reservations)
      held.set(unread.remote, (held.get(unread.remote) ?? 0) + bytes);
    const holders = Array.from(held, ([remote, bytes]) => ({ 'remote-addr': remote, bytes }))
      .sort((a, b) => b.bytes - a.bytes)
      .slice(0, maxLoggedHolders);
    const message = 'ranges are waiting for memory';
    this.#waitLog.warn(message, { 'waiting-ranges': waiting.length, holders }, message);
  }

  #closeStalled(): void {
    for (const [call, reservation] of this.#reservations) {
      if (this.#excess === undefined || reservation.stalledRounds === undefined) continue;
      reservation.stalledRounds += 1;
      if (reservation.stalledRounds <= stallRounds) continue;
      closeStalled(call.unread, reservation.bytes, this.#logger);
      this.release(call);
    }
    if (this.#excess !== undefined) return;
    clearInterval(this.#stallTimer);
    this.#stallTimer = undefined;
  }
}
