import { renameSync } from 'node:fs';
import { chmod, rm } from 'node:fs/promises';
import { syncPath } from '../../disk.js';
import type { Index } from '../../numbers.js';
import { failureOf } from '../failures.js';
import { inspectFile } from '../inspection/inspection.js';
import * as file from './data-file.js';

// Copies of the data file. They are complete and durable before they replace anything.

/**
 * Copies the committed state to a new file without free pages, and returns its index. The copy is checked for damage.
 */
export async function copyCommitted(root: file.Root, path: string): Promise<Index> {
  try {
    await rm(path, { force: true });
    await root.backup(path, true);
    await chmod(path, 0o600);
    await syncPath(path);
    // Another commit may have happened in between, so the index is read from the copy.
    return (await inspectFile(path)).index;
  } catch (error) {
    await rm(path, { force: true });
    throw await failureOf(error, path);
  }
}

/** Temporary name of a compact copy. A killed process may leave such a file behind. */
const compactFile = (path: string): string => `${path}.compact`;

export const removeCompactCopy = (path: string): Promise<void> => file.removeFile(compactFile(path));

/** An open compact copy that has not replaced the data file yet. */
export class CompactCopy {
  readonly root: file.Root;
  readonly index: Index;
  readonly #path: string;

  private constructor(path: string, root: file.Root, index: Index) {
    this.#path = path;
    this.root = root;
    this.index = index;
  }

  static async make(path: string, original: file.Root, noSync: boolean): Promise<CompactCopy> {
    const index = await copyCommitted(original, compactFile(path));
    try {
      return new CompactCopy(path, file.openRoot(compactFile(path), { noSync }), index);
    } catch (error) {
      await removeCompactCopy(path);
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
    await removeCompactCopy(this.#path);
  }
}
