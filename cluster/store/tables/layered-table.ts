import assert from 'node:assert/strict';
import type { Database, Transaction } from 'lmdb';
import { compareSlices, copyBytes } from '../../bytes.ts';
import { maxTableKeyBytes, type RangeOptions, type Table } from '../../tables.ts';
import { hashOfRow } from '../inspection/row-hash.ts';
import { firstKey, Overlay, rowRange } from './overlay.ts';
import type { PackedWrites, Write } from './packed-writes.ts';

export type LmdbTable = Database<Uint8Array, Uint8Array>;
type Row = readonly [key: Uint8Array, value: Uint8Array];

/** Called before each write; writes are only allowed inside a transaction. */
interface WriteGuard {
  beforeWrite(): void;
}

const isEmptyRange = ({ from, to }: RangeOptions): boolean =>
  from !== undefined && to !== undefined && Buffer.compare(from, to) >= 0;

/**
 * A table in three layers: new writes (`top`), writes being committed (`committing`), and LMDB. The topmost layer that
 * has a key takes precedence.
 */
export class LayeredTable implements Table {
  readonly name: string;
  readonly #guard: WriteGuard;
  #top = new Overlay();
  #committing: Overlay | undefined;
  #rows: LmdbTable | undefined;
  /** LMDB's state before `committing` is written. Reads use it, so that they do not see the rows arrive. */
  #before: Transaction | undefined;
  #sum: number;
  /** Starts with an upper bound of all keys ever written. It is looked up by the first write. */
  readonly #last = Buffer.alloc(maxTableKeyBytes);
  #lastLength: number | undefined;

  /** `rows` is undefined until the table's first commit; `sum` is the sum of its row hashes. */
  constructor(name: string, rows: LmdbTable | undefined, sum: number, guard: WriteGuard) {
    this.name = name;
    this.#rows = rows;
    this.#sum = sum;
    this.#guard = guard;
  }

  /** The sum of the hashes of all current rows, in all layers. */
  get sum(): number {
    return this.#sum;
  }

  get bytes(): number {
    return this.#top.bytes + (this.#committing?.bytes ?? 0);
  }

  get dirty(): boolean {
    return this.#top.writes.length > 0;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const write = this.#top.find(key);
    if (write !== undefined) return this.#top.writes.value(write);
    const committing = this.#committing?.find(key);
    return committing === undefined ? this.#rows?.get(key) : this.#committing?.writes.value(committing);
  }

  put(key: Uint8Array, value: Uint8Array, previous?: Uint8Array | null): void {
    this.#write(key, value, previous);
  }

  delete(key: Uint8Array, previous?: Uint8Array): void {
    this.#write(key, null, previous);
  }

  range(options: RangeOptions = {}): Iterable<Row> {
    let rows = readRows(this.#rows, options);
    for (const overlay of [this.#committing, this.#top]) {
      const writes = overlay?.range(options) ?? [];
      if (overlay !== undefined && writes.length > 0)
        rows = mergeRows(overlay.writes, writes, rows, options.reverse ? -1 : 1);
    }
    return rows;
  }

  count(options: RangeOptions = {}): number {
    if (isEmptyRange(options)) return 0;
    const { from, to } = options;
    const pinned = this.#before === undefined ? {} : { transaction: this.#before };
    const stored = this.#rows?.getKeysCount({ start: from ?? firstKey, ...(to && { end: to }), ...pinned }) ?? 0;
    return stored + (this.#committing?.countDelta(options) ?? 0) + this.#top.countDelta(options);
  }

  /** Starts committing the top layer. `before` is a read transaction that does not see the commit. */
  freeze(before: Transaction): void {
    this.#committing = this.#top;
    this.#top = new Overlay();
    this.#before = before;
  }

  /** Writes the committing layer to LMDB, inside the caller's batch. */
  writeOut(): void {
    const rows = this.#rows;
    assert(rows !== undefined && this.#committing !== undefined);
    this.#committing.writes.forEach((key, value) => {
      void (value === undefined ? rows.remove(key) : rows.put(key, value));
    });
  }

  /** The LMDB table; undefined before the first commit. */
  get rows(): LmdbTable | undefined {
    return this.#rows;
  }

  set rows(rows: LmdbTable) {
    this.#rows = rows;
  }

  /** Call after a successful commit. */
  settle(): void {
    this.#committing = undefined;
    this.#before = undefined;
  }

  /** Call after a failed commit. Merges the layer back, to be committed again together with later writes. */
  restore(): void {
    const kept = new Overlay();
    if (this.#committing !== undefined) kept.absorb(this.#committing);
    kept.absorb(this.#top);
    this.#top = kept;
    this.settle();
  }

  #write(key: Uint8Array, value: Uint8Array | null, previous: Uint8Array | null | undefined): void {
    if (key.length === 0 || key.length > maxTableKeyBytes) assert.fail(`a table key of ${key.length} bytes`);
    this.#guard.beforeWrite();
    this.#lastLength ??= copyBytes(this.#lastKey(), this.#last, 0);
    const isAppended = compareSlices(key, 0, key.length, this.#last, 0, this.#lastLength) > 0;
    if (isAppended) this.#lastLength = copyBytes(key, this.#last, 0);
    const old = isAppended || previous === null ? undefined : (previous ?? this.get(key));
    if (old !== undefined) this.#sum = (this.#sum - hashOfRow(key, old)) | 0;
    if (value !== null) this.#sum = (this.#sum + hashOfRow(key, value)) | 0;
    this.#top.set(key, value, old !== undefined);
  }

  #lastKey(): Uint8Array {
    for (const [key] of this.range({ reverse: true })) return key;
    return new Uint8Array(0);
  }
}

/** The rows of a range in LMDB. */
export function* readRows(
  rows: LmdbTable | undefined,
  options: RangeOptions,
  transaction?: Transaction,
): Iterable<Row> {
  if (rows === undefined || isEmptyRange(options)) return;
  const range = transaction === undefined ? rowRange(options) : { transaction, ...rowRange(options) };
  for (const { key, value } of rows.getRange(range)) yield [key as Uint8Array, value];
}

/** Merges two sequences in the same direction; a write hides the row with the same key. */
function* mergeRows(
  writes: PackedWrites,
  sorted: readonly Write[],
  below: Iterable<Row>,
  direction: 1 | -1,
): Generator<Row> {
  let next = 0;
  for (const row of below) {
    let order = -1;
    for (; order < 0 && next < sorted.length; next++) {
      const write = sorted[next] as Write;
      order = direction * writes.compareToKey(write, row[0]);
      if (order > 0) break;
      const value = writes.value(write);
      if (value !== undefined) yield [order === 0 ? row[0] : writes.key(write), value];
    }
    if (order !== 0) yield row;
  }
  for (; next < sorted.length; next++) {
    const write = sorted[next] as Write;
    const value = writes.value(write);
    if (value !== undefined) yield [writes.key(write), value];
  }
}
