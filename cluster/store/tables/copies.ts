import { renameSync } from 'node:fs';
import { chmod, copyFile, rm, writeFile } from 'node:fs/promises';
import type { Transaction } from 'lmdb';
import { syncPath } from '../../disk.ts';
import type { Index } from '../../numbers.ts';
import { diagnoseStoreError } from '../failures.ts';
import { verifyStoreFile } from '../inspection/inspection.ts';
import { PageFile } from '../inspection/page-file.ts';
import * as file from './data-file.ts';

// Copies of the data file, made while it is being written.

/** Checks a new copy for damage, and returns its index. A failed copy is removed. */
async function makeVerifiedCopy(path: string, write: () => Promise<void>): Promise<Index> {
  try {
    await rm(path, { force: true });
    await write();
    await chmod(path, 0o600);
    // Another commit may have happened in between, so the index is read from the copy.
    return (await verifyStoreFile(path)).index;
  } catch (error) {
    await rm(path, { force: true });
    throw await diagnoseStoreError(error, path);
  }
}

/** A durable copy without free pages. Slow for values above a page, each of which LMDB writes unbuffered. */
export const copyCompact = (root: file.LmdbRoot, path: string): Promise<Index> =>
  makeVerifiedCopy(path, async () => {
    await root.backup(path, true);
    await syncPath(path);
  });

/** The last committed state. Until it is released, commits overwrite none of its pages except the two meta pages. */
export class PinnedState {
  readonly metaPages: Buffer;
  readonly #original: string;
  #transaction: Transaction | undefined;

  /** Must not be called during a commit. */
  constructor(root: file.LmdbRoot, original: string) {
    const source = PageFile.open(original);
    try {
      this.metaPages = Buffer.alloc(2 * source.meta.pageSize);
      source.read(0, this.metaPages);
    } finally {
      source.close();
    }
    this.#original = original;
    this.#transaction = root.useReadTransaction();
  }

  /**
   * Copies all pages, without a sync. LMDB's own copy bypasses the page cache, so it would be written to the disk and
   * read back before it could be sent.
   */
  async copyTo(path: string): Promise<void> {
    await copyFile(this.#original, path);
    await writeFile(path, this.metaPages, { flag: 'r+' });
  }

  release(): void {
    this.#transaction?.done();
    this.#transaction = undefined;
  }
}

/** Must not be called during a commit. Commits that start later do no harm. */
export async function copyPages(root: file.LmdbRoot, original: string, path: string): Promise<Index> {
  const pinned = new PinnedState(root, original);
  return makeVerifiedCopy(path, () => pinned.copyTo(path)).finally(() => pinned.release());
}

/** Temporary name of a compact copy. A killed process may leave such a file behind. */
const compactFile = (path: string): string => `${path}.compact`;

export const removeDefragCopy = (path: string): Promise<void> => file.removeLmdbFiles(compactFile(path));

/** An open compact copy that has not replaced the data file yet. */
export class DefragCopy {
  readonly root: file.LmdbRoot;
  readonly index: Index;
  readonly #path: string;

  private constructor(path: string, root: file.LmdbRoot, index: Index) {
    this.#path = path;
    this.root = root;
    this.index = index;
  }

  static async make(path: string, original: file.LmdbRoot, noSync: boolean): Promise<DefragCopy> {
    const index = await copyCompact(original, compactFile(path));
    try {
      return new DefragCopy(path, file.openLmdb(compactFile(path), { noSync }), index);
    } catch (error) {
      await removeDefragCopy(path);
      throw error;
    }
  }

  /** Replaces the data file atomically. Synchronous, so that no other code runs in between. */
  replaceOriginal(): void {
    renameSync(compactFile(this.#path), this.#path);
  }

  /**
   * Makes the replacement durable. Also removes both lock files, which LMDB keeps open, so that a later data file of
   * the same name gets a new lock file.
   */
  async settle(): Promise<void> {
    await rm(`${compactFile(this.#path)}-lock`, { force: true });
    await rm(`${this.#path}-lock`, { force: true });
    await file.syncFolderOf(this.#path);
  }

  async discard(): Promise<void> {
    await this.root.close();
    await removeDefragCopy(this.#path);
  }
}
