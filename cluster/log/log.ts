import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Disk } from '../disk.ts';
import { ClusterError } from '../errors.ts';
import { type Index, type Term, index as toIndex } from '../numbers.ts';
import type { Entry, HardState, LogView, SnapshotMetadata } from '../raft/types.ts';
import { EntryCache, readEntries } from './entry-source.ts';
import type { EntryTable } from './entry-table.ts';
import { runDiskOperation } from './failures.ts';
import {
  encodeHardState,
  encodeSnapshotMetadata,
  entryRecordBytes,
  hardStateRecordBytes,
  recordKinds,
} from './records.ts';
import { createEmptyLog, type LogContents, recoverLog } from './recovery.ts';
import {
  cacheBytesOf,
  type LogOptions,
  parseSegmentSequence,
  preallocationOf,
  readSegmentHeader,
  type Segment,
} from './segment.ts';
import { LogWriter, type SegmentHeaderState, SegmentRemover } from './writer.ts';

export type { LogOptions };

/**
 * The durable raft log in its own folder: entries, hard state, and the snapshot mark it starts after.
 *
 * Reads are synchronous and see appended entries at once. Promises resolve in the order of the calls, when the data is
 * durable. After a failed write or sync the content of the disk is unknown: all further writes are refused with the
 * same ClusterError `disk-full` or `log-damaged`, while reads still work. Only one process may open a log.
 */
export class Log implements LogView {
  readonly #folder: string;
  readonly #identity: Uint8Array;
  readonly #table: EntryTable;
  readonly #cache: EntryCache;
  readonly #writer: LogWriter;
  readonly #removals: SegmentRemover;
  #segments: readonly Segment[];
  #hardState: HardState;
  #mark: SnapshotMetadata;
  #closed: Promise<void> | undefined;

  private constructor(disk: Disk, folder: string, content: LogContents, options: LogOptions) {
    const { segments, current } = content;
    this.#folder = folder;
    this.#identity = content.identity;
    this.#table = content.table;
    this.#cache = new EntryCache(cacheBytesOf(options));
    this.#segments = segments;
    this.#removals = new SegmentRemover(disk, folder);
    this.#hardState = content.hardState;
    this.#mark = content.mark;
    const onWritten = (): void => this.#cache.trim((entry) => this.#isWritten(entry.index));
    this.#writer = new LogWriter({ disk, folder, ahead: preallocationOf(options), onWritten }, current);
  }

  /** Whether the folder contains a log. */
  static async exists(disk: Disk, folder: string): Promise<boolean> {
    return (await disk.list(folder)).some((name) => parseSegmentSequence(name) !== undefined);
  }

  /**
   * Creates a log that is empty after `mark`. `identity` says which member the log belongs to; it is stored as is.
   * @throws {@link ClusterError} `data-dir-refused` when the folder contains a log, `disk-full`, `log-damaged`.
   */
  static async create(
    disk: Disk,
    folder: string,
    identity: Uint8Array,
    mark: SnapshotMetadata,
    options: LogOptions = {},
  ): Promise<Log> {
    if (await Log.exists(disk, folder))
      throw new ClusterError('data-dir-refused', `${folder} already contains a log`, { folder });
    return new Log(disk, folder, await createEmptyLog(disk, folder, identity, mark, preallocationOf(options)), options);
  }

  /**
   * Opens a log, and removes an incomplete write at its end.
   * @throws {@link ClusterError} `log-damaged` with path and offset; `data-dir-refused` for another format version or a
   * missing log.
   */
  static async open(disk: Disk, folder: string, options: LogOptions = {}): Promise<Log> {
    const { content, obsolete } = await recoverLog(disk, folder, preallocationOf(options));
    const log = new Log(disk, folder, content, options);
    for (const path of obsolete) log.#removals.addFile(path);
    log.#removals.addSegments(log.#releasable());
    await log.#removals.done();
    return log;
  }

  /**
   * Reads the identity of the log in a folder without reading the whole log.
   * @throws The errors of `open`
   */
  static async identityIn(disk: Disk, folder: string): Promise<Uint8Array> {
    const newest = (await disk.list(folder)).filter((name) => parseSegmentSequence(name) !== undefined).at(-1);
    if (newest === undefined) throw new ClusterError('data-dir-refused', `${folder} contains no log`, { folder });
    const path = join(folder, newest);
    const file = await runDiskOperation(path, 'opening', 0, () => disk.open(path, { create: false }));
    try {
      return readSegmentHeader(path, file).head.identity;
    } finally {
      await file.close();
    }
  }

  /** The identity passed to `create`. */
  get identity(): Uint8Array {
    return this.#identity;
  }

  /** Number of segment files. */
  get segments(): number {
    return this.#segments.length;
  }

  /** The error that stopped the log, if any. */
  get failure(): ClusterError | undefined {
    return this.#writer.failure;
  }

  mark(): SnapshotMetadata {
    return this.#mark;
  }

  firstIndex(): Index {
    return this.#table.first;
  }

  lastIndex(): Index {
    return this.#table.last;
  }

  term(index: Index): Term | undefined {
    return index === this.#mark.index ? this.#mark.term : this.#table.term(index);
  }

