import { strict as assert } from 'node:assert';
import { nextKeyAfter } from '../../bytes.ts';
import type { Range, RangeResult } from '../../operations/kv.ts';
import { type FoundKey, mergeRuns, needsFullScan } from '../../store/index.ts';
import { encodeRangeKvs } from '../../wire/range-kvs.ts';
import type { Header } from '../../wire/responses.ts';
import { keyValuesBytes } from '../flow/result-size.ts';
import { assembleResponse, maxPageBytes, type PagedRange, type RangeSource, revisionOf } from './range-pages.ts';

/** The most keys that one step scans or loads. */
const pageKeys = 500;
/** Approximate memory of a scanned key, besides its bytes. */
const foundKeyBytes = 200;

interface Finished {
  readonly header: Header;
  readonly parts: readonly Uint8Array[];
  readonly last: RangeResult;
}

/**
 * Builds the response to a sorted or filtered range in steps, all at one revision. It scans the keys into sorted runs,
 * then merges the runs while it loads and encodes the values. A short range takes a single step.
 */
export class SortedPages implements PagedRange {
  tookMs = 0;
  bytes = 0;
  estimatedBytes = 0;
  readonly #source: RangeSource;
  readonly #range: Range;
  readonly #maxKeys: number;
  #steps: Generator<undefined, Finished> | undefined;
  #finished: Finished | undefined;

  constructor(source: RangeSource, range: Range) {
    this.#source = source;
    this.#range = range;
    this.#maxKeys = range.limit > 0 ? range.limit : Number.POSITIVE_INFINITY;
  }

  get isComplete(): boolean {
    return this.#finished !== undefined;
  }

  readNext(): number {
    const began = performance.now();
    this.#steps ??= this.#read();
    this.#finished = this.#steps.next().value;
    this.tookMs += performance.now() - began;
    return keyValuesBytes(this.#finished?.last.kvs ?? []);
  }

  restart(): void {
    [this.#steps, this.#finished, this.bytes] = [undefined, undefined, 0];
  }

  takeResponse(): ReturnType<typeof assembleResponse> {
    assert(this.#finished !== undefined, 'the range is not complete');
    const { header, parts, last } = this.#finished;
    this.restart();
    return assembleResponse(header, parts, last);
  }

  *#read(): Generator<undefined, Finished> {
    const header = this.#source.header();
    const range = { ...this.#range, revision: this.#range.revision > 0 ? this.#range.revision : revisionOf(header) };
    const { count } = this.#source.state.kv.range({ ...range, countOnly: true });
    const runs = yield* this.#scan(range, needsFullScan(range) ? count : Math.min(count, this.#maxKeys + 1));
    const selected = runs.reduce((sum, run) => sum + run.length, 0);
    const total = Math.min(selected, this.#maxKeys);
    const merged = mergeRuns(range, runs);
    // This iterator has no `return` method, so that the end of a page does not close the generator.
    const remaining = { [Symbol.iterator]: () => ({ next: () => merged.next() }) };
    const parts: Uint8Array[] = [];
    const scannedBytes = this.bytes;
    for (let loaded = 0; ;) {
      const page = { ...range, limit: Math.min(pageKeys, total - loaded) };
      const kvs = this.#source.state.kv.load(remaining, page, maxPageBytes);
      loaded += kvs.length;
      if (loaded === total) return { header, parts, last: { kind: 'range', kvs, more: total < selected, count } };
      const part = encodeRangeKvs(kvs);
      parts.push(part);
      this.bytes += part.length;
      this.estimatedBytes = scannedBytes + ((this.bytes - scannedBytes) / loaded) * total;
      yield;
    }
  }

  /** Filters and sorts the first `total` keys, one page at a time. */
  *#scan(range: Range, total: number): Generator<undefined, (readonly FoundKey[])[]> {
    const runs: (readonly FoundKey[])[] = [];
    for (let [key, scanned] = [range.key, 0]; scanned < total;) {
      if (scanned > 0) yield;
      const page = this.#source.state.kv.scan(
        { ...range, key, limit: Math.min(pageKeys, total - scanned) },
        maxPageBytes,
      );
      assert(page.lastKey !== undefined, 'the range has fewer keys than were counted');
      [key, scanned] = [nextKeyAfter(page.lastKey), scanned + page.scanned];
      // One key beyond the limit shows that there are more.
      const run = page.run.slice(0, this.#maxKeys + 1);
      runs.push(run);
      for (const found of run) this.bytes += foundKeyBytes + found.key.length + (found.value?.length ?? 0);
      this.estimatedBytes = (this.bytes / scanned) * total;
    }
    return runs;
  }
}
