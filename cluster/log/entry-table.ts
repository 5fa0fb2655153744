import assert from 'node:assert/strict';
import { type Index, type Term, index as toIndex } from '../numbers.ts';
import type { Segment } from './segment.ts';

const initialCapacity = 1024;

/** The position and size of each log entry, in eight bytes per entry. Terms and segments are stored as runs. */
export class EntryTable {
  #first: Index;
  #count = 0;
  /** Array slots at the front that belonged to dropped entries. */
  #skipped = 0;
  #offsets = new Uint32Array(initialCapacity);
  #lengths = new Uint32Array(initialCapacity);
  #terms = new RunLengthMap<Term>();
  #segments = new RunLengthMap<Segment>();

  constructor(first: Index) {
    this.#first = first;
  }

  get first(): Index {
    return this.#first;
  }

  get last(): Index {
    return toIndex(this.#first + this.#count - 1);
  }

  has(index: number): boolean {
    return index >= this.#first && index <= this.last;
  }

  /** Adds an entry, and removes entries with the same or a higher index. */
  add(index: Index, term: Term, segment: Segment, offset: number, length: number): void {
    assert(index >= this.#first && index <= this.last + 1, `entry ${index} after ${this.last} leaves a gap`);
    this.#count = index - this.#first;
    this.#terms.set(index, term);
    this.#segments.set(index, segment);
    const slot = this.#skipped + this.#count;
    if (slot === this.#offsets.length) this.#makeRoom();
    this.#offsets[this.#skipped + this.#count] = offset;
    this.#lengths[this.#skipped + this.#count] = length;
    this.#count += 1;
  }

  /** Removes the entries up to and including `index`, which may be beyond the last one. */
  dropThrough(index: number): void {
    if (index < this.#first) return;
    if (index >= this.last) {
      this.clear(toIndex(index + 1));
      return;
    }
    const dropped = index + 1 - this.#first;
    this.#skipped += dropped;
    this.#count -= dropped;
    this.#first = toIndex(index + 1);
    this.#terms.dropBefore(this.#first);
    this.#segments.dropBefore(this.#first);
  }

  /** Removes all entries; the next one will be `first`. */
  clear(first: Index): void {
    this.#first = first;
    this.#count = 0;
    this.#skipped = 0;
    this.#terms = new RunLengthMap();
    this.#segments = new RunLengthMap();
  }

  term(index: number): Term | undefined {
    return this.has(index) ? this.#terms.at(index) : undefined;
  }

  segment(index: number): Segment {
    const segment = this.has(index) ? this.#segments.at(index) : undefined;
    assert(segment !== undefined, `entry ${index} is not in the table`);
    return segment;
  }

  offset(index: number): number {
    return this.#offsets[this.#skipped + index - this.#first] ?? 0;
  }

  /** The size of the entry's data in bytes. */
  length(index: number): number {
    return this.#lengths[this.#skipped + index - this.#first] ?? 0;
  }

  /** Reuses the space of dropped entries when it is at least half of the arrays, otherwise doubles them. */
  #makeRoom(): void {
    const capacity = this.#skipped * 2 >= this.#offsets.length ? this.#offsets.length : this.#offsets.length * 2;
    this.#offsets = this.#moved(this.#offsets, capacity);
    this.#lengths = this.#moved(this.#lengths, capacity);
    this.#skipped = 0;
  }

  #moved(values: Uint32Array, capacity: number): Uint32Array<ArrayBuffer> {
    const moved = new Uint32Array(capacity);
    moved.set(values.subarray(this.#skipped, this.#skipped + this.#count));
    return moved;
  }
}

/** Stores values that stay the same over many indexes, such as terms and segments, as runs. */
export class RunLengthMap<Value> {
  readonly #runs: { readonly from: number; readonly value: Value }[] = [];

  /** Sets the value for all indexes from `from` on. */
  set(from: number, value: Value): void {
    this.truncate(from);
    const last = this.#runs.at(-1);
    if (last === undefined || last.value !== value) this.#runs.push({ from, value });
  }

  at(index: number): Value | undefined {
    const slot = this.#slotOf(index);
    return slot < 0 ? undefined : this.#runs[slot]?.value;
  }

  /** Removes the values for `from` and above. */
  truncate(from: number): void {
    while ((this.#runs.at(-1)?.from ?? -1) >= from) this.#runs.pop();
  }

  /** Removes runs that end before `index`. */
  dropBefore(index: number): void {
    const slot = this.#slotOf(index);
    if (slot > 0) this.#runs.splice(0, slot);
  }

  /** The run that contains `index`: usually the last one, otherwise found by binary search. */
  #slotOf(index: number): number {
    let low = 0;
    let high = this.#runs.length - 1;
    if ((this.#runs[high]?.from ?? 0) <= index) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#runs[middle]?.from ?? 0) <= index) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}
