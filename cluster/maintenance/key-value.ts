// Encodes changes as etcd stores them in its bucket `key`:
//
//     key     revision u64 · '_' · number of the change in it u64 · 't' if it is a deletion; all big-endian
//     value   mvccpb.KeyValue: key 1, create_revision 2, mod_revision 3, version 4, value 5, lease 6; for a deletion only the key
//
// Written by hand for speed, because a snapshot may have a million rows. The bytes must equal etcd's, because they are
// hashed.

import type { Row } from '../bolt/index.ts';
import { writeUint64 } from '../bytes.ts';
import { leaseId, noLease, type Revision, revision } from '../numbers.ts';
import type { Change, ImportedChange, Revisions } from '../store/index.ts';
import { int64ToBigInt, int64ToNumber } from '../wire/fields.ts';
import { mvccpb } from '../wire/generated/messages.js';

type Record = Change['record'];
type ChangeId = Change['changeId'];

const separator = 0x5f;
const tombstoneMark = 0x74;
const revisionBytes = 17;
const two32 = 2 ** 32;

export function encodeRevision({ main, sub }: ChangeId, tombstone: boolean): Buffer {
  const key = Buffer.allocUnsafe(tombstone ? revisionBytes + 1 : revisionBytes);
  writeUint64(key, main, 0);
  key[8] = separator;
  writeUint64(key, sub, 9);
  if (tombstone) key[revisionBytes] = tombstoneMark;
  return key;
}

/** Decodes a key of etcd's bucket `key`. Undefined if the bytes have another form. */
export function decodeRevision(
  key: Uint8Array,
): { readonly changeId: ChangeId; readonly tombstone: boolean } | undefined {
  const bytes = Buffer.from(key.buffer, key.byteOffset, key.byteLength);
  const tombstone = bytes.length === revisionBytes + 1 && bytes[revisionBytes] === tombstoneMark;
  if ((bytes.length !== revisionBytes && !tombstone) || bytes[8] !== separator) return undefined;
  const main = Number(bytes.readBigUInt64BE(0));
  const sub = Number(bytes.readBigUInt64BE(9));
  // This store numbers the changes of a revision with 32 bits, which is more than any transaction needs.
  if (!Number.isSafeInteger(main) || sub >= two32 - 1) return undefined;
  return { changeId: { main: revision(main), sub }, tombstone };
}

const tags = { key: 0x0a, create: 0x10, mod: 0x18, version: 0x20, value: 0x2a, lease: 0x30 };

function encodeKeyValue({ key, value, create, version, lease, tombstone }: ImportedChange, { main }: ChangeId): Buffer {
  if (tombstone) return encodeFields(key, [], noBytes, 0n);
  const numbers = [
    [tags.create, create],
    [tags.mod, main],
    [tags.version, version],
  ] as const;
  return encodeFields(key, numbers, value, BigInt.asUintN(64, lease));
}

/**
 * Decodes a KeyValue message. Its key and value are views into `bytes`.
 * @throws Error if the bytes are not such a message
 */
export function decodeKeyValue(bytes: Uint8Array): Pick<Record, 'key' | 'value' | 'create' | 'version' | 'lease'> {
  const message = mvccpb.KeyValue.decode(bytes);
  return {
    key: message.key,
    value: message.value,
    create: revision(int64ToNumber(message.createRevision)),
    version: int64ToNumber(message.version),
    lease: leaseId(int64ToBigInt(message.lease)),
  };
}

const noBytes = new Uint8Array();

/** Omits fields that are 0 or empty, like etcd. */
function encodeFields(
  key: Uint8Array,
  numbers: readonly (readonly [tag: number, value: number])[],
  value: Uint8Array,
  lease: bigint,
): Buffer {
  let size = lengthOf(key) + lengthOf(value) + (lease === noLease ? 0 : 1 + wideVarintBytes(lease));
  for (const [, number] of numbers) if (number > 0) size += 1 + varintBytes(number);
  const bytes = Buffer.allocUnsafe(size);
  let at = writeBytes(bytes, tags.key, key, 0);
  for (const [tag, number] of numbers) if (number > 0) at = writeVarint(bytes, number, writeTag(bytes, tag, at));
  at = writeBytes(bytes, tags.value, value, at);
  if (lease !== noLease) writeWideVarint(bytes, lease, writeTag(bytes, tags.lease, at));
  return bytes;
}

const lengthOf = ({ length }: Uint8Array): number => (length === 0 ? 0 : 1 + varintBytes(length) + length);

function writeTag(bytes: Buffer, tag: number, at: number): number {
  bytes[at] = tag;
  return at + 1;
}

function writeBytes(bytes: Buffer, tag: number, field: Uint8Array, at: number): number {
  if (field.length === 0) return at;
  const start = writeVarint(bytes, field.length, writeTag(bytes, tag, at));
  bytes.set(field, start);
  return start + field.length;
}

function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 128; rest /= 128) bytes += 1;
  return bytes;
}

function writeVarint(bytes: Buffer, value: number, at: number): number {
  let changeId = at;
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes[changeId++] = (rest % 128) | 128;
  bytes[changeId++] = rest;
  return changeId;
}

function wideVarintBytes(value: bigint): number {
  let bytes = 1;
  for (let rest = value; rest >= 128n; rest >>= 7n) bytes += 1;
  return bytes;
}

function writeWideVarint(bytes: Buffer, value: bigint, at: number): void {
  let changeId = at;
  let rest = value;
  for (; rest >= 128n; rest >>= 7n) bytes[changeId++] = Number(rest & 127n) | 128;
  bytes[changeId] = Number(rest);
}

/**
 * The history up to and including a revision, as rows of etcd's bucket `key`, in batches. Contains the changes
 * selected by `counts`, and for a bumped revision the empty row with which etcdutl marks it.
 */
export function* historyRows(
  revisions: Revisions,
  to: Revision,
  counts: (change: Change) => boolean,
): Generator<readonly Row[]> {
  let { raised } = revisions;
  for (const portion of revisions.portions(to)) {
    const rows: Row[] = [];
    for (const change of portion) {
      if (raised !== undefined && change.changeId.main > raised) {
        rows.push(rowOfRaised(raised));
        raised = undefined;
      }
      if (counts(change)) rows.push(changeRow(change.changeId, change.record));
    }
    yield rows;
  }
  if (raised !== undefined && raised <= to) yield [rowOfRaised(raised)];
}

export const changeRow = (changeId: ChangeId, record: ImportedChange): Row => [
  encodeRevision(changeId, record.tombstone),
  encodeKeyValue(record, changeId),
];

const rowOfRaised = (to: Revision): Row => [encodeRevision({ main: to, sub: 0 }, false), Buffer.alloc(0)];
