// For each table, a data file stores the sum (mod 2^32) of its rows' hashes, so that damage is detected. Adding a row
// adds its hash, removing it subtracts the hash, in any order and without reading other rows.
//
// The hash is MurmurHash3 (32 bits). All of its steps are reversible, so a change within one four-byte word is always
// detected. One in 2^32 other changes is missed. The hash is implemented here because rows are short, and calling a
// native checksum takes longer.

import { type Index, index } from '../../numbers.ts';
import { storeDamagedError } from '../failures.ts';

const wordBytes = 4;
/** From this length on, creating a DataView pays off. */
const minDataViewBytes = 512;

/** `seed`: the hash of the bytes before these. */
export function hashBytes(bytes: Uint8Array, from: number, to: number, seed: number): number {
  let hash = seed;
  let at = from;
  const last = to - wordBytes;
  if (to - from >= minDataViewBytes) {
    at = to - ((to - from) % wordBytes);
    hash = mixAll(hash, new DataView(bytes.buffer, bytes.byteOffset + from, at - from));
  }
  for (; at <= last; at += wordBytes) hash = mix(hash, wordAt(bytes, at));
  let rest = 0;
  for (; at < to; at++) rest = (rest << 8) | (bytes[at] as number);
  return finished(hash ^ scrambled(rest) ^ (to - from));
}

export const hashOfRow = (key: Uint8Array, value: Uint8Array): number =>
  hashBytes(value, 0, value.length, hashBytes(key, 0, key.length, 0));

/** Little-endian. Faster than creating a DataView for each row. */
const wordAt = (bytes: Uint8Array, at: number): number =>
  (bytes[at] as number) |
  ((bytes[at + 1] as number) << 8) |
  ((bytes[at + 2] as number) << 16) |
  ((bytes[at + 3] as number) << 24);

function mix(hash: number, word: number): number {
  const mixed = hash ^ scrambled(word);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

/** Applies `mix` to every word. It is inlined by hand, because the loop takes more than twice as long with calls. */
function mixAll(seed: number, words: DataView): number {
  let hash = seed | 0;
  for (let at = 0, end = words.byteLength; at < end; at += 4) {
    const word = Math.imul(words.getInt32(at, true), 0xcc9e2d51);
    const mixed = hash ^ Math.imul((word << 15) | (word >>> 17), 0x1b873593);
    hash = (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
  }
  return hash;
}

function scrambled(word: number): number {
  const mixed = Math.imul(word, 0xcc9e2d51);
  return Math.imul((mixed << 15) | (mixed >>> 17), 0x1b873593);
}

function finished(hash: number): number {
  let mixed = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}

// The single row of the table `backend`, written with every commit:
//
//     applied index u64 · format of all rows u32 · { length of a table's name u8 · name · sum of its rows i32 } … · hash i32
//
// A row with only the index and the format is valid too: such a file has no sums.

export const backendTable = 'backend';
export const appliedIndexKey = Buffer.from('appliedIndex');
/** Version of the row format used by records.ts and the other tables. */
const rowFormat = 1;
const fixedBytes = 12;
const sumBytes = 4;

/** The sum of the row hashes of each table. */
export type TableChecksums = ReadonlyMap<string, number>;

export interface AppliedRecord {
  readonly index: Index;
  readonly sums: TableChecksums | undefined;
}

export function encodeAppliedRecord(applied: Index, sums: TableChecksums): Buffer {
  const fixed = Buffer.alloc(fixedBytes);
  fixed.writeBigUInt64BE(BigInt(applied));
  fixed.writeUInt32BE(rowFormat, 8);
  const tables = [...sums].flatMap(([name, sum]) => [Buffer.of(name.length), Buffer.from(name, 'latin1'), number(sum)]);
  const row = Buffer.concat([fixed, ...tables, Buffer.alloc(sumBytes)]);
  row.writeInt32BE(hashBytes(row, 0, row.length - sumBytes, 0), row.length - sumBytes);
  return row;
}

/** @throws {@link ClusterError} `store-damaged`, also for another row format */
export function decodeAppliedRecord(row: Buffer, path: string): AppliedRecord {
  const format = row.length < fixedBytes ? 0 : row.readUInt32BE(8);
  const end = row.length - sumBytes;
  if (row.length > fixedBytes && (end < fixedBytes || row.readInt32BE(end) !== hashBytes(row, 0, end, 0)))
    throw storeDamagedError(path, 'the row with the applied index has a wrong checksum');
  if (format !== rowFormat)
    throw storeDamagedError(path, `its rows have format ${format}; this version reads format ${rowFormat}`);
  const applied = index(Number(row.readBigUInt64BE()));
  return { index: applied, sums: row.length === fixedBytes ? undefined : sumsOf(row.subarray(fixedBytes, end)) };
}

export const decodeAppliedIndex = (row: Buffer): Index => index(Number(row.readBigUInt64BE()));

function sumsOf(bytes: Buffer): TableChecksums {
  const sums = new Map<string, number>();
  for (let at = 0; at < bytes.length;) {
    const nameEnd = at + 1 + bytes.readUInt8(at);
    sums.set(bytes.toString('latin1', at + 1, nameEnd), bytes.readInt32BE(nameEnd));
    at = nameEnd + sumBytes;
  }
  return sums;
}

function number(value: number): Buffer {
  const bytes = Buffer.alloc(sumBytes);
  bytes.writeInt32BE(value);
  return bytes;
}
