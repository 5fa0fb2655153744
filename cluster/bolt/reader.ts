import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { quote as shellWord } from 'shlex';
import { ClusterError } from '../errors.ts';
import { readErrorMessages } from '../given-files.ts';
import {
  type BoltMeta,
  bucketFlag,
  bucketHeaderBytes,
  decodeMetaPage,
  metaBytes,
  pageHeaderBytes,
  type Row,
  readPageId,
  snapshotDamagedError,
} from './format.ts';
import { TreeReader } from './tree.ts';

/** A bucket: its root page, or the content of its only page. */
type Bucket = { readonly root: number } | { readonly inline: Buffer };

/** Page sizes are powers of two in this range. Like bbolt, the reader tries each to find the second meta page. */
const pageBytesMin = 512;
const maxPageBytes = 16 << 20;

export const digestBytes = 32;
/** Page sizes are multiples of this, so 32 trailing bytes can only be a SHA-256 digest. */
const sectorBytes = 512;

/**
 * Reads a bbolt file page by page without trusting its content: a page that is out of range, of the wrong kind, used
 * twice or out of order causes an error that names it. All methods throw the ClusterError `snapshot-damaged`.
 */
export class BoltReader {
  readonly path: string;
  readonly fileBytes: number;
  readonly meta: BoltMeta;
  readonly #file: number;
  readonly #buckets: ReadonlyMap<string, Bucket>;

  /** @throws {@link ClusterError} `snapshot-refused` if the file cannot be opened; `snapshot-damaged` */
  static open(path: string): BoltReader {
    const file = openFile(path);
    try {
      return new BoltReader(path, file);
    } catch (error) {
      closeSync(file);
      throw error;
    }
  }

  private constructor(path: string, file: number) {
    this.path = path;
    this.#file = file;
    this.fileBytes = fstatSync(file).size;
    if (this.fileBytes === 0) throw snapshotDamagedError(path, 'it is empty');
    this.meta = this.#readMeta();
    this.#buckets = this.#readBuckets();
  }

  /** Size of all pages; the digest follows them. */
  get bytes(): number {
    return this.meta.pages * this.meta.pageBytes;
  }

  get hasDigest(): boolean {
    return this.fileBytes % sectorBytes === digestBytes;
  }

  /** Sorted by name. */
  get buckets(): readonly string[] {
    return [...this.#buckets.keys()];
  }

  /** Rows in key order; none when the bucket does not exist. The bytes are views into their page. */
  rows(name: string): Generator<Row> {
    return this.#rows(name, this.#tree());
  }

  /** Like `rows`, but all pages share one buffer: a row is valid only until the next one is read. */
  scan(name: string): Generator<Row> {
    let buffer = Buffer.alloc(0);
    const tree = new TreeReader(this.path, this.meta, (position, length) => {
      if (buffer.length < length) buffer = Buffer.allocUnsafe(length);
      return this.read(position, length, buffer);
    });
    return this.#rows(name, tree);
  }

  *#rows(name: string, tree: TreeReader): Generator<Row> {
    const bucket = this.#buckets.get(name);
    if (bucket === undefined) return;
    const elements = 'inline' in bucket ? tree.leaf(bucket.inline, `bucket "${name}"`) : tree.elements(bucket.root);
    for (const { key, value, flags } of elements) {
      if (flags !== 0) throw snapshotDamagedError(this.path, `bucket "${name}" holds another bucket`);
      yield [key, value];
    }
  }

