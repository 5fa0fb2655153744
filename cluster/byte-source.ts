import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { ClusterError } from './errors.ts';

/** Contents that do not change while they are read piece by piece. */
export interface ByteSource {
  readonly size: number;
  /** Returns fewer bytes only at the end. */
  read(position: number, maxBytes: number): Buffer;
}

/** A file, up to the size that it had when it was opened. */
export class FileSource implements ByteSource {
  readonly size: number;
  readonly #path: string;
  #descriptor: number | undefined;

  /** @throws {@link ClusterError} `snapshot-damaged`, as does `read` */
  constructor(path: string) {
    this.#path = path;
    try {
      this.#descriptor = openSync(path, 'r');
    } catch (cause) {
      throw this.#unreadable(cause);
    }
    this.size = fstatSync(this.#descriptor).size;
  }

  read(position: number, maxBytes: number): Buffer {
    if (this.#descriptor === undefined) throw this.#unreadable();
    const bytes = Buffer.allocUnsafe(Math.min(maxBytes, this.size - position));
    if (readSync(this.#descriptor, bytes, 0, bytes.length, position) < bytes.length) throw this.#unreadable();
    return bytes;
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }

  #unreadable(cause?: unknown): ClusterError {
    return new ClusterError('snapshot-damaged', `${this.#path} cannot be read`, { file: this.#path, cause });
  }
}
