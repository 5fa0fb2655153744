import assert from 'node:assert/strict';
import { basename, join } from 'node:path';
import { crc32c } from 'node:zlib';
import type { Disk, DiskFile } from '../disk.ts';
import { ClusterError } from '../errors.ts';
import { RecordBatch } from './batch.ts';
import { logDamagedError, runDiskOperation } from './failures.ts';
import { defaultSegmentBytes } from './limits.ts';
import { RecordReader } from './record-reader.ts';
import {
  decodeSegmentHeader,
  encodePreamble,
  encodeSegmentHeader,
  formatVersion,
  magic,
  preambleBytes,
  recordKinds,
  type SegmentHeader,
} from './records.ts';

const suffix = '.segment';
const nameDigits = 16;
/** Temporary name of a segment that is not part of the log yet. */
export const temporarySegmentName = 'preparing';

export const segmentName = (sequence: number): string => `${String(sequence).padStart(nameDigits, '0')}${suffix}`;

/** The number in a segment's file name; undefined for other files. */
export const parseSegmentSequence = (name: string): number | undefined =>
  name.endsWith(suffix) && /^\d{16}$/.test(name.slice(0, -suffix.length))
    ? Number(name.slice(0, nameDigits))
    : undefined;

/** Zeros are written ahead of the records in pieces of `chunkBytes`, up to `segmentBytes`. */
export interface Preallocation {
  readonly segmentBytes: number;
  readonly chunkBytes: number;
}

/** One file of the log. A record gets its offset (`end`) before it is written. */
export class Segment {
  readonly sequence: number;
  readonly path: string;
  readonly salt: number;
  /** Offset of the first record after the segment header. */
  readonly begin: number;
  /** Offset of the next record. */
  end: number;
  /** Records below this offset can be read from the file. */
  written: number;
  #zeroed: number;
  #file: DiskFile | undefined;

  private constructor(path: string, sequence: number, salt: number, begin: number) {
    this.path = path;
    this.sequence = sequence;
    this.salt = salt;
    this.begin = begin;
    this.end = begin;
    this.written = begin;
    this.#zeroed = begin;
  }

  /** Prepares a segment in memory, with the bytes it starts with; `make` creates the file. */
  static plan(folder: string, head: SegmentHeader): { readonly segment: Segment; readonly beginning: Uint8Array } {
    const batch = new RecordBatch(initialHeadBytes).begin(preambleBytes, 0);
    const salt = batch.add(recordKinds.head, encodeSegmentHeader(head));
    const beginning = Buffer.concat([encodePreamble(), batch.bytes()]);
    const path = join(folder, segmentName(head.sequence));
    return { segment: new Segment(path, head.sequence, salt, beginning.length), beginning };
  }

  /** A segment that exists on disk and whose header was read. */
  static found(path: string, sequence: number, salt: number, begin: number, file: DiskFile): Segment {
    const segment = new Segment(path, sequence, salt, begin);
    segment.#file = file;
    segment.#zeroed = Math.max(begin, file.size());
    return segment;
  }

