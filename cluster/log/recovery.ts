import { join } from 'node:path';
import type { Disk, DiskFile } from '../disk.ts';
import { ClusterError } from '../errors.ts';
import { noMember, index as toIndex } from '../numbers.ts';
import type { HardState, SnapshotMetadata } from '../raft/types.ts';
import { EntryTable } from './entry-table.ts';
import { logDamagedError, runDiskOperation } from './failures.ts';
import { decodeEntryFields, type LogRecord, RecordReader } from './record-reader.ts';
import { decodeHardState, decodeSnapshotMetadata, entryKindOf, recordKinds, type SegmentHeader } from './records.ts';
import {
  type Preallocation,
  parseSegmentSequence,
  readSegmentHeader,
  Segment,
  segmentName,
  temporarySegmentName,
} from './segment.ts';
import { repairTail, writeContinuationRecord } from './tail.ts';

interface Recovered {
  readonly content: LogContents;
  /** Segment files from before the log was reset by a snapshot, in order. */
  readonly obsolete: readonly string[];
}

interface Piece {
  readonly segment: Segment;
  readonly head: SegmentHeader;
}

/** Reads the log. Refuses a damaged log or a missing segment, and removes a torn tail (explained in tail.ts). */
export async function recoverLog(disk: Disk, folder: string, ahead: Preallocation): Promise<Recovered> {
  const names = await disk.list(folder);
  // A killed process may have left renames and removals that are visible but not durable yet.
  if (names.length > 0) await disk.syncFolder(folder);
  if (names.includes(temporarySegmentName)) await disk.remove(join(folder, temporarySegmentName));
  const paths = names.filter((name) => parseSegmentSequence(name) !== undefined).map((name) => join(folder, name));
  const files: DiskFile[] = [];
  try {
    const pieces = await readHeads(disk, paths, files);
    return {
      content: await recoverContent(folder, pieces, ahead),
      obsolete: paths.slice(0, paths.length - pieces.length),
    };
  } catch (error) {
    await Promise.allSettled(files.map((file) => file.close()));
    throw error;
  }
}

/**
 * Reads the segments' headers, from the newest back to the start of the log, or to the oldest that compaction has left.
 */
async function readHeads(disk: Disk, paths: readonly string[], files: DiskFile[]): Promise<Piece[]> {
  const pieces: Piece[] = [];
  for (const path of paths.toReversed()) {
    const next = pieces[0]?.head;
    if (next?.startsLog) break;
    const file = await runDiskOperation(path, 'opening', 0, () => disk.open(path, { create: false }));
    files.push(file);
    const piece = readSegmentHeader(path, file);
    if (next !== undefined && next.sequence !== piece.head.sequence + 1)
      throw segmentMissing(join(path, '..'), next.sequence - 1);
    pieces.unshift(piece);
  }
  return pieces;
}

async function recoverContent(folder: string, pieces: readonly Piece[], ahead: Preallocation): Promise<LogContents> {
  const first = pieces[0];
  const last = pieces.at(-1);
  const before = pieces.at(-2);
  if (first === undefined || last === undefined)
    throw new ClusterError('data-dir-refused', `${folder} contains no log`, { folder });
  const replay = new LogReplay(first.head);
  let noted = true;
  for (const [position, { segment, head }] of pieces.entries()) {
    noted = replay.continued;
    replay.run(segment, head, pieces[position + 1]?.head.previousEnd);
  }
  if (replay.continued) throw segmentMissing(folder, last.segment.sequence + 1);
  if (replay.mark.index < replay.table.first - 1) throw segmentMissing(folder, first.segment.sequence - 1);
  replay.table.dropThrough(replay.mark.index);
  await repairTail(last.segment, replay.lastBatch, replay.closed, ahead);
  if (before !== undefined && !noted) await writeContinuationRecord(before.segment);
  const { identity, hardState, mark, table } = replay;
  return { identity, hardState, mark, table, segments: pieces.map(({ segment }) => segment), current: last.segment };
}

const segmentMissing = (folder: string, sequence: number): ClusterError =>
  logDamagedError(join(folder, segmentName(sequence)), 'the segment is missing', { sequence });

const windowBytes = 1 << 20;

/** Reads a log's segments in order and builds its state in memory. */
export class LogReplay {
  readonly #table: EntryTable;
  #identity: Uint8Array;
  #hardState: HardState;
  #mark: SnapshotMetadata;
  #lastBatch = 0;
  #continued = false;
  #closed = false;

  constructor(head: SegmentHeader) {
    this.#identity = head.identity;
    this.#hardState = head.hardState;
    this.#mark = head.mark;
    this.#table = new EntryTable(toIndex(head.last + 1));
  }

  get table(): EntryTable {
    return this.#table;
  }

