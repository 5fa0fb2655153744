import { Buffer } from 'node:buffer';
import { asBuffer, copyBytes, readUint64, writeUint64 } from '../../bytes.ts';
import { type LeaseId, leaseId, noLease, type Revision, revision } from '../../numbers.ts';
import { maxVarintBytes, VarintReader, writeVarint } from '../../varints.ts';

// Two kinds of rows. A *record* is one change of one key, stored under its revision and never modified:
//
//     revisions   9,0 -> {key: /a, value: 1, create: 9, version: 1}
//                 10,0 -> {key: /a, value: 2, create: 9, version: 2, before: 9,0}
//                 11,0 -> {key: /a, tombstone, before: 10,0}
//
// A *head* is a key's current state, stored under the key: where its latest record is, and all metadata but the value.
// The records of a key form a chain, starting at the head and going back. `depth` is a record's position in it; `root`,
// the first record, identifies the chain.

/** A change's position: the store's revision, and the number of the change within it (a txn may make several). */
export interface ChangeId {
  readonly main: Revision;
  readonly sub: number;
}

export interface ChainPosition {
  /** Number of earlier records in the chain. */
  readonly depth: number;
  readonly root: ChangeId;
}

/** A key's metadata at some revision, without the value. */
export interface KeyVersion {
  readonly mod: ChangeId;
  readonly create: Revision;
  readonly version: number;
  readonly lease: LeaseId;
}

export interface KeyHead extends ChainPosition, KeyVersion {
  /** False when the latest record is a tombstone; create, version and lease are then 0. */
  readonly live: boolean;
}

export interface RevisionRecord {
  readonly tombstone: boolean;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly create: Revision;
  readonly version: number;
  readonly lease: LeaseId;
  /** The key's previous record. */
  readonly before: ChangeId | undefined;
  /** `root` is undefined in the first record of a chain, which is the root itself. */
  readonly depth: number;
  readonly root: ChangeId | undefined;
}

/** `first`: this change created the key and started a new chain. */
const flag = { dead: 1, lease: 2, before: 4, first: 8, always: 128 };
const empty = new Uint8Array(0);
const leaseBytes = 8;
export const changeIdBytes = 12;

/** The fields of a row are written here first, so that the row can be allocated with its exact size. */
const scratch = Buffer.alloc(1 + 8 * maxVarintBytes + leaseBytes);

/** A new row that starts with the fields in `scratch`. */
function rowWithFields(fieldBytes: number, moreBytes = 0): Buffer {
  const row = Buffer.allocUnsafe(fieldBytes + moreBytes);
  for (let at = 0; at < fieldBytes; at++) row[at] = scratch[at] as number;
  return row;
}

export function changeIdKey({ main, sub }: ChangeId): Buffer {
  const key = Buffer.allocUnsafe(changeIdBytes);
  writeChangeId(key, { main, sub }, 0);
  return key;
}

export function readChangeId(bytes: Uint8Array, at = 0): ChangeId {
  const view = asBuffer(bytes);
  return { main: revision(readUint64(view, at)), sub: view.readUInt32BE(at + 8) };
}

// head: flags, mod, [revisions since create, version, depth, root as revisions before mod and number], [lease]

export function encodeKeyHead(head: KeyHead): Buffer {
  const { mod, create, version, depth, root, lease } = head;
  const leased = lease !== noLease;
  const first = head.live && version === 1 && depth === 0 && create === mod.main && sameChangeId(root, mod);
  const bytes = scratch;
  bytes[0] = flag.always | (head.live ? 0 : flag.dead) | (leased ? flag.lease : 0) | (first ? flag.first : 0);
  let at = putChangeId(bytes, mod, 1);
  if (!first) {
    at = writeVarint(bytes, mod.main - create, at);
    at = writeVarint(bytes, version, at);
    at = writeVarint(bytes, depth, at);
    at = writeVarint(bytes, mod.main - root.main, at);
    at = writeVarint(bytes, root.sub, at);
  }
  if (leased) at = bytes.writeBigUInt64BE(BigInt.asUintN(64, lease), at);
  return rowWithFields(at);
}

export const isLive = (head: Uint8Array): boolean => ((head[0] ?? 0) & flag.dead) === 0;