  /** Reads `length` bytes, or fewer at the end of the file. */
  read(position: number, length: number, bytes = Buffer.allocUnsafe(length)): Buffer {
    let read = 0;
    while (read < length) {
      const more = readSync(this.#file, bytes, read, length - read, position + read);
      if (more === 0) break;
      read += more;
    }
    return bytes.subarray(0, read);
  }

  close(): void {
    closeSync(this.#file);
  }

  #tree(): TreeReader {
    return new TreeReader(this.path, this.meta, (position, length) => this.read(position, length));
  }

  #readMeta(): BoltMeta {
    const metas = [this.#metaAt(0), this.#secondMeta()].filter((meta) => meta !== undefined);
    const newest = metas.sort((a, b) => b.transaction - a.transaction)[0];
    if (newest === undefined) {
      if (this.read(0, ageHeader.length).equals(ageHeader)) throw encrypted(this.path);
      const unpack = unpackCommand(this.read(0, 8));
      if (unpack !== undefined) throw packed(this.path, unpack);
      throw snapshotDamagedError(this.path, 'it has no valid meta page of a bbolt file; is it an etcd snapshot?');
    }
    const { pages, pageBytes, root } = newest;
    const needed = pages * pageBytes;
    const has = this.fileBytes - (this.hasDigest ? digestBytes : 0);
    if (has < needed) throw snapshotDamagedError(this.path, `it has ${has} bytes instead of ${needed}`);
    if (root >= pages) throw snapshotDamagedError(this.path, `its root is page ${root} of ${pages}`);
    return newest;
  }

  /** Finds the second meta page by trying every page size. The first meta page states the size, but may be damaged. */
  #secondMeta(): BoltMeta | undefined {
    for (let size = pageBytesMin; size <= maxPageBytes && size < this.fileBytes; size *= 2) {
      const meta = this.#metaAt(size);
      if (meta?.pageBytes === size) return meta;
    }
    return undefined;
  }

  #metaAt(position: number): BoltMeta | undefined {
    const meta = decodeMetaPage(this.read(position, pageHeaderBytes + metaBytes));
    if (meta === undefined) return undefined;
    const { pageBytes } = meta;
    const known = pageBytes >= pageBytesMin && pageBytes <= maxPageBytes && (pageBytes & (pageBytes - 1)) === 0;
    return known ? meta : undefined;
  }

  #readBuckets(): ReadonlyMap<string, Bucket> {
    const buckets = new Map<string, Bucket>();
    for (const { key, value, flags } of this.#tree().elements(this.meta.root)) {
      const name = Buffer.from(key).toString();
      if ((flags & bucketFlag) === 0) throw snapshotDamagedError(this.path, `"${name}" is not a bucket`);
      buckets.set(name, this.#bucketOf(name, value));
    }
    return buckets;
  }

  #bucketOf(name: string, value: Buffer): Bucket {
    if (value.length < bucketHeaderBytes)
      throw snapshotDamagedError(this.path, `bucket "${name}" is ${value.length} bytes long`);
    const root = readPageId(value, 0);
    return root === 0 ? { inline: value.subarray(bucketHeaderBytes) } : { root };
  }
}

/** Magic numbers of common compression formats, in hexadecimal, and the command that unpacks each. */
const packers: readonly (readonly [start: string, command: string])[] = [
  ['1f8b', 'gzip -dc'],
  ['28b52ffd', 'zstd -dc'],
  ['fd377a585a00', 'xz -dc'],
  ['425a68', 'bzip2 -dc'],
  ['504b0304', 'unzip -p'],
];

const unpackCommand = (head: Buffer): string | undefined =>
  packers.find(([start]) => head.toString('hex').startsWith(start))?.[1];

const packed = (path: string, unpack: string): ClusterError =>
  new ClusterError('snapshot-refused', `cannot read snapshot ${path}: it is compressed`, {
    path,
    hint: `unpack it first: ${unpack} ${path} >snapshot.db`,
  });

const ageHeader = Buffer.from('age-encryption.org/');

const encrypted = (path: string): ClusterError =>
  new ClusterError('snapshot-refused', `cannot read snapshot ${path}: it is encrypted`, {
    path,
    hint: `decrypt it with age, or restore it with your age key: quorate recover --backup ${shellWord(path)} --identity KEY`,
  });

function openFile(path: string): number {
  const refuse = (reason: string, cause?: unknown): ClusterError =>
    new ClusterError('snapshot-refused', `cannot read snapshot ${path}: ${reason}`, {
      path,
      cause,
      hint: 'specify a file written by quorate snapshot save, etcdctl snapshot save or etcd',
    });
  try {
    // Without this flag, opening a named pipe waits for a writer.
    const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    if (fstatSync(file).isFile()) return file;
    closeSync(file);
  } catch (cause) {
    const { code = '', message } = cause as NodeJS.ErrnoException;
    throw refuse(readErrorMessages[code] ?? message, cause);
  }
  throw refuse('it is not a regular file');
}
