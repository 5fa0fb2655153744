import { type ByteSource, FileSource } from '../../byte-source.ts';
import { PinnedState } from './copies.ts';
import type { LmdbRoot } from './data-file.ts';

/** The fraction by which the data file may grow before the snapshot switches to a copy. */
const maxGrowth = 1 / 32;

/**
 * A snapshot that is read from the data file itself, which saves copying it. LMDB reuses no page meanwhile, so the file
 * grows with every commit. If the file grows too much before the reader has finished, the snapshot switches to a copy.
 */
export class LiveSnapshot implements ByteSource {
  readonly size: number;
  readonly #pinned: PinnedState;
  readonly #copyPath: string;
  #file: FileSource;
  #leaving: Promise<void> | undefined;
  #failure: unknown;

  /** Must not be called during a commit. */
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

  /**
   * Switches to a copy, and resolves when the data file is no longer used. Reading continues meanwhile. If the copy
   * fails, `read` throws the error.
   */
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
