import { createHash } from 'node:crypto';
import { crc32c } from 'node:zlib';
import { BoltReader, digestBytes, type Row } from '../bolt/index.ts';
import { ClusterError, messageOf } from '../errors.ts';
import { type LeaseId, leaseId, type Revision, revision } from '../numbers.ts';
import type { Change, CompactionState, ImportedChange } from '../store/index.ts';
import { int64ToBigInt, int64ToNumber } from '../wire/fields.ts';
import { leasepb } from '../wire/generated/messages.js';
import { metaKeys } from './buckets.ts';
import { decodeKeyValue, decodeRevision } from './key-value.ts';
import { yieldToEventLoop } from './view.ts';

const readBytes = 1 << 20;
const maxPortion = 250;
const maxPortionBytes = 1 << 20;

/** A change in the snapshot's history. A bumped revision is marked by a change without a key. */
interface SnapshotChange extends ImportedChange {
  readonly changeId: Change['changeId'];
}

interface SnapshotLease {
  readonly id: LeaseId;
  readonly seconds: number;
  readonly remainingSeconds: number;
}

export interface SnapshotReadOptions {
  readonly signal?: AbortSignal;
  /** Called with the number of bytes read and the total. */
  readonly progress?: (done: number, whole: number) => void;
}

/** What a restore reads differently than the file has it. */
export interface SnapshotAmendment {
  /** The rows that replace those of a bucket. */
  readonly buckets: ReadonlyMap<string, readonly Row[]>;
  /** The rows that follow those of the bucket `key`. They all have the next revision. */
  readonly changes: readonly Row[];
}

/** Reads snapshots and database files of etcd or the included store. */
export class SnapshotReader {
  readonly file: BoltReader;
  readonly #amendment: SnapshotAmendment | undefined;

  /** @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged` */
  static open(path: string, amendment?: SnapshotAmendment): SnapshotReader {
    return new SnapshotReader(BoltReader.open(path), amendment);
  }

  private constructor(file: BoltReader, amendment: SnapshotAmendment | undefined) {
    this.file = file;
    this.#amendment = amendment;
  }

