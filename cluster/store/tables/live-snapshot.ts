import { type ByteSource, FileSource } from '../../byte-source.js';
import { PinnedState } from './copies.js';
import type { LmdbRoot } from './data-file.js';

/** The share by which the data file may grow before a snapshot moves to a copy. */
const maxGrowth = 1 / 32;

/**
 * A snapshot that is read from the data file itself, which saves copying it. LMDB reuses no page meanwhile, so the file
 * grows with every commit. If the reader is too slow for that, the snapshot moves to a copy after all.
 */
export class LiveSnapshot implements ByteSource {
  readonly size: number;
  readonly #pinned: PinnedState;
  readonly #copyPath: string;
  #file: FileSource;
  #leaving: Promise<void> | undefined;
  #failure: unknown;

  /** No commit may be in progress. */
  constructor(root: LmdbRoot, original: string, copyPath: string) {
    this.#file = new FileSource(original);
    this.size = this.#file.size;
    this.#copyPath = copyPath;
    try {
      this.#pinned = new PinnedState(root, original);
    } catch (error) {
      this.#file.close();
      throw error;
    }
  }

  read(position: number, maxBytes: number): Buffer {
    if (this.#failure !== undefined) throw this.#failure;
    const bytes = this.#file.read(position, Math.min(maxBytes, this.size - position));
    this.#pinned.metaPages.subarray(position).copy(bytes);
    return bytes;
  }

  /** Call after each commit. */
  noticeFileSize(bytes: number): void {
    if (bytes > this.size * (1 + maxGrowth)) void this.moveToCopy();
  }

  /** Resolves when the data file is no longer used. Reading continues meanwhile, and reports a failed copy. */
  moveToCopy(): Promise<void> {
    this.#leaving ??= this.#move();
    return this.#leaving;
  }

  async close(): Promise<void> {
    this.#leaving ??= Promise.resolve();
    await this.#leaving;
    this.#file.close();
    this.#pinned.release();
  }

  async #move(): Promise<void> {
    try {
      await this.#pinned.copyTo(this.#copyPath);
      this.#file.close();
      this.#file = new FileSource(this.#copyPath);
    } catch (error) {
      this.#failure = error;
    } finally {
      this.#pinned.release();
    }
  }
}
