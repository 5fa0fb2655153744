/** Measurements lose half their weight whenever their sum exceeds this time. */
const memoryMs = 400;
/** One slow entry, such as a large deletion, says little about the next ones. */
const maxEntryMs = 50;
const windowBytesMin = 64 << 10;
/** A member that spends less than this share of its time on applying is waiting for something else. */
const busyShare = 1 / 4;

/**
 * Limits a member's proposals in flight to what it applies in one heartbeat interval. A linearizable read waits for all
 * committed entries, so on an overloaded member, writes have to queue before they enter the log.
 *
 * The window widens while it is full although the member is not busy applying: slow disks and links need more proposals
 * in flight.
 */
export class ApplyWindow {
  readonly #tickMs: number;
  #measuredBytes = 0;
  #measuredMs = 0;
  #msInTick = 0;
  #widening = 1;

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  get bytes(): number {
    if (this.#measuredMs === 0) return Number.POSITIVE_INFINITY;
    const bytesPerTick = (this.#tickMs * this.#measuredBytes) / this.#measuredMs;
    return this.#widening * Math.max(bytesPerTick, windowBytesMin);
  }

  /** Call for each applied entry. */
  record(bytes: number, tookMs: number): void {
    this.#msInTick += tookMs;
    this.#measuredBytes += bytes;
    this.#measuredMs += Math.min(tookMs, maxEntryMs);
    if (this.#measuredMs <= memoryMs) return;
    this.#measuredBytes /= 2;
    this.#measuredMs /= 2;
  }

  tick(isFull: boolean): void {
    const isTooNarrow = isFull && this.#msInTick < busyShare * this.#tickMs;
    this.#widening = isTooNarrow ? this.#widening + 1 : Math.max(1, this.#widening / 2);
    this.#msInTick = 0;
  }
}
