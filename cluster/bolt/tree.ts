import {
  type BoltMeta,
  elementBytes,
  pageHeaderBytes,
  pageKinds,
  readPageHeader,
  readPageId,
  snapshotDamagedError,
} from './format.ts';

interface Element {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly flags: number;
}

/** No valid row needs a larger page, so such a page is rejected without loading it. */
const maxPageBytes = 1 << 30;

type Read = (position: number, length: number) => Buffer;

export class TreeReader {
  readonly #path: string;
  readonly #meta: BoltMeta;
  readonly #read: Read;
  readonly #met: Uint8Array;
  #last: Buffer | undefined;

  constructor(path: string, meta: BoltMeta, read: Read) {
    this.#path = path;
    this.#meta = meta;
    this.#read = read;
    this.#met = new Uint8Array(Math.ceil(meta.pages / 8));
  }

  *elements(root: number): Generator<Element> {
    const pending = [root];
    for (let id = pending.pop(); id !== undefined; id = pending.pop()) {
      const page = this.#page(id);
      const { kind } = readPageHeader(page);
      if (kind === pageKinds.leaf) yield* this.leaf(page, `page ${id}`);
      else if (kind === pageKinds.branch) pending.push(...this.#below(page, id).reverse());
      else throw snapshotDamagedError(this.#path, `page ${id} is of kind ${kind}, neither branch nor leaf`);
    }
  }

  /** The elements of one leaf. `name` is used in error messages. */
  *leaf(page: Buffer, name: string): Generator<Element> {
    if (page.length < pageHeaderBytes) throw snapshotDamagedError(this.#path, `${name} has no header`);
    const { count, kind } = readPageHeader(page);
    if (kind !== pageKinds.leaf) throw snapshotDamagedError(this.#path, `${name} is of kind ${kind}, not a leaf`);
    this.#checkCount(page, count, name);
    for (let n = 0; n < count; n++) {
      const at = pageHeaderBytes + n * elementBytes;
      const start = at + page.readUInt32LE(at + 4);
      const middle = start + page.readUInt32LE(at + 8);
      const end = middle + page.readUInt32LE(at + 12);
      if (middle === start || end > page.length)
        throw snapshotDamagedError(this.#path, `element ${n} of ${name} extends beyond it`);
      const key = page.subarray(start, middle);
      if (this.#last !== undefined && Buffer.compare(this.#last, key) >= 0) {
        throw snapshotDamagedError(this.#path, `element ${n} of ${name} is out of order`);
      }
      // A page's last key is copied, because the next page may be read into the same buffer.
      this.#last = n === count - 1 ? Buffer.from(key) : key;
      yield { key, value: page.subarray(middle, end), flags: page.readUInt32LE(at) };
    }
  }

  #below(page: Buffer, id: number): number[] {
    const { count } = readPageHeader(page);
    this.#checkCount(page, count, `page ${id}`);
    if (count === 0) throw snapshotDamagedError(this.#path, `page ${id} is a branch without pages below`);
    return Array.from({ length: count }, (_, n) => readPageId(page, pageHeaderBytes + n * elementBytes + 8));
  }

  /** Reads a page with its continuation pages. */
  #page(id: number): Buffer {
    const { pages, pageBytes } = this.#meta;
    if (id < 2 || id >= pages)
      throw snapshotDamagedError(this.#path, `a branch refers to page ${id}, but there are ${pages} pages`);
    if (this.#isMet(id)) throw snapshotDamagedError(this.#path, `page ${id} is used twice`);
    const first = this.#read(id * pageBytes, pageBytes);
    if (first.length < pageBytes) throw snapshotDamagedError(this.#path, `it ends inside page ${id}`);
    const { id: own, overflow } = readPageHeader(first);
    if (own !== id) throw snapshotDamagedError(this.#path, `page ${id} has the number of page ${own}`);
    if (overflow === 0) return first;
    const length = (overflow + 1) * pageBytes;
    if (id + overflow >= pages || length > maxPageBytes) {
      throw snapshotDamagedError(this.#path, `page ${id} continues on ${overflow} more pages, beyond the end`);
    }
    const whole = this.#read(id * pageBytes, length);
    if (whole.length < length) throw snapshotDamagedError(this.#path, `it ends inside page ${id}`);
    return whole;
  }

  #checkCount(page: Buffer, count: number, name: string): void {
    if (pageHeaderBytes + count * elementBytes > page.length) {
      throw snapshotDamagedError(this.#path, `${name} has too many elements (${count})`);
    }
  }

  #isMet(id: number): boolean {
    const byte = id >>> 3;
    const bit = 1 << (id & 7);
    const met = ((this.#met[byte] ?? 0) & bit) !== 0;
    this.#met[byte] = (this.#met[byte] ?? 0) | bit;
    return met;
  }
}
