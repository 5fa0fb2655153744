import {
  bucketFlag,
  defaultPageBytes,
  encodeMetaPage,
  pageHeaderBytes,
  pageKinds,
  type Row,
  writePageHeader,
} from './format.ts';
import { type PageSink, PageWriter, TreeWriter } from './tree-writer.ts';

export interface WriterOptions {
  readonly pageBytes?: number;
}

const freelistPage = 2;
const firstPage = 3;

/**
 * Writes a bbolt file sequentially and in bounded memory: one bucket after another, with its rows in order. The first
 * three pages are written last, when all positions are known; an unfinished file is therefore not a valid bbolt file.
 */
export class BoltWriter {
  readonly #sink: PageSink;
  readonly #pages: PageWriter;
  readonly #buckets = new Map<string, Buffer>();

  constructor(sink: PageSink, { pageBytes = defaultPageBytes }: WriterOptions = {}) {
    this.#sink = sink;
    this.#pages = new PageWriter(sink, pageBytes, firstPage);
  }

  /** Writes a bucket. `lots` has its rows in batches, and full pages are written after each batch. */
  async bucket(name: string, lots: Iterable<readonly Row[]> | AsyncIterable<readonly Row[]>): Promise<void> {
    const tree = new TreeWriter(this.#pages);
    for await (const rows of lots) {
      for (const [key, value] of rows) tree.add({ key, value, number: 0 });
      await this.#pages.drain();
    }
    this.#buckets.set(name, tree.finish());
  }

  /** Returns the length of the file. */
  async finish(): Promise<number> {
    const { pageBytes } = this.#pages;
    const root = this.#writeRoot();
    await this.#pages.flush();
    const pages = this.#pages.next;
    const freelist = Buffer.alloc(pageBytes);
    writePageHeader(freelist, { id: freelistPage, kind: pageKinds.freelist, count: 0, overflow: 0 });
    const meta = { pageBytes, root, freelist: freelistPage, pages };
    const metas = [0, 1].map((transaction) => encodeMetaPage({ ...meta, transaction }));
    await this.#sink.write(Buffer.concat([...metas, freelist]), 0);
    return pages * pageBytes;
  }

  #writeRoot(): number {
    const tree = new TreeWriter(this.#pages);
    const names = [...this.#buckets.keys()].map((name) => Buffer.from(name)).sort(Buffer.compare);
    for (const key of names) {
      const value = this.#buckets.get(key.toString()) ?? Buffer.alloc(pageHeaderBytes);
      tree.add({ key, value, number: bucketFlag });
    }
    return tree.finishAtRoot();
  }
}
