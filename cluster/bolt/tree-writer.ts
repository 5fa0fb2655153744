import assert from 'node:assert/strict';
import { bucketHeaderBytes, elementBytes, pageHeaderBytes, pageKinds, writePageHeader } from './format.ts';

/** bbolt stores a bucket up to this fraction of a page inside its parent's page. */
const inlinePart = 1 / 4;

interface Element {
  /** In a branch, the first key of the child page. */
  readonly key: Uint8Array;
  /** Empty in a branch. */
  readonly value: Uint8Array;
  /** In a leaf, the flags: 0 for a row, and `bucketFlag` for a bucket. In a branch, the number of the child page. */
  readonly number: number;
}

/** The elements of a level that are not written yet. */
interface Level {
  readonly elements: Element[];
  bytes: number;
}

/**
 * Builds one bucket's B+ tree from the leaves up while its rows arrive in order. Only the unfinished page of each level
 * is in memory:
 *
 *     level 2              [k0 → 7]
 *     level 1   7: [k0 → 3, k2 → 4, k4 → 5 ]   [k6 → 6, k8 → 8]
 *     leaves    3, 4, 5, 6 and 8 are written   [k9, k10, …]
 *
 * A branch is written only when enough children for another branch remain: bbolt panics when it deletes below a branch
 * with a single child.
 */
export class TreeWriter {
  readonly #pages: PageWriter;
  /** The leaf level comes first. */
  readonly #levels: Level[] = [newLevel()];
  #last: Uint8Array | undefined;

  constructor(pages: PageWriter) {
    this.#pages = pages;
  }

  /** Adds a row or bucket; keys must be in ascending order. */
  add(element: Element): void {
    const { key } = element;
    assert(key.length > 0, 'a row without a key');
    assert(this.#last === undefined || Buffer.compare(this.#last, key) < 0, 'rows out of order');
    const { elements, bytes } = this.#level(0);
    if (elements.length > 0 && bytes + bytesOf(element) > this.#pages.pageBytes) this.#write(0, elements.length);
    this.#push(element, 0);
    this.#last = key;
  }

  /**
   * Returns the bucket's value for its parent: the number of the root page or, for small buckets, the whole content.
   */
  finish(): Buffer {
    const header = Buffer.alloc(bucketHeaderBytes);
    const { elements, bytes } = this.#level(0);
    if (this.#levels.length === 1 && bytes <= this.#pages.pageBytes * inlinePart) {
      return Buffer.concat([header, encodePage(0, pageKinds.leaf, elements, bytes)]);
    }
    header.writeBigUInt64LE(BigInt(this.finishAtRoot()), 0);
    return header;
  }

  /** Writes the root as a separate page, even if it is small enough to be inline, and returns its number. */
  finishAtRoot(): number {
    const rows = this.#level(0).elements.length;
    if (rows > 0 || this.#levels.length === 1) this.#write(0, rows);
    for (let height = 1; ; height++) {
      const { elements, bytes } = this.#level(height);
      const [only] = elements;
      if (only !== undefined && elements.length === 1 && this.#levels.length === height + 1) return only.number;
      // The remaining elements go into one page if they fit, otherwise into two.
      if (bytes > this.#pages.pageBytes && elements.length >= 4) this.#write(height, Math.ceil(elements.length / 2));
      this.#write(height, elements.length);
    }
  }

  #level(height: number): Level {
    const level = this.#levels[height] ?? newLevel();
    this.#levels[height] = level;
    return level;
  }

  #push(element: Element, height: number): void {
    const level = this.#level(height);
    level.elements.push(element);
    level.bytes += bytesOf(element);
  }

  /** Writes a page with the first `count` elements of a level, and adds it to the level above. */
  #write(height: number, count: number): void {
    const level = this.#level(height);
    const elements = level.elements.splice(0, count);
    const bytes = elements.reduce((sum, element) => sum + bytesOf(element), 0);
    level.bytes -= bytes;
    const id = this.#pages.next;
    const kind = height === 0 ? pageKinds.leaf : pageKinds.branch;
    this.#pages.append(encodePage(id, kind, elements, pageHeaderBytes + bytes));
    this.#push({ key: elements[0]?.key ?? nothing, value: nothing, number: id }, height + 1);
    const above = this.#level(height + 1);
    if (above.bytes < 2 * this.#pages.pageBytes || above.elements.length < 4) return;
    this.#write(height + 1, this.#fitting(above.elements));
  }

  /** How many children go into the next page: as many as fit, but at least two, and at least two must remain. */
  #fitting(children: readonly Element[]): number {
    let bytes = pageHeaderBytes;
    const over = children.findIndex((child) => {
      bytes += bytesOf(child);
      return bytes > this.#pages.pageBytes;
    });
    return Math.min(Math.max(2, over < 0 ? children.length : over), children.length - 2);
  }
}

const nothing = new Uint8Array();
const newLevel = (): Level => ({ elements: [], bytes: pageHeaderBytes });
const bytesOf = ({ key, value }: Element): number => elementBytes + key.length + value.length;

/** Encodes a page without padding. `bytes` is its length. The overflow count is set later, by `PageWriter.append`. */
function encodePage(id: number, kind: number, elements: readonly Element[], bytes: number): Buffer {
  const page = Buffer.allocUnsafe(bytes);
  writePageHeader(page, { id, kind, count: elements.length, overflow: 0 });
  let at = pageHeaderBytes;
  let data = pageHeaderBytes + elementBytes * elements.length;
  for (const { key, value, number } of elements) {
    if (kind === pageKinds.leaf) {
      page.writeUInt32LE(number, at);
      page.writeUInt32LE(data - at, at + 4);
      page.writeUInt32LE(key.length, at + 8);
      page.writeUInt32LE(value.length, at + 12);
    } else {
      page.writeUInt32LE(data - at, at);
      page.writeUInt32LE(key.length, at + 4);
      page.writeBigUInt64LE(BigInt(number), at + 8);
    }
    page.set(key, data);
    page.set(value, data + key.length);
    at += elementBytes;
    data += key.length + value.length;
  }
  return page;
}

export interface PageSink {
  write(bytes: Uint8Array, position: number): Promise<void>;
}

/** Pages are collected up to this size and written together. */
const maxPendingBytes = 1 << 20;

/** Numbers pages consecutively and writes them in large pieces. */
export class PageWriter {
  readonly pageBytes: number;
  readonly #sink: PageSink;
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  #next: number;
  #written: number;

  constructor(sink: PageSink, pageBytes: number, first: number) {
    this.#sink = sink;
    this.pageBytes = pageBytes;
    this.#next = first;
    this.#written = first;
  }

  get next(): number {
    return this.#next;
  }

  /** Queues an unpadded page for writing. Sets its overflow count, and pads it to whole pages. */
  append(page: Buffer): void {
    const taken = Math.ceil(page.length / this.pageBytes);
    page.writeUInt32LE(taken - 1, 12);
    const rest = taken * this.pageBytes - page.length;
    this.#pending.push(page);
    if (rest > 0) this.#pending.push(Buffer.alloc(rest));
    this.#pendingBytes += taken * this.pageBytes;
    this.#next += taken;
  }

  /** Writes the queued pages once there are enough. Callers must await this regularly, to limit the memory in use. */
  async drain(): Promise<void> {
    if (this.#pendingBytes >= maxPendingBytes) await this.flush();
  }

  async flush(): Promise<void> {
    if (this.#pendingBytes === 0) return;
    const bytes = Buffer.concat(this.#pending, this.#pendingBytes);
    const position = this.#written * this.pageBytes;
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#written = this.#next;
    await this.#sink.write(bytes, position);
  }
}
