import { close, fdatasync, fdatasyncSync, fstatSync, ftruncate, open, readSync, write, writeSync } from 'node:fs';
import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { Disk, DiskFile } from '../disk.ts';
import { syncPath } from '../disk.ts';
import type { Metrics } from '../metrics.ts';

// Uses file descriptors and callbacks, because a FileHandle's promises cost more than the write itself.
const openFile = promisify(open);
const closeFile = promisify(close);
const writeOnce = promisify(write);
const syncFile = promisify(fdatasync);
const truncateFile = promisify(ftruncate);

/**
 * Smaller writes run synchronously: copying them into the page cache takes less time than handing them to another
 * thread.
 */
const maxInlineBytes = 1 << 20;

/**
 * Limits for syncing synchronously. On a lightly loaded member with a fast disk, handing a sync to a thread takes about
 * as long as the sync. One slow sync may block the event loop; later ones then use a thread again.
 */
const inlineSync = { maxBytes: 4096, maxAverageMs: 1.5, weightOfLast: 1 / 16 };

class NodeFile implements DiskFile {
  readonly #fd: number;
  #unsyncedBytes = 0;
  /**
   * A moving average of the sync time of small writes. It starts high, so that a disk counts as slow until measured.
   */
  #averageSyncMs = 10;

  constructor(fd: number) {
    this.#fd = fd;
  }

  async write(bytes: Uint8Array, offset: number): Promise<void> {
    this.#unsyncedBytes += bytes.length;
    let done = bytes.length <= maxInlineBytes ? writeSync(this.#fd, bytes, 0, bytes.length, offset) : 0;
    while (done < bytes.length) {
      const { bytesWritten } = await writeOnce(this.#fd, bytes, done, bytes.length - done, offset + done);
      done += bytesWritten;
    }
  }

  async sync(): Promise<void> {
    const isSmall = this.#unsyncedBytes <= inlineSync.maxBytes;
    this.#unsyncedBytes = 0;
    if (!isSmall) return syncFile(this.#fd);
    const began = performance.now();
    if (this.#averageSyncMs <= inlineSync.maxAverageMs) fdatasyncSync(this.#fd);
    else await syncFile(this.#fd);
    this.#averageSyncMs += (performance.now() - began - this.#averageSyncMs) * inlineSync.weightOfLast;
  }

  readSync(offset: number, length: number): Uint8Array {
    const bytes = Buffer.allocUnsafeSlow(Math.max(0, Math.min(length, this.size() - offset)));
    let done = 0;
    while (done < bytes.length) {
      const count = readSync(this.#fd, bytes, done, bytes.length - done, offset + done);
      if (count === 0) break;
      done += count;
    }
    return bytes.subarray(0, done);
  }

  size(): number {
    return fstatSync(this.#fd).size;
  }

  truncate(size: number): Promise<void> {
    return truncateFile(this.#fd, size);
  }

  close(): Promise<void> {
    return closeFile(this.#fd);
  }
}

/** Creates a folder and its parents, and makes each new folder durable. */
async function makeFolder(folder: string): Promise<void> {
  const top = await mkdir(folder, { recursive: true, mode: 0o700 });
  if (top === undefined) return;
  for (let made = resolve(folder); ; made = dirname(made)) {
    await syncPath(dirname(made));
    if (made === resolve(top) || made === dirname(made)) return;
  }
}

async function list(folder: string): Promise<string[]> {
  try {
    return (await readdir(folder)).sort();
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return [];
    throw error;
  }
}

/** The local file system. Only the owner can read the files. */
export const nodeDisk: Disk = {
  list,
  makeFolder,
  open: async (path, { create }) => new NodeFile(await openFile(path, create ? 'wx+' : 'r+', 0o600)),
  rename,
  remove: (path) => rm(path),
  syncFolder: syncPath,
};

/** Called after a sync that took too long. */
type OnSlowSync = (tookMs: number) => void;

/** etcd also warns of an fdatasync that takes longer than a second. */
const slowMs = 1000;

class MeasuredFile implements DiskFile {
  readonly #file: DiskFile;
  readonly #metrics: Metrics;
  readonly #onSlowSync: OnSlowSync;

  constructor(file: DiskFile, metrics: Metrics, onSlowSync: OnSlowSync) {
    this.#file = file;
    this.#metrics = metrics;
    this.#onSlowSync = onSlowSync;
  }

  async write(bytes: Uint8Array, offset: number): Promise<void> {
    const began = performance.now();
    await this.#file.write(bytes, offset);
    this.#metrics.logWriteSeconds.observe((performance.now() - began) / 1000);
    this.#metrics.logWrittenBytes += bytes.length;
  }

  async sync(): Promise<void> {
    const began = performance.now();
    await this.#file.sync();
    const tookMs = performance.now() - began;
    this.#metrics.logSyncSeconds.observe(tookMs / 1000);
    if (tookMs > slowMs) this.#onSlowSync(tookMs);
  }

  readSync(offset: number, length: number): Uint8Array {
    return this.#file.readSync(offset, length);
  }

  size(): number {
    return this.#file.size();
  }

  truncate(size: number): Promise<void> {
    return this.#file.truncate(size);
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/** Wraps a disk to record the duration of its writes and syncs. */
export const instrumentDisk = (disk: Disk, metrics: Metrics, onSlowSync: OnSlowSync): Disk => ({
  ...disk,
  open: async (path, options) => new MeasuredFile(await disk.open(path, options), metrics, onSlowSync),
});
