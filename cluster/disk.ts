import { open } from 'node:fs/promises';

// The disk operations that the log needs. The interface is small so that tests can simulate a disk that loses unsynced
// data.

export interface DiskFile {
  /** Writes all of `bytes` at `offset`. Rejects with the system's error (ENOSPC…). */
  write(bytes: Uint8Array, offset: number): Promise<void>;
  /** Makes everything written before the call durable (fdatasync). */
  sync(): Promise<void>;
  /** Reads up to `length` bytes, fewer at the end of the file. */
  readSync(offset: number, length: number): Uint8Array;
  size(): number;
  truncate(size: number): Promise<void>;
  close(): Promise<void>;
}

export interface Disk {
  /** Sorted file names; [] when the folder is missing. */
  list(folder: string): Promise<string[]>;
  /** Creates the folder and its parents durably; does nothing when it exists. */
  makeFolder(folder: string): Promise<void>;
  /** Opens for reading and writing. `create`: creates the file, which must not exist. */
  open(path: string, options: { readonly create: boolean }): Promise<DiskFile>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals in the folder durable. */
  syncFolder(folder: string): Promise<void>;
}

/** Makes a file or folder of the real disk durable. */
export async function syncPath(path: string): Promise<void> {
  await using file = await open(path, 'r');
  await file.sync();
}
