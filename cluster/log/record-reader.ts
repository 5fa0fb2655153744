import type { DiskFile } from '../disk.ts';
import { type Index, type Term, index as toIndex, term as toTerm } from '../numbers.ts';
import { alignTo8, entryFieldBytes, recordChecksum, recordHeaderBytes, recordSignature } from './records.ts';

export interface LogRecord {
  readonly kind: number;
  /** The kind of entry, see records.ts. */
  readonly detail: number;
  /** The offset where the record's batch starts. Everything before it was durable when the record was written. */
  readonly batch: number;
  readonly body: Buffer;
  readonly checksum: number;
  readonly end: number;
}

const wordSize = 2 ** 32;

/** Finds complete records in a segment file that is not being written. Reads `windowBytes` at a time. */
export class RecordReader {
  readonly #file: DiskFile;
  readonly #salt: number;
  readonly #windowBytes: number;
  readonly size: number;
  #window: Buffer = Buffer.alloc(0);
  #windowStart = 0;

  constructor(file: DiskFile, salt: number, windowBytes: number) {
    this.#file = file;
    this.#salt = salt;
    this.#windowBytes = windowBytes;
    this.size = file.size();
  }

  /** Returns undefined when there is no complete record with a valid checksum at `offset`. */
  at(offset: number): LogRecord | undefined {
    const header = this.#buffered(offset, recordHeaderBytes);
    if (header < 0 || this.#window.readUInt16LE(header + 14) !== recordSignature) return undefined;
    const total = recordHeaderBytes + this.#window.readUInt32LE(header + 4);
    const start = this.#buffered(offset, total);
    if (start < 0) return undefined;
    const window = this.#window;
    const checksum = window.readUInt32LE(start);
    if (recordChecksum(window.subarray(start + 4, start + total), this.#salt, offset) !== checksum) return undefined;
    return {
      kind: window.readUInt8(start + 12),
      detail: window.readUInt8(start + 13),
      batch: window.readUInt32LE(start + 8),
      body: window.subarray(start + recordHeaderBytes, start + total),
      checksum,
      end: offset + alignTo8(total),
    };
  }

  /**
   * Searches `from` … `to` for a complete record whose batch starts after `from`, and returns its offset. Such a record
   * proves that the data at `from` had been durable.
   */
  witness(from: number, to: number): number | undefined {
    for (let offset = from + 8; offset + recordHeaderBytes <= to; offset += 8) {
      const header = this.#buffered(offset, recordHeaderBytes);
      if (header < 0) return undefined;
      if (this.#window.readUInt16LE(header + 14) !== recordSignature) continue;
      if (this.#window.readUInt32LE(header + 8) > from && this.at(offset) !== undefined) return offset;
    }
    return undefined;
  }

  /** Position of the given file range in the window, read if necessary; -1 when the file ends before. */
  #buffered(offset: number, length: number): number {
    if (offset + length > this.size) return -1;
    const place = offset - this.#windowStart;
    if (place >= 0 && place + length <= this.#window.length) return place;
    const read = this.#file.readSync(offset, Math.max(length, this.#windowBytes));
    this.#window = Buffer.from(read.buffer, read.byteOffset, read.byteLength);
    this.#windowStart = offset;
    return this.#window.length < length ? -1 : 0;
  }
}

interface EntryFields {
  readonly index: Index;
  readonly term: Term;
  readonly data: Uint8Array;
}

/** Returns undefined when the body is too short for an entry. */
export function decodeEntryFields(body: Buffer): EntryFields | undefined {
  if (body.length < entryFieldBytes) return undefined;
  return {
    index: toIndex(body.readUInt32LE(0) + body.readUInt32LE(4) * wordSize),
    term: toTerm(body.readUInt32LE(8) + body.readUInt32LE(12) * wordSize),
    data: body.subarray(entryFieldBytes),
  };
}
