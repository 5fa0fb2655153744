import type { Entry } from '../raft/types.ts';
import type { EntryTable } from './entry-table.ts';
import { logDamagedError } from './failures.ts';
import { decodeEntryFields, RecordReader } from './record-reader.ts';
import { entryKindOf, entryRecordBytes } from './records.ts';

const maxWindowBytes = 1 << 20;

/**
 * Reads the entries from <= index < to, which must be in the table: from the cache, otherwise from the files in large
 * reads.
 */
export function readEntries(table: EntryTable, cache: EntryCache, from: number, to: number): Entry[] {
  const entries: Entry[] = [];
  for (let index = from; index < to; index += 1) {
    const cached = cache.get(index);
    if (cached !== undefined) entries.push(cached);
    else index = readRun(table, cache, index, to, entries);
  }
  return entries;
}

/** Reads until the next entry is in another segment or in the cache. Returns the last index read. */
function readRun(table: EntryTable, cache: EntryCache, from: number, to: number, entries: Entry[]): number {
  const segment = table.segment(from);
  // The size includes the other records between the entries. Without them, the window would end early, and the file
  // would be read twice.
  const bytesThrough = (last: number): number =>
    table.offset(last) + entryRecordBytes(table.length(last)) - table.offset(from);
  let end = from + 1;
  for (; end < to; end += 1) {
    if (table.segment(end) !== segment || cache.get(end) !== undefined || bytesThrough(end) > maxWindowBytes) break;
  }
  const reader = new RecordReader(segment.file, segment.salt, bytesThrough(end - 1));
  for (let index = from; index < end; index += 1) {
    const offset = table.offset(index);
    const record = reader.at(offset);
    const fields = record && decodeEntryFields(record.body);
    const kind = record && entryKindOf(record.detail);
    if (fields?.index !== index || fields.term !== table.term(index) || kind === undefined)
      throw logDamagedError(segment.path, `entry ${index}, at offset ${offset}, can no longer be read`, {
        offset,
        index,
      });
    // Same field order as in raft, so that V8 gives all entries one hidden class.
    entries.push({ index: fields.index, term: fields.term, kind, data: fields.data });
  }
  return end - 1;
}

/**
 * Caches the latest entries with their data. The cached indexes have no gaps, and the oldest entries are evicted first.
 */
export class EntryCache {
  readonly #maxBytes: number;
  #entries: (Entry | undefined)[] = [];
  /** Number of removed entries at the front of `#entries`. */
  #free = 0;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get(index: number): Entry | undefined {
    const first = this.#entries[this.#free];
    return first === undefined || index < first.index ? undefined : this.#entries[this.#free + index - first.index];
  }

  /** Adds an entry, and removes entries with the same or a higher index. */
  add(entry: Entry): void {
    const last = this.#entries.at(-1);
    if (last !== undefined && entry.index <= last.index) this.#truncate(entry.index);
    this.#entries.push(entry);
    this.#bytes += entry.data.length;
  }

  /** Removes the oldest entries until the cache fits its limit, or until `mayGo` returns false. */
  trim(mayGo: (entry: Entry) => boolean): void {
    while (this.#bytes > this.#maxBytes) {
      const oldest = this.#entries[this.#free];
      if (oldest === undefined || !mayGo(oldest)) break;
      this.#shift(oldest);
    }
    this.#tidy();
  }

  dropThrough(index: number): void {
    for (let oldest = this.#entries[this.#free]; oldest !== undefined && oldest.index <= index;) {
      this.#shift(oldest);
      oldest = this.#entries[this.#free];
    }
    this.#tidy();
  }

  clear(): void {
    this.#entries = [];
    this.#free = 0;
    this.#bytes = 0;
  }

  #shift(oldest: Entry): void {
    this.#entries[this.#free] = undefined;
    this.#bytes -= oldest.data.length;
    this.#free += 1;
  }

  #truncate(from: number): void {
    for (let last = this.#entries.at(-1); last !== undefined && last.index >= from; last = this.#entries.at(-1)) {
      this.#bytes -= last.data.length;
      this.#entries.pop();
    }
    this.#tidy();
  }

  /** Compacts the array once half of it is unused, which keeps removal cheap. */
  #tidy(): void {
    if (this.#free === 0 || this.#free * 2 < this.#entries.length) return;
    this.#entries.splice(0, this.#free);
    this.#free = 0;
  }
}
