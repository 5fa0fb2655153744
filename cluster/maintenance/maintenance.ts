import { createHash } from 'node:crypto';
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { crc32c } from 'node:zlib';
import { BoltWriter } from '../bolt/index.ts';
import { ClusterError, hasCode, isDiskFull } from '../errors.ts';
import { type Histogram, Metrics } from '../metrics.ts';
import { type Revision, type Term, term } from '../numbers.ts';
import { type Bucket, metaKeys, toEtcdBuckets } from './buckets.ts';
import { hashKeys, type KvHash } from './hash-kv.ts';
import { type ReadView, type VerifiableReadView, yieldToEventLoop } from './view.ts';

interface MaintenanceOptions {
  /** Returns a view of the current state, which Maintenance closes. */
  readonly view: () => Promise<VerifiableReadView>;
  readonly term: () => Term;
  /** Folder for snapshots while they are being sent. */
  readonly folder: string;
  readonly metrics?: Metrics;
  /** Called when the state on disk is damaged; the member must then stop. */
  readonly onDamage?: (error: ClusterError) => void;
}

/**
 * Concurrent snapshots are limited, because each takes disk space, and prevents the data file from reusing free pages
 * while it is written.
 */
const maxSnapshots = 4;
/** Pause after each millisecond of background verification. */
const verifyPauseMs = 5;

/** Creates copies and checksums of the whole state, while it continues to change. */
export class Maintenance {
  readonly #options: MaintenanceOptions;
  readonly #metrics: Metrics;
  #snapshots = 0;
  #verifying: Promise<void> | undefined;

  constructor(options: MaintenanceOptions) {
    this.#options = options;
    this.#metrics = options.metrics ?? new Metrics();
  }

  /** @throws {@link ClusterError} `compacted`, `future-revision`, `cancelled`, `stopped` */
  hashKeys(at: Revision, signal?: AbortSignal): Promise<KvHash> {
    return this.#timed(this.#metrics.hashKeysSeconds, (view) => hashKeys(view, at, signal));
  }

  /** @throws {@link ClusterError} `cancelled`, `stopped` */
  hash(signal?: AbortSignal): Promise<number> {
    return this.#timed(this.#metrics.hashSeconds, (view) => hashState(view, signal));
  }

  /**
   * Slowly reads the whole data file and checks it for damage.
   * @throws {@link ClusterError} `store-damaged`, `stopped`
   */
  verify(): Promise<void> {
    return this.#viewed((view) => view.verify(() => setTimeout(verifyPauseMs)));
  }

  /** Like `verify`, without its pauses. Concurrent callers share one check. */
  verifyNow(): Promise<void> {
    this.#verifying ??= this.#viewed((view) => view.verify(() => yieldToEventLoop(undefined))).finally(() => {
      this.#verifying = undefined;
    });
    return this.#verifying;
  }

  /**
   * Checks the data file in the background, after an error that could have other causes, such as a copy, a connection
   * or a peer. Only damage to the file itself reaches `onDamage`.
   */
  suspectDamage(): void {
    this.verifyNow().catch(() => {});
  }

  /**
   * Writes a snapshot, which never contains damaged data. The caller must close it.
   * @throws {@link ClusterError} `store-damaged`, `too-many-requests`, `disk-full`, `cancelled`, `stopped`
   */
  async snapshot(signal?: AbortSignal): Promise<SnapshotFile> {
    const { folder, term } = this.#options;
    if (this.#snapshots >= maxSnapshots) {
      throw new ClusterError('too-many-requests', `${maxSnapshots} snapshots are already being written`);
    }
    this.#snapshots += 1;
    try {
      return await this.#viewed(async (view) => {
        const file = await SnapshotFile.write(folder, toEtcdBuckets(view, term(), signal));
        try {
          // The data is verified after it was read, so the check covers everything that the snapshot contains.
          await view.verify(() => yieldToEventLoop(signal));
          return file;
        } catch (error) {
          await file.close();
          throw error;
        }
      });
    } finally {
      this.#snapshots -= 1;
    }
  }

  async #timed<Result>(seconds: Histogram, work: (view: VerifiableReadView) => Promise<Result>): Promise<Result> {
    const began = performance.now();
    const result = await this.#viewed(work);
    seconds.observe((performance.now() - began) / 1000);
    return result;
  }

  async #viewed<Result>(work: (view: VerifiableReadView) => Promise<Result>): Promise<Result> {
    let view: VerifiableReadView | undefined;
    try {
      view = await this.#options.view();
      return await work(view);
    } catch (error) {
      if (hasCode(error, 'store-damaged')) this.#options.onDamage?.(error);
      // LMDB and the row decoders throw errors of their own when they read damaged data.
      else if (!(error instanceof ClusterError)) this.suspectDamage();
      throw error;
    } finally {
      view?.close();
    }
  }
}

