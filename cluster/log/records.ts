// A segment file, all numbers little-endian:
//
//      0  magic (8), format version (u32), CRC32C of those twelve bytes
//     16  records, each at a multiple of 8:
//          +0  u32  CRC32C of the record from +4 to the end of its body, seeded with salt + offset
//          +4  u32  bytes of the body
//          +8  u32  offset at which the batch that the record was written with begins
//         +12  u8   kind of record
//         +13  u8   kind of entry
//         +14  u16  signature
//         +16  body, padded with zeros to a multiple of 8
//      …  zeros, written ahead of the records: fdatasync is twice as fast when the file need not be extended
//
// The first record is the head; its CRC is the salt of the records after it. So a record is only valid in its own file
// at its own offset: left-over bytes of other files, or an entry's data that looks like a record, are never taken for
// records.

import { crc32c } from 'node:zlib';
import { type Index, memberId, index as toIndex, term as toTerm } from '../numbers.ts';
import type { EntryKind, HardState, SnapshotMetadata } from '../raft/types.ts';

export const formatVersion = 1;
export const magic = Buffer.from('quorlog\n', 'latin1');
export const preambleBytes = 16;
export const recordHeaderBytes = 16;
export const recordSignature = 0x6c71;
/** Size of index and term, which precede the data in an entry's body. */
export const entryFieldBytes = 16;

export const recordKinds = {
  head: 1,
  entry: 2,
  hardState: 3,
  mark: 4,
  /** The log was closed: all records before it are durable. */
  closed: 5,
  /** The log continues in the next segment. */
  continued: 6,
} as const;
export type RecordKind = (typeof recordKinds)[keyof typeof recordKinds];

const entryKinds: readonly EntryKind[] = ['command', 'empty', 'membership'];
export const entryKindNumber = (kind: EntryKind): number => entryKinds.indexOf(kind);
export const entryKindOf = (number: number): EntryKind | undefined => entryKinds[number];

export const alignTo8 = (bytes: number): number => (bytes + 7) & ~7;
/** The size in a segment of an entry with `dataBytes` of data. */
export const entryRecordBytes = (dataBytes: number): number =>
  alignTo8(recordHeaderBytes + entryFieldBytes + dataBytes);

export const hardStateRecordBytes = alignTo8(recordHeaderBytes + 24);

/** @param covered - the record, from its length field to the end of its body */
export const recordChecksum = (covered: Uint8Array, salt: number, offset: number): number =>
  crc32c(covered, (salt + offset) >>> 0);

/** The first record of a segment. It repeats the log's state, so that earlier segments can be removed. */
export interface SegmentHeader {
  readonly sequence: number;
  /** The offset where the previous segment's records end; 0 when there is none. */
  readonly previousEnd: number;
  /** Whether the log starts with this segment: it is the first one, or follows an installed snapshot. */
  readonly startsLog: boolean;
  /** The log's last index when the segment was created. */
  readonly last: Index;
  readonly identity: Uint8Array;
  readonly hardState: HardState;
  readonly mark: SnapshotMetadata;
}

const putHardState = (fields: FieldWriter, state: HardState): FieldWriter =>
  fields.number(state.term).id(state.vote).number(state.commit);

const takeHardState = (fields: FieldReader): HardState => ({
  term: toTerm(fields.number()),
  vote: memberId(fields.id()),
  commit: toIndex(fields.number()),
});

const putMark = (fields: FieldWriter, { index, term, membership }: SnapshotMetadata): FieldWriter =>
  fields.number(index).number(term).ids(membership.voters).ids(membership.outgoing).ids(membership.learners);

const takeMark = (fields: FieldReader): SnapshotMetadata => ({
  index: toIndex(fields.number()),
  term: toTerm(fields.number()),
  membership: {
    voters: fields.ids().map(memberId),
    outgoing: fields.ids().map(memberId),
    learners: fields.ids().map(memberId),
  },
});

export const encodeHardState = (state: HardState): Uint8Array => putHardState(new FieldWriter(), state).done();
export const decodeHardState = (body: Uint8Array): HardState => takeHardState(new FieldReader(body));
export const encodeSnapshotMetadata = (mark: SnapshotMetadata): Uint8Array => putMark(new FieldWriter(), mark).done();
export const decodeSnapshotMetadata = (body: Uint8Array): SnapshotMetadata => takeMark(new FieldReader(body));

export function encodeSegmentHeader(head: SegmentHeader): Uint8Array {
  const fields = new FieldWriter()
    .number(head.sequence)
    .number(head.previousEnd)
    .number(head.startsLog ? 1 : 0);
  fields.number(head.last).bytes(head.identity);
  return putMark(putHardState(fields, head.hardState), head.mark).done();
}

export function decodeSegmentHeader(body: Uint8Array): SegmentHeader {
  const fields = new FieldReader(body);
  return {
    sequence: fields.number(),
    previousEnd: fields.number(),
    startsLog: fields.number() === 1,
    last: toIndex(fields.number()),
    identity: fields.bytes(),
    hardState: takeHardState(fields),
    mark: takeMark(fields),
  };
}

export function encodePreamble(version: number = formatVersion): Uint8Array {
  const bytes = Buffer.alloc(preambleBytes);
  magic.copy(bytes);
  bytes.writeUInt32LE(version, 8);
  bytes.writeUInt32LE(crc32c(bytes.subarray(0, 12)), 12);
  return bytes;
}

// Little-endian fields for rarely written records. Entries are encoded directly into their batch (batch.ts).

const wordBytes = 8;

/** Writes numbers and ids as 64 bits each, and byte strings after their length. */
class FieldWriter {
  readonly #parts: Uint8Array[] = [];

  id(value: bigint): this {
    const word = Buffer.alloc(wordBytes);
    word.writeBigUInt64LE(BigInt.asUintN(64, value));
    this.#parts.push(word);
    return this;
  }

  number(value: number): this {
    return this.id(BigInt(value));
  }

  ids(values: readonly bigint[]): this {
    this.number(values.length);
    for (const value of values) this.id(value);
    return this;
  }

  bytes(value: Uint8Array): this {
    this.number(value.length).#parts.push(value);
    return this;
  }

  done(): Uint8Array {
    return Buffer.concat(this.#parts);
  }
}

/** Reads what a FieldWriter wrote. Throws RangeError when the bytes end early. */
class FieldReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  id(): bigint {
    this.#at += wordBytes;
    return this.#bytes.readBigUInt64LE(this.#at - wordBytes);
  }

  number(): number {
    return Number(this.id());
  }

  ids(): bigint[] {
    return Array.from({ length: this.#length(wordBytes) }, () => this.id());
  }

  bytes(): Uint8Array {
    const length = this.#length(1);
    this.#at += length;
    return Uint8Array.from(this.#bytes.subarray(this.#at - length, this.#at));
  }

  #length(bytesEach: number): number {
    const length = this.number();
    if (length * bytesEach > this.#bytes.length - this.#at) throw new RangeError(`${length} items do not fit`);
    return length;
  }
}