  /** The space on disk of the entries after `index`, which must not be before the mark. */
  bytesAfter(index: number): number {
    if (index >= this.#table.last) return 0;
    const first = this.#table.segment(index + 1).sequence;
    const bytes = this.#segments.reduce((sum, { sequence, end }) => (sequence < first ? sum : sum + end), 0);
    return bytes - this.#table.offset(index + 1);
  }

  /** The lowest index after which the entries take at most `bytes`. */
  indexBeforeLast(bytes: number): Index {
    let low: number = this.#mark.index;
    let high: number = this.#table.last;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.bytesAfter(middle) <= bytes) high = middle;
      else low = middle + 1;
    }
    return toIndex(low);
  }

  /** The hard state set last, durable or not. */
  hardState(): HardState {
    return this.#hardState;
  }

  /** @throws {@link ClusterError} `log-damaged` when an entry can no longer be read. */
  entries(from: Index, to: Index, maxBytes: number): readonly Entry[] | undefined {
    if (from < this.#table.first) return undefined;
    const end = Math.min(to, this.#table.last + 1);
    let until: number = from;
    for (let bytes = 0; until < end; until += 1) {
      bytes += this.#table.length(until);
      if (until > from && bytes > maxBytes) break;
    }
    return readEntries(this.#table, this.#cache, from, until);
  }

  /**
   * Appends entries, replacing existing ones from the first index on, then sets the hard state. Resolves when
   * everything passed so far is durable, also when called without entries. The entries' data must not change
   * afterwards.
   */
  append(entries: readonly Entry[], hardState?: HardState): Promise<void> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    for (const entry of entries) this.#add(entry);
    if (hardState !== undefined) {
      if (!this.#writer.fits(hardStateRecordBytes)) this.#beginSegment();
      this.#writer.add(recordKinds.hardState, encodeHardState(hardState));
      this.#hardState = hardState;
    }
    return this.#writer.durable();
  }

  /** Drops the entries up to `mark.index`, which a snapshot contains. Resolves when their segments are removed. */
  async compact(mark: SnapshotMetadata): Promise<void> {
    const refusal = this.#refusal();
    if (refusal !== undefined) throw refusal;
    if (mark.index <= this.#mark.index) return;
    assert(this.#table.term(mark.index) === mark.term, `the log has no entry ${mark.index} of term ${mark.term}`);
    this.#writer.add(recordKinds.mark, encodeSnapshotMetadata(mark));
    this.#mark = mark;
    this.#table.dropThrough(mark.index);
    this.#cache.dropThrough(mark.index);
    const dropped = this.#releasable();
    await this.#writer.durable();
    this.#removals.addSegments(dropped);
    await this.#removals.done();
  }

  /**
   * Replaces the log by an empty one after `mark`, because a snapshot was installed. A crash leaves either the old log
   * or the new one.
   */
  async reset(mark: SnapshotMetadata, hardState: HardState): Promise<void> {
    const refusal = this.#refusal();
    if (refusal !== undefined) throw refusal;
    this.#mark = mark;
    this.#hardState = hardState;
    this.#table.clear(toIndex(mark.index + 1));
    this.#cache.clear();
    const dropped = this.#segments;
    this.#segments = [this.#writer.beginSegment(this.#headContent(), true)];
    await this.#writer.durable();
    this.#removals.addSegments(dropped);
    await this.#removals.done();
  }

  /** Waits for pending writes, and records that the log was closed cleanly. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #close(): Promise<void> {
    // An earlier failure was already reported by the write that failed. A missing `closed` record does no harm.
    if (this.failure === undefined) {
      this.#writer.add(recordKinds.closed, new Uint8Array());
      await this.#writer.durable().catch(() => {});
    }
    await this.#removals.done().catch(() => {});
    await Promise.allSettled(this.#segments.map((segment) => segment.close()));
  }

  #refusal(): ClusterError | undefined {
    return this.#closed === undefined
      ? this.failure
      : new ClusterError('stopped', `the log in ${this.#folder} is closed`);
  }

  #add(entry: Entry): void {
    if (!this.#writer.fits(entryRecordBytes(entry.data.length))) this.#beginSegment();
    const segment = this.#writer.current;
    const offset = this.#writer.addEntry(entry);
    this.#table.add(entry.index, entry.term, segment, offset, entry.data.length);
    this.#cache.add(entry);
  }

  #beginSegment(): void {
    this.#segments = [...this.#segments, this.#writer.beginSegment(this.#headContent(), false)];
  }

  #headContent(): SegmentHeaderState {
    return { last: this.#table.last, identity: this.#identity, hardState: this.#hardState, mark: this.#mark };
  }

  #isWritten(index: Index): boolean {
    return this.#table.segment(index).written > this.#table.offset(index);
  }

  /** Removes and returns the segments whose entries are all compacted. */
  #releasable(): readonly Segment[] {
    const { first, last } = this.#table;
    const needed = first > last ? this.#writer.current : this.#table.segment(first);
    const dropped = this.#segments.filter((segment) => segment.sequence < needed.sequence);
    this.#segments = this.#segments.slice(dropped.length);
    return dropped;
  }
}
