import {
  closeSync,
  createReadStream,
  createWriteStream,
  fstatSync,
  ftruncateSync,
  openSync,
  readSync,
  renameSync,
  write,
  writeSync,
} from 'node:fs';
import { readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGzip } from 'node:zlib';

/** When a file is rotated, and which rotated files are kept; 0 means no limit. */
export interface FileRotationOptions {
  readonly maxBytes: number;
  readonly maxFiles: number;
  readonly maxDays: number;
  /** Uses local time instead of UTC in the names of rotated files. */
  readonly localTime: boolean;
  readonly compress: boolean;
}

const dayMs = 86_400_000;
const writeLater = promisify(write);

/**
 * An append-only file of lines, rotated when it would become too large. Rotated files are named as by lumberjack, which
 * etcd uses:
 *
 *     audit.log -> audit-2026-11-26T06-03-30.123.log [.gz]
 *
 * Created with mode 0600. The file only contains complete lines: a partial write on a full disk is undone, and a
 * partial line left by a killed process is removed when the file is opened.
 */
export class RotatingFile {
  readonly #path: string;
  readonly #rotation: FileRotationOptions | undefined;
  readonly #now: () => Date;
  #file: number;
  #size: number;
  #tidying: Promise<void> = Promise.resolve();

  /** @throws the system's error */
  constructor(path: string, rotation: FileRotationOptions | undefined, now: () => Date = () => new Date()) {
    this.#path = path;
    this.#now = now;
    this.#file = openSync(path, 'a+', 0o600);
    // Pipes and devices are not rotated.
    this.#rotation = fstatSync(this.#file).isFile() ? rotation : undefined;
    this.#size = cutTornLine(this.#file);
  }

  /**
   * @param lines - complete lines.
   * @throws the system's error; none of the lines is in the file then
   */
  append(lines: Buffer): void {
    this.#makeRoom(lines.length);
    try {
      for (let done = 0; done < lines.length;) done += writeSync(this.#file, lines, done);
      this.#size += lines.length;
    } catch (error) {
      this.#takeBack();
      throw error;
    }
  }

  /** Like `append`, but asynchronous. Calls must not overlap. */
  async appendLater(lines: Buffer): Promise<void> {
    this.#makeRoom(lines.length);
    try {
      for (let done = 0; done < lines.length;) {
        const { bytesWritten } = await writeLater(this.#file, lines, done, lines.length - done, null);
        done += bytesWritten;
      }
      this.#size += lines.length;
    } catch (error) {
      this.#takeBack();
      throw error;
    }
  }

  /** Resolves once rotated files are compressed and old ones removed. */
  async close(): Promise<void> {
    closeSync(this.#file);
    await this.#tidying;
  }

  /** Removes a partial write from the file. Pipes and terminals cannot be truncated. */
  #takeBack(): void {
    if (fstatSync(this.#file).isFile()) ftruncateSync(this.#file, this.#size);
  }

  #makeRoom(bytes: number): void {
    const { maxBytes = 0 } = this.#rotation ?? {};
    if (maxBytes > 0 && this.#size > 0 && this.#size + bytes > maxBytes) this.#rotate();
  }

  #rotate(): void {
    const aside = this.#asideName();
    renameSync(this.#path, aside);
    const before = this.#file;
    this.#file = openSync(this.#path, 'a+', 0o600);
    this.#size = 0;
    closeSync(before);
    // Tidying affects only rotated files. Its errors are ignored, because the next rotation tries again.
    this.#tidying = this.#tidying.then(() => this.#tidy(aside)).catch(() => {});
  }

  get #stem(): string {
    return basename(this.#path, extname(this.#path));
  }

  #asideName(): string {
    const now = this.#now();
    const shifted = this.#rotation?.localTime ? new Date(now.getTime() - now.getTimezoneOffset() * 60_000) : now;
    const time = shifted.toISOString().replace(/:/g, '-').replace('Z', '');
    return join(dirname(this.#path), `${this.#stem}-${time}${extname(this.#path)}`);
  }

  async #tidy(aside: string): Promise<void> {
    if (this.#rotation?.compress) await gzipFile(aside);
    const { maxFiles = 0, maxDays = 0 } = this.#rotation ?? {};
    const folder = dirname(this.#path);
    const pattern = /^-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}/;
    const all = (await readdir(folder))
      .filter((name) => name.startsWith(`${this.#stem}-`) && pattern.test(name.slice(this.#stem.length)))
      .sort()
      .reverse();
    const tooMany = maxFiles > 0 ? all.slice(maxFiles) : [];
    const oldest = new Date(this.#now().getTime() - maxDays * dayMs).toISOString().replace(/:/g, '-');
    const tooOld = maxDays > 0 ? all.filter((name) => name.slice(this.#stem.length + 1) < oldest) : [];
    for (const name of new Set([...tooMany, ...tooOld])) await rm(join(folder, name), { force: true });
  }
}

const newline = 0x0a;

/** Removes an incomplete last line, and returns the resulting size of the file. */
function cutTornLine(file: number): number {
  const stat = fstatSync(file);
  if (!stat.isFile()) return 0;
  const chunk = Buffer.alloc(64 * 1024);
  for (let end = stat.size; end > 0;) {
    const start = Math.max(0, end - chunk.length);
    const length = readSync(file, chunk, 0, end - start, start);
    const last = chunk.subarray(0, length).lastIndexOf(newline);
    if (last >= 0) return cut(file, stat.size, start + last + 1);
    end = start;
  }
  return cut(file, stat.size, 0);
}

function cut(file: number, size: number, to: number): number {
  if (to < size) ftruncateSync(file, to);
  return to;
}

/** Compresses the file to PATH.gz atomically, and removes the original. */
async function gzipFile(path: string): Promise<void> {
  const unfinished = `${path}.gz.unfinished`;
  await pipeline(createReadStream(path), createGzip(), createWriteStream(unfinished, { mode: 0o600 }));
  await rename(unfinished, `${path}.gz`);
  await rm(path);
}