  get buckets(): readonly string[] {
    return [...new Set([...this.file.buckets, ...(this.#amendment?.buckets.keys() ?? [])])];
  }

  get bytes(): number {
    return this.file.bytes;
  }

  /** The rows of a bucket in key order, as amended. */
  rows(bucket: string): Iterable<Row> {
    return this.#amended(bucket, this.file.rows(bucket));
  }

  *#amended(bucket: string, rows: Iterable<Row>): Generator<Row> {
    yield* this.#amendment?.buckets.get(bucket) ?? rows;
    if (bucket === 'key') yield* this.#amendment?.changes ?? [];
  }

  get path(): string {
    return this.file.path;
  }

  close(): void {
    this.file.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /**
   * Computes the SHA-256 of the database and compares it with the digest at the end of the file. `missing` is true if
   * the file has no digest, as is the case for a file from a data folder.
   * @throws {@link ClusterError} `snapshot-damaged`, `cancelled`
   */
  async digest({
    signal,
    progress,
  }: SnapshotReadOptions = {}): Promise<{ readonly sha256: string; readonly missing: boolean }> {
    const { file } = this;
    const end = file.fileBytes - (file.hasDigest ? digestBytes : 0);
    const hash = createHash('sha256');
    const buffer = Buffer.allocUnsafe(readBytes);
    for (let at = 0; at < end; at += readBytes) {
      hash.update(file.read(at, Math.min(readBytes, end - at), buffer));
      progress?.(at, end);
      await yieldToEventLoop(signal);
    }
    const sha256 = hash.digest();
    if (file.hasDigest && !sha256.equals(file.read(end, digestBytes))) {
      const said = file.read(end, digestBytes).toString('hex');
      const is = sha256.toString('hex');
      throw this.damaged(`its SHA-256 is ${is}, but should be ${said}: it was changed after it was created`);
    }
    return { sha256: sha256.toString('hex'), missing: !file.hasDigest };
  }

  /** etcd's storage version; '' before 3.6. */
  get version(): string {
    return Buffer.from(this.#meta(metaKeys.version) ?? '').toString();
  }

  /** The snapshot's compaction state. An interrupted compaction counts as completed. */
  get compaction(): CompactionState {
    const finished = this.#revisionOf(metaKeys.finished);
    const scheduled = this.#revisionOf(metaKeys.scheduled);
    if (finished === undefined && scheduled === undefined) return { compacted: undefined, swept: revision(0) };
    const swept = finished ?? revision(0);
    const compacted = revision(Math.max(finished ?? 0, scheduled ?? 0));
    return { compacted, swept };
  }

  /** The snapshot's changes in their order, in batches. */
  *changes(): Generator<readonly SnapshotChange[]> {
    for (const portion of batchRows(this.rows('key'))) yield portion.map((row) => this.#change(row));
  }

  /**
   * Visits each row of a bucket. The rows share one buffer, so `visit` must not keep their bytes.
   * @throws {@link ClusterError} `cancelled`
   */
  async scan(bucket: string, visit: (row: Row) => void, signal?: AbortSignal): Promise<void> {
    let rows = 0;
    let bytes = 0;
    for (const row of this.#amended(bucket, this.file.scan(bucket))) {
      visit(row);
      rows += 1;
      bytes += row[0].length + row[1].length;
      if (rows < maxPortion && bytes < maxPortionBytes) continue;
      [rows, bytes] = [0, 0];
      await yieldToEventLoop(signal);
    }
  }

  /** Like `scan`, for the changes in their order. */
  scanChanges(visit: (change: SnapshotChange) => void, signal?: AbortSignal): Promise<void> {
    return this.scan('key', (row) => visit(this.#change(row)), signal);
  }

  leases(): readonly SnapshotLease[] {
    return [...this.file.rows('lease')].map(([, value]) => {
      const { ID, TTL, RemainingTTL } = this.decoded('a lease', () => leasepb.Lease.decode(value));
      return {
        id: leaseId(int64ToBigInt(ID)),
        seconds: int64ToNumber(TTL),
        remainingSeconds: int64ToNumber(RemainingTTL),
      };
    });
  }

  damaged(what: string): ClusterError {
    const hint = 'copy the file again, or take a new snapshot: quorate snapshot save';
    return new ClusterError('snapshot-damaged', `${this.path} is damaged: ${what}`, { path: this.path, hint });
  }

  #change([key, value]: Row): SnapshotChange {
    const at = decodeRevision(key);
    if (at === undefined) throw this.damaged(`its bucket "key" has a row without a valid revision: ${hex(key)}`);
    const { changeId, tombstone } = at;
    const where = `the change at revision ${changeId.main}`;
    return { changeId, tombstone, ...this.decoded(where, () => decodeKeyValue(value)) };
  }

  #meta(name: string): Uint8Array | undefined {
    for (const [key, value] of this.file.rows('meta')) if (Buffer.from(key).toString() === name) return value;
    return undefined;
  }

  #revisionOf(name: string): Revision | undefined {
    const value = this.#meta(name);
    if (value === undefined) return undefined;
    const at = decodeRevision(value);
    if (at === undefined) throw this.damaged(`${name} is not a revision: ${hex(value)}`);
    return at.changeId.main;
  }

  /** Reports a failure of `decode` as damage to `what`. */
  decoded<Result>(what: string, decode: () => Result): Result {
    try {
      return decode();
    } catch (cause) {
      throw this.damaged(`${what} cannot be decoded: ${messageOf(cause)}`);
    }
  }
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes.subarray(0, 40)).toString('hex');

/** Groups rows into batches, after which other work may run. */
export function* batchRows(rows: Iterable<Row>): Generator<readonly Row[]> {
  let portion: Row[] = [];
  let bytes = 0;
  for (const row of rows) {
    portion.push(row);
    bytes += row[0].length + row[1].length;
    if (portion.length < maxPortion && bytes < maxPortionBytes) continue;
    yield portion;
    portion = [];
    bytes = 0;
  }
  if (portion.length > 0) yield portion;
}

/** The result of `snapshot status`, as in etcdutl. */
export interface SnapshotStatus {
  /** CRC-32C of all buckets. */
  readonly hash: number;
  readonly revision: number;
  /** Number of keys at this revision. */
  readonly keys: number;
  /** Number of rows in all buckets, including one for each revision of a key. */
  readonly rows: number;
  /** Size of the database in bytes. */
  readonly size: number;
  /** '' before etcd 3.6. */
  readonly version: string;
  /** Whether the file ends with a SHA-256, which was then checked. Snapshots do; files from a data folder do not. */
  readonly hasDigest: boolean;
}

/**
 * Reads the whole file, and computes its status.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`, `cancelled`
 */
export async function snapshotStatus(path: string, reading: SnapshotReadOptions = {}): Promise<SnapshotStatus> {
  using snapshot = SnapshotReader.open(path);
  const { missing } = await snapshot.digest(reading);
  const { file, version } = snapshot;
  const { revision, keys } = await countKeys(snapshot, reading);
  let hash = 0;
  let rows = 0;
  const add = ([key, value]: Row): void => {
    hash = crc32c(value, crc32c(key, hash));
    rows += 1;
  };
  for (const bucket of file.buckets) {
    hash = crc32c(bucket, hash);
    await snapshot.scan(bucket, add, reading.signal);
  }
  return { hash, revision, keys, rows, size: file.bytes, version, hasDigest: !missing };
}

async function countKeys(snapshot: SnapshotReader, { signal }: SnapshotReadOptions) {
  const there = new Set<string>();
  let revision = 0;
  await snapshot.scanChanges(({ changeId, key, tombstone }) => {
    revision = changeId.main;
    if (key.length === 0) return;
    const name = Buffer.from(key).toString('latin1');
    if (tombstone) there.delete(name);
    else there.add(name);
  }, signal);
  return { revision, keys: there.size };
}
