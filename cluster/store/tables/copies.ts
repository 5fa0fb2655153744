import { renameSync } from 'node:fs';
import { chmod, rm } from 'node:fs/promises';
import { syncPath } from '../../disk.js';
import type { Index } from '../../numbers.js';
import { diagnoseStoreError } from '../failures.js';
import { verifyStoreFile } from '../inspection/inspection.js';
import * as file from './data-file.js';

// Copies of the data file. They are complete and durable before they replace anything.

/**
 * Copies the committed state to a new file, and returns its index. The copy is checked for damage.
 * @param compact omits free pages. Much slower for values above a page, each of which LMDB then writes unbuffered.
 */
export async function copyCommitted(root: file.LmdbRoot, path: string, compact: boolean): Promise<Index> {
  try {
    await rm(path, { force: true });
    await root.backup(path, compact);
    await chmod(path, 0o600);
    await syncPath(path);
    // Another commit may have happened in between, so the index is read from the copy.
    return (await verifyStoreFile(path)).index;
  } catch (error) {
    await rm(path, { force: true });
    throw await diagnoseStoreError(error, path);
  }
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
    const index = await copyCommitted(original, compactFile(path), true);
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
   * Makes the replacement durable. Removes both lock files, which LMDB keeps open, so that a file of the same name gets
   * a new one.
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