  get file(): DiskFile {
    assert(this.#file !== undefined, `${this.path} is not on the disk yet`);
    return this.#file;
  }

  /** Writes and syncs the file under a temporary name first, so that every named segment has a complete header. */
  async make(disk: Disk, folder: string, beginning: Uint8Array, ahead: Preallocation): Promise<void> {
    const bytes = new Uint8Array(Math.max(this.begin, Math.min(ahead.chunkBytes, ahead.segmentBytes)));
    bytes.set(beginning);
    await runDiskOperation(this.path, 'creating', bytes.length, async () => {
      const preparing = join(folder, temporarySegmentName);
      const file = await disk.open(preparing, { create: true });
      this.#file = file;
      await file.write(bytes, 0);
      await file.sync();
      await disk.rename(preparing, this.path);
      await disk.syncFolder(folder);
    });
    this.#zeroed = bytes.length;
  }

  /** Writes a batch, and more zeros ahead of it when few are left and `ahead` is given. Durable after `sync`. */
  async write(bytes: Uint8Array, offset: number, ahead?: Preallocation): Promise<void> {
    const end = offset + bytes.length;
    // Preallocated zeros save a small batch the update of the file's size. For large batches they would nearly double
    // the bytes written.
    const isSmall = ahead !== undefined && bytes.length < smallBatchBytes;
    if (!isSmall) this.#zeroed = Math.max(this.#zeroed, end);
    await runDiskOperation(this.path, 'writing', bytes.length, async () => {
      await Promise.all([this.file.write(bytes, offset), isSmall && this.#zeroAhead(end, ahead)]);
    });
    this.written = Math.max(this.written, end);
  }

  sync(): Promise<void> {
    return runDiskOperation(this.path, 'syncing', this.written, () => this.file.sync());
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }

  async #zeroAhead(end: number, { segmentBytes, chunkBytes }: Preallocation): Promise<void> {
    const from = Math.max(this.#zeroed, end);
    const to = Math.min(from + chunkBytes, segmentBytes);
    this.#zeroed = from;
    if (from - end >= chunkBytes / 2 || to <= from) return;
    this.#zeroed = to;
    for (let at = from; at < to; at += zeroWriteBytes)
      await this.file.write(zeros(Math.min(zeroWriteBytes, to - at)), at);
  }
}

const smallBatchBytes = 32 << 10;
/**
 * Zeros are written in pieces of this size. Linux caches a larger write as one large page, and then accounts the whole
 * page to each later write into it, as `iotop` shows.
 */
const zeroWriteBytes = 16 << 10;
const initialHeadBytes = 1024;
let zeroBytes = new Uint8Array(0);

/** Returns a shared array of zeros; callers must not write to it. */
export function zeros(length: number): Uint8Array {
  if (zeroBytes.length < length) zeroBytes = new Uint8Array(length);
  return zeroBytes.subarray(0, length);
}

const windowBytes = 4096;

/** Reads the start of a segment. Refuses damaged segments and other format versions. */
export function readSegmentHeader(path: string, file: DiskFile): { segment: Segment; head: SegmentHeader } {
  checkPreamble(path, file);
  const record = new RecordReader(file, 0, windowBytes).at(preambleBytes);
  const head = record?.kind === recordKinds.head ? decoded(path, record.body) : undefined;
  if (record === undefined || head === undefined)
    throw logDamagedError(path, `the head at offset ${preambleBytes} has a wrong checksum`, { offset: preambleBytes });
  if (segmentName(head.sequence) !== basename(path))
    throw logDamagedError(path, `its head belongs to segment ${head.sequence}`);
  return { segment: Segment.found(path, head.sequence, record.checksum, record.end, file), head };
}

function checkPreamble(path: string, file: DiskFile): void {
  const read = file.readSync(0, preambleBytes);
  const bytes = Buffer.from(read.buffer, read.byteOffset, read.byteLength);
  const whole = bytes.length === preambleBytes && bytes.readUInt32LE(12) === crc32c(bytes.subarray(0, 12));
  if (!whole || !bytes.subarray(0, magic.length).equals(magic))
    throw logDamagedError(path, 'it does not start like a log segment', { offset: 0 });
  const version = bytes.readUInt32LE(magic.length);
  if (version === formatVersion) return;
  throw new ClusterError(
    'data-dir-refused',
    `${path} has log format version ${version}; this program reads version ${formatVersion}`,
    {
      path,
      found: version,
      supported: formatVersion,
      hint: 'start the member with the program version that wrote its data, or a later one',
    },
  );
}

function decoded(path: string, body: Uint8Array): SegmentHeader {
  try {
    return decodeSegmentHeader(body);
  } catch (cause) {
    if (cause instanceof RangeError)
      throw logDamagedError(path, `the head ends early: ${cause.message}`, { offset: preambleBytes });
    throw cause;
  }
}

export interface LogOptions {
  /** Approximate size of a segment, at most 1 GiB. Default 64 MiB. A larger entry gets its own segment. */
  readonly segmentBytes?: number;
  /** Number of zeros written ahead of the records at a time. Default 256 KiB. */
  readonly chunkBytes?: number;
  /** Size of the cache for the latest entries' data. Default 4 MiB. */
  readonly cacheBytes?: number;
}

const maxSegmentBytes = 1 << 30;

export const preallocationOf = ({
  segmentBytes = defaultSegmentBytes,
  chunkBytes = 256 << 10,
}: LogOptions): Preallocation => {
  assert(segmentBytes <= maxSegmentBytes, `segments of ${segmentBytes} bytes are too large`);
  return { segmentBytes, chunkBytes };
};

export const cacheBytesOf = ({ cacheBytes = 4 << 20 }: LogOptions): number => cacheBytes;
