// Writes to one table that are not in LMDB yet. One overlay takes new writes while the previous one is being committed.

import { compareLatin1, keyToLatin1 } from '../../bytes.ts';
import type { RangeOptions } from '../../tables.ts';

/** Estimated overhead per write, for the memory limit: a Map slot, an object, a string header, a view. */
const writeBytes = 160;

/** The last write to a key. */
export interface Write {
  /** The key's bytes as a latin1 string. */
  readonly key: string;
  /** `null` marks a deletion. */
  value: Uint8Array | null;
  /** Whether the layers below contain the key. Their contents do not change while this overlay exists. */
  readonly existsBelow: boolean;
}

export class Overlay {
  /** One for each key, in order of arrival. */
  readonly writes: Write[] = [];
  readonly #index = new WriteIndex();
  /** In key order. Contains the writes that had arrived by the last call of `range`. */
  readonly #sorted: Write[] = [];
  #minKey: string | undefined;
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get(key: Uint8Array): Write | undefined {
    // Records are appended, so most reads of them end here, without creating a string.
    if (this.#minKey === undefined || compareLatin1(this.#minKey, key) > 0) return undefined;
    return this.#index.get(keyToLatin1(key));
  }

  /** @param existed - whether the table contained the key before this write */
  set(key: string, value: Uint8Array | null, existed: boolean): void {
    const write = this.#index.get(key) ?? this.#add(key, existed);
    this.#bytes += (value?.length ?? 0) - (write.value?.length ?? 0);
    write.value = value;
  }

  /** A new array, in the order of the range. */
  range({ from, to, reverse }: RangeOptions): Write[] {
    if (this.writes.length === 0) return [];
    this.#sort();
    const low = from === undefined ? 0 : lowerBound(this.#sorted, keyToLatin1(from));
    const high = to === undefined ? this.#sorted.length : lowerBound(this.#sorted, keyToLatin1(to));
    const writes = this.#sorted.slice(low, high);
    return reverse ? writes.reverse() : writes;
  }

  /** By how many rows this overlay changes the number of rows in the range. */
  countDelta(options: RangeOptions): number {
    let delta = 0;
    for (const { value, existsBelow } of this.range(options)) delta += Number(value !== null) - Number(existsBelow);
    return delta;
  }

  /** Adds the contents of the overlay directly above. */
  absorb(newer: Overlay): void {
    for (const { key, value, existsBelow } of newer.writes) this.set(key, value, existsBelow);
  }

  #add(key: string, existsBelow: boolean): Write {
    const write: Write = { key, value: null, existsBelow };
    this.writes.push(write);
    this.#index.add(write);
    this.#bytes += key.length + writeBytes;
    if (this.#minKey === undefined || key < this.#minKey) this.#minKey = key;
    return write;
  }

  /**
   * Merges new writes into `#sorted` from the back. Each sorted write moves at most once, and writes that sort before
   * all new keys do not move.
   */
  #sort(): void {
    const sorted = this.#sorted;
    const added = this.writes.slice(sorted.length).sort((a, b) => (a.key < b.key ? -1 : 1));
    let unmoved = sorted.length;
    for (const write of added) sorted.push(write);
    let free = sorted.length;
    for (const write of added.reverse()) {
      const position = lowerBound(sorted, write.key, unmoved);
      while (unmoved > position) sorted[--free] = sorted[--unmoved] as Write;
      sorted[--free] = write;
    }
  }
}

/** An ascending run of fewer writes is replaced by a new run when a smaller key arrives. */
const minRunWrites = 16;

/**
 * Finds writes by key. Records and the keys of a deleted range arrive in order, and appending them is cheaper than
 * hashing.
 */
class WriteIndex {
  readonly #run: Write[] = [];
  readonly #others = new Map<string, Write>();

  get(key: string): Write | undefined {
    const found = this.#run.at(lowerBound(this.#run, key));
    return found?.key === key ? found : this.#others.get(key);
  }

  add(write: Write): void {
    const last = this.#run.at(-1);
    if (last === undefined || last.key < write.key) {
      this.#run.push(write);
    } else if (this.#run.length >= minRunWrites) {
      this.#others.set(write.key, write);
    } else {
      for (const earlier of this.#run.splice(0, minRunWrites, write)) this.#others.set(earlier.key, earlier);
    }
  }
}

/** The number of writes among the first `length` whose key is smaller. */
function lowerBound(sorted: readonly Write[], key: string, length = sorted.length): number {
  if (length === 0 || (sorted[length - 1] as Write).key < key) return length;
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as Write).key < key) low = middle + 1;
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
