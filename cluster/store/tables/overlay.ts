// Writes to one table that are not in LMDB yet. One overlay takes new writes while the previous one is being committed.

import type { RangeOptions } from '../../tables.ts';
import { PackedWrites, type Write } from './packed-writes.ts';
import { WriteIndex } from './write-index.ts';

/** Estimated memory per write besides its bytes: its entries in the indexes, and lmdb-js's objects during the commit. */
const writeBytes = 136;

export class Overlay {
  /** The last write to each key. The layers below do not change while this overlay exists. */
  readonly writes = new PackedWrites();
  readonly #index = new WriteIndex(this.writes);
  /** In key order. Contains the writes that had arrived by the last call of `range`. */
  readonly #sorted: Write[] = [];

  get bytes(): number {
    return this.writes.bytes + this.writes.length * writeBytes;
  }

  find(key: Uint8Array): Write | undefined {
    return this.#index.find(key);
  }

  /**
   * @param value - `null` marks a deletion
   * @param existed - whether the table contained the key before this write
   */
  set(key: Uint8Array, value: Uint8Array | null, existed: boolean): void {
    this.writes.setValue(this.#index.find(key) ?? this.#index.add(key, existed), value);
  }

  /** A new array, in the order of the range. */
  range({ from, to, reverse }: RangeOptions): Write[] {
    if (this.writes.length === 0) return [];
    this.#sort();
    const low = from === undefined ? 0 : this.#positionOf(from);
    const high = to === undefined ? this.#sorted.length : this.#positionOf(to);
    const writes = this.#sorted.slice(low, high);
    return reverse ? writes.reverse() : writes;
  }

  /** By how many rows this overlay changes the number of rows in the range. */
  countDelta(options: RangeOptions): number {
    const { writes } = this;
    let delta = 0;
    for (const write of this.range(options)) delta += Number(!writes.isDeletion(write)) - Number(writes.existed(write));
    return delta;
  }

  /** Adds the contents of the overlay directly above. */
  absorb(newer: Overlay): void {
    newer.writes.forEach((key, value, existed) => {
      this.set(key, value ?? null, existed);
    });
  }

  #positionOf(key: Uint8Array): number {
    return lowerBound(this.#sorted, (write) => this.writes.compareToKey(write, key));
  }

  /**
   * Merges new writes into `#sorted` from the back. Each sorted write moves at most once, and writes that sort before
   * all new keys do not move.
   */
  #sort(): void {
    const { writes } = this;
    const sorted = this.#sorted;
    let unmoved = sorted.length;
    for (let write = unmoved; write < writes.length; write++) sorted.push(write);
    const added = sorted.slice(unmoved).sort((a, b) => writes.compare(b, a));
    let free = sorted.length;
    for (const write of added) {
      const position = lowerBound(sorted, (other) => writes.compare(other, write), unmoved);
      while (unmoved > position) sorted[--free] = sorted[--unmoved] as Write;
      sorted[--free] = write;
    }
  }
}

/** The number of writes among the first `length` of `sorted` for which `compare` is negative. */
function lowerBound(sorted: readonly Write[], compare: (write: Write) => number, length = sorted.length): number {
  if (length === 0 || compare(sorted[length - 1] as Write) < 0) return length;
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compare(sorted[middle] as Write) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Used when a range has no start: no key is smaller. */
export const firstKey = Buffer.from([0]);

/** Converts a range to LMDB's options. A reverse range starts at the excluded end. */
export const rowRange = ({ from, to, reverse = false }: RangeOptions) =>
  reverse
    ? { reverse, end: from ?? firstKey, inclusiveEnd: true, ...(to && { start: to, exclusiveStart: true }) }
    : { reverse, start: from ?? firstKey, ...(to && { end: to }) };