export function decodeKeyHead(row: Uint8Array): KeyHead {
  const fields = new VarintReader(row, 1);
  const mod = takeChangeId(fields);
  const live = isLive(row);
  if (isFirst(row))
    return { live, mod, create: mod.main, version: 1, depth: 0, root: mod, lease: leaseOf(row, fields.at) };
  const create = revision(mod.main - fields.next());
  const version = fields.next();
  const depth = fields.next();
  const root = { main: revision(mod.main - fields.next()), sub: fields.next() };
  return { live, mod, create, version, depth, root, lease: leaseOf(row, fields.at) };
}

/** The fields of a head that most reads need. */
export function decodeVersion(row: Uint8Array): KeyVersion {
  const fields = new VarintReader(row, 1);
  const mod = takeChangeId(fields);
  if (isFirst(row)) return { mod, create: mod.main, version: 1, lease: leaseOf(row, fields.at) };
  const create = revision(mod.main - fields.next());
  const version = fields.next();
  fields.skip(3);
  return { mod, create, version, lease: leaseOf(row, fields.at) };
}

const isFirst = (row: Uint8Array): boolean => ((row[0] ?? 0) & flag.first) !== 0;

const leaseOf = (row: Uint8Array, at: number): LeaseId =>
  ((row[0] ?? 0) & flag.lease) === 0 ? noLease : leaseId(asBuffer(row).readBigUInt64BE(at));

// record: flags, create, version, length of the key, [before, depth, root], [lease], key, value

export function encodeRecord(record: RevisionRecord): Buffer {
  const { key, value, before, root, lease } = record;
  const linked = before !== undefined && root !== undefined;
  const leased = lease !== noLease;
  const bytes = scratch;
  bytes[0] = flag.always | (record.tombstone ? flag.dead : 0) | (leased ? flag.lease : 0) | (linked ? flag.before : 0);
  let at = writeVarint(bytes, record.create, 1);
  at = writeVarint(bytes, record.version, at);
  at = writeVarint(bytes, key.length, at);
  if (linked) {
    at = putChangeId(bytes, before, at);
    at = writeVarint(bytes, record.depth, at);
    at = putChangeId(bytes, root, at);
  }
  if (leased) at = bytes.writeBigUInt64BE(BigInt.asUintN(64, lease), at);
  const row = rowWithFields(at, key.length + value.length);
  copyBytes(value, row, copyBytes(key, row, at));
  return row;
}

/** Key and value are views into `row`. */
export function decodeRecord(row: Uint8Array): RevisionRecord {
  const bytes = asBuffer(row);
  const fields = new VarintReader(row, 1);
  const create = revision(fields.next());
  const version = fields.next();
  const keyLength = fields.next();
  const linked = isLinked(row);
  const before = linked ? takeChangeId(fields) : undefined;
  const depth = linked ? fields.next() : 0;
  const root = linked ? takeChangeId(fields) : undefined;
  const lease = leaseOf(row, fields.at);
  const keyAt = fields.at + (lease === noLease ? 0 : leaseBytes);
  return {
    tombstone: !isLive(row),
    key: bytes.subarray(keyAt, keyAt + keyLength),
    value: bytes.subarray(keyAt + keyLength),
    create,
    version,
    lease,
    before,
    depth,
    root,
  };
}

/** Only the value of a record, as a view into `row`. */
export function valueOfRecord(row: Uint8Array): Uint8Array {
  const fields = new VarintReader(row, 1);
  fields.skip(2);
  const keyLength = fields.next();
  if (isLinked(row)) fields.skip(5);
  return row.subarray(fields.at + (((row[0] ?? 0) & flag.lease) === 0 ? 0 : leaseBytes) + keyLength);
}

const isLinked = (row: Uint8Array): boolean => ((row[0] ?? 0) & flag.before) !== 0;

const putChangeId = (bytes: Uint8Array, { main, sub }: ChangeId, at: number): number =>
  writeVarint(bytes, sub, writeVarint(bytes, main, at));

const takeChangeId = (fields: VarintReader): ChangeId => ({ main: revision(fields.next()), sub: fields.next() });

export const sameChangeId = (a: ChangeId, b: ChangeId): boolean => a.main === b.main && a.sub === b.sub;

export const tombstone = (key: Uint8Array, before: ChangeId, link: ChainPosition): RevisionRecord => ({
  tombstone: true,
  key,
  value: empty,
  create: revision(0),
  version: 0,
  lease: noLease,
  before,
  depth: link.depth,
  root: link.root,
});

export function writeChangeId(bytes: Buffer, { main, sub }: ChangeId, at: number): void {
  writeUint64(bytes, main, at);
  bytes.writeUInt32BE(sub, at + 8);
}
