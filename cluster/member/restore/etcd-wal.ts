import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LastEntry } from '../data/inspection.ts';
import { confChangeEntry, recordTypes } from './etcd-raft-files.ts';

// Reads a stopped etcd member's write-ahead log, data/NAME/member/wal. Each frame has an 8-byte little-endian length,
// whose top byte encodes the padding, and then a record (etcd's walpb) with the type in field 1 and the data in field
// 3.

const headBytes = 4096;

/** The WAL files in order; none if the folder does not exist. */
export async function walFiles(data: string): Promise<string[]> {
  const folder = join(data, 'member', 'wal');
  const names = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  return names
    .filter((name) => /^[\da-f-]+\.wal$/.test(name))
    .sort()
    .map((name) => join(folder, name));
}

/** The id of the cluster that the data belongs to, in hexadecimal; undefined where the WAL does not record it. */
export async function readWalClusterId(data: string): Promise<string | undefined> {
  const [first] = await walFiles(data);
  if (first === undefined) return undefined;
  await using file = await open(first);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(headBytes), { position: 0 });
  for (const { type, content } of walRecords(buffer.subarray(0, bytesRead)))
    if (type === recordTypes.metadata) return numberIn(content, 2).toString(16);
  return undefined;
}

/**
 * The last entry of the log, or undefined if it has none.
 * @param until - ignores the WAL files from this position in their list on
 */
export async function readLastWalEntry(data: string, until?: number): Promise<LastEntry | undefined> {
  let [entry, snapshot]: (LastEntry | undefined)[] = [];
  for (const path of (await walFiles(data)).slice(0, until).reverse()) {
    for (const { type, content } of walRecords(await readFile(path))) {
      const field = (number: number): number => Number(numberIn(content, number));
      if (type === recordTypes.entry) entry = { term: field(2), index: field(3) };
      if (type === recordTypes.snapshot && field(1) > (snapshot?.index ?? 0))
        snapshot = { term: field(2), index: field(1) };
    }
    if (entry !== undefined) break;
  }
  // A snapshot from the leader replaces the log of a member that lagged.
  return (snapshot?.index ?? 0) > (entry?.index ?? 0) ? snapshot : entry;
}

const addLearnerNode = 3n;

/** The IDs, in hexadecimal, of the members that the log adds as learners, and does not promote. */
export async function readWalLearners(data: string): Promise<ReadonlySet<string>> {
  const learners = new Set<string>();
  for (const path of await walFiles(data))
    for (const { type, content } of walRecords(await readFile(path))) {
      if (type !== recordTypes.entry || Number(numberIn(content, 1)) !== confChangeEntry) continue;
      const change = bytesIn(content, 4);
      const id = numberIn(change, 3).toString(16);
      if (numberIn(change, 2) === addLearnerNode) learners.add(id);
      else learners.delete(id);
    }
  return learners;
}

export interface WalRecord {
  readonly type: number;
  /** The running checksum of all contents, up to and including this record's. */
  readonly checksum: number;
  readonly content: Buffer;
  /** The offset of the next frame. */
  readonly end: number;
}

/** Yields records up to the first incomplete frame: WAL files are preallocated with zeros. */
export function* walRecords(file: Buffer): Generator<WalRecord> {
  for (let at = 0; at + 8 <= file.length;) {
    const frame = file.readBigUInt64LE(at);
    const length = Number(frame & 0xff_ffff_ffff_ffffn);
    const padding = frame >> 63n === 1n ? Number((frame >> 56n) & 7n) : 0;
    if (length === 0 || at + 8 + length > file.length) return;
    const record = file.subarray(at + 8, at + 8 + length);
    at += 8 + length + padding;
    yield {
      type: Number(numberIn(record, 1)),
      checksum: Number(numberIn(record, 2)),
      content: bytesIn(record, 3),
      end: at,
    };
  }
}

export const numberIn = (message: Buffer, wanted: number): bigint => {
  for (const [field, value] of fields(message)) if (field === wanted && typeof value === 'bigint') return value;
  return 0n;
};

export const bytesIn = (message: Buffer, wanted: number): Buffer => {
  for (const [field, value] of fields(message)) if (field === wanted && typeof value !== 'bigint') return value;
  return Buffer.alloc(0);
};

/** Decodes a protobuf message that has only numeric and bytes fields. */
function* fields(message: Buffer): Generator<readonly [field: number, value: bigint | Buffer]> {
  let at = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; at < message.length; shift += 7n) {
      const byte = message[at++] ?? 0;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    return BigInt.asUintN(64, value);
  };
  while (at < message.length) {
    const tag = Number(varint());
    const value = varint();
    if ((tag & 7) === 0) yield [tag >> 3, value];
    else {
      yield [tag >> 3, message.subarray(at, at + Number(value))];
      at += Number(value);
    }
  }
}