  get identity(): Uint8Array {
    return this.#identity;
  }

  get mark(): SnapshotMetadata {
    return this.#mark;
  }

  /**
   * The last hard state written. A crash during an append may leave entries without the hard state that was written
   * with them. In that case the entries' term applies, without a vote. That is safe, because a vote in that term would
   * have been made durable before it was sent.
   */
  get hardState(): HardState {
    const term = this.#table.term(this.#table.last) ?? this.#mark.term;
    return term > this.#hardState.term ? { ...this.#hardState, term, vote: noMember } : this.#hardState;
  }

  /** The offset where the last record's batch starts. */
  get lastBatch(): number {
    return this.#lastBatch;
  }

  /** Whether the last segment read says that another segment follows. */
  get continued(): boolean {
    return this.#continued;
  }

  /** Whether the log was closed after the last record, so that all of it was durable. */
  get closed(): boolean {
    return this.#closed;
  }

  /**
   * Reads the segment's records up to the first incomplete record. If `until` is given, they have to end exactly there.
   */
  run(segment: Segment, head: SegmentHeader, until: number | undefined): void {
    if (head.last !== this.#table.last)
      throw logDamagedError(
        segment.path,
        `it continues after entry ${head.last}, but the previous segment ends with entry ${this.#table.last}`,
      );
    const reader = new RecordReader(segment.file, segment.salt, windowBytes);
    this.#lastBatch = segment.begin;
    this.#continued = false;
    for (let record = reader.at(segment.end); record !== undefined; record = reader.at(segment.end)) {
      this.#continued = record.kind === recordKinds.continued;
      if (this.#continued || segment.end === until) break;
      this.#apply(segment, record);
      this.#closed = record.kind === recordKinds.closed;
      this.#lastBatch = record.batch;
      segment.end = record.end;
    }
    segment.written = segment.end;
    if (until !== undefined && segment.end !== until)
      throw logDamagedError(
        segment.path,
        `the record at offset ${segment.end} is damaged; the segment's records end at ${until}`,
        {
          offset: segment.end,
        },
      );
  }

  #apply(segment: Segment, record: LogRecord): void {
    switch (record.kind) {
      case recordKinds.entry:
        this.#applyEntry(segment, record);
        return;
      case recordKinds.hardState:
        this.#hardState = decodeHardState(record.body);
        return;
      case recordKinds.mark:
        this.#mark = decodeSnapshotMetadata(record.body);
        this.#table.dropThrough(this.#mark.index);
        return;
      case recordKinds.closed:
        return;
      default:
        throw refused(segment, `a record of unknown kind ${record.kind}`);
    }
  }

  #applyEntry(segment: Segment, { body, detail }: LogRecord): void {
    const entry = decodeEntryFields(body);
    if (entry === undefined || entryKindOf(detail) === undefined) throw refused(segment, 'an entry of unknown form');
    const { index, term, data } = entry;
    if (index <= this.#mark.index || index > this.#table.last + 1)
      throw refused(segment, `entry ${index}, which cannot follow ${this.#table.last}`);
    // The earlier entries were in segments that a compaction removed. That compaction's mark comes later in the log.
    if (index < this.#table.first) this.#table.clear(index);
    this.#table.add(index, term, segment, segment.end, data.length);
  }
}

const refused = (segment: Segment, what: string): Error =>
  logDamagedError(segment.path, `at offset ${segment.end} there is ${what}`, { offset: segment.end });

/** The log's state in memory, for a new log or after recovery. */
export interface LogContents {
  readonly identity: Uint8Array;
  readonly hardState: HardState;
  readonly mark: SnapshotMetadata;
  readonly table: EntryTable;
  /** The segments in order; `current` is the last. */
  readonly segments: readonly Segment[];
  readonly current: Segment;
}

/** Creates the first segment of a new log. It is durable when the promise resolves. */
export async function createEmptyLog(
  disk: Disk,
  folder: string,
  identity: Uint8Array,
  mark: SnapshotMetadata,
  ahead: Preallocation,
): Promise<LogContents> {
  await runDiskOperation(folder, 'creating', 0, () => disk.makeFolder(folder));
  if ((await disk.list(folder)).includes(temporarySegmentName)) await disk.remove(join(folder, temporarySegmentName));
  const hardState: HardState = { term: mark.term, vote: noMember, commit: mark.index };
  const known = { identity: Uint8Array.from(identity), hardState, mark };
  const position = { sequence: 1, previousEnd: 0, startsLog: true, last: mark.index };
  const { segment, beginning } = Segment.plan(folder, { ...known, ...position });
  await segment.make(disk, folder, beginning, ahead);
  const table = new EntryTable(toIndex(mark.index + 1));
  return { ...known, table, segments: [segment], current: segment };
}