/** Keys excluded from the hash, because they legitimately differ between members or over time. */
const leftOut: ReadonlySet<string> = new Set([metaKeys.index, metaKeys.term, metaKeys.version]);

/**
 * etcd's Hash: CRC-32C of all buckets, as a snapshot contains them.
 * @throws {@link ClusterError} `cancelled`, `stopped`
 */
async function hashState(view: ReadView, signal?: AbortSignal): Promise<number> {
  let hash = 0;
  for (const { name, lots } of toEtcdBuckets(view, term(0), signal)) {
    hash = crc32c(name, hash);
    for await (const rows of lots) {
      const counted = name === 'meta' ? rows.filter(([key]) => !leftOut.has(Buffer.from(key).toString())) : rows;
      hash = crc32c(Buffer.concat(counted.flat()), hash);
    }
  }
  return hash;
}

/** The size of etcd's snapshot chunks. */
const chunkBytes = 32 * 1024;

/**
 * A snapshot being sent to a client. Its file is already deleted, so the space is freed when it is closed or when this
 * process ends for any reason.
 */
class SnapshotFile {
  /** Size without the digest that follows it. */
  readonly bytes: number;
  readonly #file: FileHandle;

  /** @throws {@link ClusterError} `disk-full`, and errors of the buckets */
  static async write(folder: string, buckets: readonly Bucket[]): Promise<SnapshotFile> {
    const file = await nameless(folder);
    try {
      return new SnapshotFile(file, await writeBuckets(file, buckets));
    } catch (error) {
      await file.close();
      throw failureOf(error, folder);
    }
  }

  private constructor(file: FileHandle, bytes: number) {
    this.#file = file;
    this.bytes = bytes;
  }

  /** The file in pieces, followed by its SHA-256. */
  async *chunks(): AsyncGenerator<Buffer> {
    const digest = createHash('sha256');
    for (let position = 0; position < this.bytes; position += chunkBytes) {
      const length = Math.min(chunkBytes, this.bytes - position);
      const { bytesRead, buffer } = await this.#file.read(Buffer.allocUnsafe(length), 0, length, position);
      if (bytesRead < length) throw new Error(`the snapshot ends after ${position + bytesRead} bytes`);
      digest.update(buffer);
      yield buffer;
    }
    yield digest.digest();
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

let names = 0;

async function nameless(folder: string): Promise<FileHandle> {
  names += 1;
  const path = join(folder, `for-client-${process.pid}-${names}.db`);
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    const file = await open(path, 'wx+', 0o600);
    await rm(path);
    return file;
  } catch (error) {
    throw failureOf(error, folder);
  }
}

/** Writes a bbolt file, and returns its length. */
export async function writeBuckets(file: FileHandle, buckets: readonly Bucket[]): Promise<number> {
  const write = async (bytes: Uint8Array, position: number): Promise<void> => {
    for (let done = 0; done < bytes.length;) {
      const { bytesWritten } = await file.write(bytes, done, bytes.length - done, position + done);
      done += bytesWritten;
    }
  };
  const writer = new BoltWriter({ write });
  for (const { name, lots } of buckets) await writer.bucket(name, lots);
  return writer.finish();
}

function failureOf(cause: unknown, folder: string): unknown {
  if (!isDiskFull(cause)) return cause;
  const hint = 'free disk space there; a snapshot is as large as the data in the store';
  return new ClusterError('disk-full', `no space left in ${folder} for a snapshot`, { folder, cause, hint });
}
