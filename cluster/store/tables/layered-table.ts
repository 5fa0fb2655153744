import assert from 'node:assert/strict';
import type { Database, Transaction } from 'lmdb';
import { asBuffer, keyFromLatin1, keyToLatin1 } from '../../bytes.js';
import { type RangeOptions, type Table, tableKeyBytesMax } from '../../tables.js';
import { hashOfRow } from '../inspection/row-hash.js';
import { firstKey, Overlay, rowRange } from './overlay.js';

export type LmdbTable = Database<Buffer, Uint8Array>;
type Row = readonly [key: Uint8Array, value: Uint8Array];
type OverlayRow = readonly [key: string, value: Uint8Array | null];

/** Called before each write; writes are only allowed inside a transaction. */
interface WriteGuard {
  beforeWrite(): void;
}

const bytesCompare = (a: Uint8Array, b: Uint8Array): number => Buffer.compare(a, b);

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
  /** An upper bound of all keys ever written. */
  #last: string | undefined;
  /** The row read last, which is usually the next one written. */
  #read: { readonly key: string; readonly value: Uint8Array | undefined } | undefined;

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
    return this.#top.values.size > 0;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const top = this.#top.values;
    const leaving = this.#committing?.values;
    if (top.size > 0 || leaving !== undefined) {
      const text = keyToLatin1(key);
      const above = top.get(text) ?? (top.has(text) ? null : leaving?.get(text));
      const value = above === undefined ? this.#rows?.get(key) : (above ?? undefined);
      this.#read = { key: text, value };
      return value;
    }
    return this.#rows?.get(key);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    assert(key.length > 0 && key.length <= tableKeyBytesMax, `a table key of ${key.length} bytes`);
    this.#guard.beforeWrite();
    const text = keyToLatin1(key);
    this.#forget(key, text);
    this.#sum = (this.#sum + hashOfRow(key, value)) | 0;
    this.#top.set(text, value);
  }

  delete(key: Uint8Array): void {
    this.#guard.beforeWrite();
    const text = keyToLatin1(key);
    this.#forget(key, text);
    this.#top.set(text, null);
  }

  range(options: RangeOptions = {}): Iterable<Row> {
    const { from, to } = options;
    if (from !== undefined && to !== undefined && bytesCompare(from, to) >= 0) return [];
    const reverse = options.reverse ?? false;
    const base = this.#baseRange(options);
    const above = this.#layers()
      .map((overlay) => ({ overlay, keys: overlay.keys(from && keyToLatin1(from), to && keyToLatin1(to)) }))
      .filter(({ keys }) => keys.length > 0)
      .map(({ overlay, keys }) => overlayRows(overlay, keys, reverse));
    const [older, newer] = above;
    if (older === undefined) return base;
    return mergeRows(newer === undefined ? older : mergeOverlays(older, newer, reverse), base, reverse);
  }

  count(options: RangeOptions = {}): number {
    const { from, to } = options;
    if (from !== undefined && to !== undefined && bytesCompare(from, to) >= 0) return 0;
    const [low, high] = [from && keyToLatin1(from), to && keyToLatin1(to)];
    const pinned = this.#before === undefined ? {} : { transaction: this.#before };
    let total = this.#rows?.getKeysCount({ start: from ?? firstKey, ...(to && { end: to }), ...pinned }) ?? 0;
    const inBase = (key: string): boolean => this.#rows?.get(keyFromLatin1(key), pinned) !== undefined;
    const leaving = this.#committing;
    if (leaving !== undefined) total += leaving.countDelta(low, high, inBase);
    return (
      total +
      this.#top.countDelta(low, high, (key) => {
        const value = leaving?.values.get(key);
        return value === undefined ? inBase(key) : value !== null;
      })
    );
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
    for (const [key, value] of this.#committing.values) {
      if (value === null) void rows.remove(keyFromLatin1(key));
      else void rows.put(keyFromLatin1(key), asBuffer(value));
    }
  }

  /** The LMDB table; undefined before the first commit. */
  get rows(): LmdbTable | undefined {
    return this.#rows;
  }

  set rows(rows: LmdbTable) {
    this.#rows = rows;
  }

  /** The commit succeeded. */
  settle(): void {
    this.#committing = undefined;
    this.#before = undefined;
  }

  /** The commit failed: merges the layer back, to be committed again together with later writes. */
  restore(): void {
    const kept = new Overlay();
    if (this.#committing !== undefined) kept.absorb(this.#committing);
    kept.absorb(this.#top);
    this.#top = kept;
    this.settle();
  }

  /** Subtracts the row that is about to be replaced from the sum. */
  #forget(key: Uint8Array, text: string): void {
    this.#last ??= this.#lastKey();
    const isNew = text > this.#last;
    if (isNew) this.#last = text;
    const old = isNew ? undefined : this.#read?.key === text ? this.#read.value : this.get(key);
    this.#read = undefined;
    if (old !== undefined) this.#sum = (this.#sum - hashOfRow(key, old)) | 0;
  }

  #lastKey(): string {
    for (const [key] of this.range({ reverse: true })) return keyToLatin1(key);
    return '';
  }

  #layers(): Overlay[] {
    const layers = this.#committing === undefined ? [this.#top] : [this.#committing, this.#top];
    return layers.filter((overlay) => overlay.values.size > 0);
  }

  #baseRange(options: RangeOptions): Iterable<Row> {
    if (this.#rows === undefined) return [];
    return this.#rows.getRange(rowRange(options)).map(({ key, value }): Row => [key, value]);
  }
}

function* overlayRows(overlay: Overlay, keys: readonly string[], reverse: boolean): Generator<OverlayRow> {
  const last = keys.length - 1;
  for (let n = 0; n <= last; n++) {
    const key = keys[reverse ? last - n : n] ?? '';
    yield [key, overlay.values.get(key) ?? null];
  }
}

function* mergeOverlays(
  older: Iterator<OverlayRow>,
  newer: Iterable<OverlayRow>,
  reverse: boolean,
): Generator<OverlayRow> {
  let old = older.next();
  for (const row of newer) {
    while (!old.done && (reverse ? old.value[0] > row[0] : old.value[0] < row[0])) {
      yield old.value;
      old = older.next();
    }
    if (!old.done && old.value[0] === row[0]) old = older.next();
    yield row;
  }
  for (; !old.done; old = older.next()) yield old.value;
}

/** Merges two ordered sequences; a row from `above` hides the one with the same key in `base`. */
function* mergeRows(above: Iterator<OverlayRow>, base: Iterable<Row>, reverse: boolean): Generator<Row> {
  let top = nextAbove(above);
  for (const below of base) {
    let order = orderOf(top, below, reverse);
    while (top !== undefined && order < 0) {
      if (top.value !== null) yield [top.key, top.value];
      top = nextAbove(above);
      order = orderOf(top, below, reverse);
    }
    if (top === undefined || order > 0) {
      yield below;
      continue;
    }
    if (top.value !== null) yield [top.key, top.value];
    top = nextAbove(above);
  }
  for (; top !== undefined; top = nextAbove(above)) if (top.value !== null) yield [top.key, top.value];
}

interface Above {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

function nextAbove(above: Iterator<OverlayRow>): Above | undefined {
  const { done, value } = above.next();
  return done ? undefined : { key: keyFromLatin1(value[0]), value: value[1] };
}

const orderOf = (top: Above | undefined, below: Row, reverse: boolean): number =>
  top === undefined ? 1 : bytesCompare(top.key, below[0]) * (reverse ? -1 : 1);
