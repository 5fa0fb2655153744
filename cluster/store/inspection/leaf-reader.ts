import { type PageFile, pageHeaderBytes, readUint64LE, type TreeHeader } from './page-file.ts';
import { hashBytes, hashOfRow } from './row-hash.ts';
import { checkPageHeader, type LeafPage, nodeOffsets, pageFlags, pageOffsets, type TreeWalk } from './tree-walk.ts';

const big = 1;
/** A leaf's reference to a value stored in its own pages: the first page, a transaction, and the number of pages. */
const bigAt = { page: 0, pages: 16, end: 24 };
/** One leaf can refer to hundreds of megabytes, so a step also ends after this many bytes of values. */
const maxValueBytesPerStep = 1 << 20;
const windowBytes = 1 << 18;
/** Gaps of up to this many pages between two leaves are included in a single read. */
const maxGap = 8;

/** The flags that LMDB expects on a tree and its rows. With other flags it would misread the data. */
const kinds = {
  /** The main tree; its rows are the roots of the tables. */
  tables: { tree: 0, row: 2 },
  table: { tree: 0, row: 0 },
  free: { tree: 8, row: 0 },
} as const;

/** Key and value are only valid during the call. */
type OnRow = (key: Buffer, value: Buffer) => void;

/** A row whose value is stored in its own pages. */
interface BigRow {
  readonly key: Buffer;
  readonly firstPage: number;
  readonly pages: number;
  readonly bytes: number;
}

/** Totals over the rows of a tree. */
interface Tally {
  readonly rowFlags: number;
  readonly onRow: OnRow | undefined;
  /** The sum of the row hashes. */
  sum: number;
  rows: number;
  overflows: number;
  /** Rows of the current leaf whose values are still to be read. */
  readonly bigRows: BigRow[];
}

/** Reads the rows of trees, combining neighbouring leaves into one read. */
export class LeafReader {
  readonly #file: PageFile;
  readonly #walk: TreeWalk;
  readonly #window: Buffer;
  readonly #view: DataView;
  #valueBuffer = Buffer.alloc(0);
  #valueBytesInStep = 0;

  constructor(file: PageFile, walk: TreeWalk) {
    this.#file = file;
    this.#walk = walk;
    this.#window = Buffer.alloc(windowBytes);
    this.#view = new DataView(this.#window.buffer, this.#window.byteOffset, this.#window.byteLength);
  }

  /**
   * Returns the sum of the row hashes. Each step takes at most about a millisecond.
   * @throws {@link ClusterError} `store-damaged`
   */
  *read(kind: keyof typeof kinds, tree: TreeHeader, onRow?: OnRow): Generator<void, number> {
    const flags = kinds[kind];
    if (tree.flags !== flags.tree) throw this.#file.damaged(tree.root, 'a tree has flags of another kind');
    const tally: Tally = { rowFlags: flags.row, onRow, sum: 0, rows: 0, overflows: 0, bigRows: [] };
    for (const leaves of this.#walk.leavesOf(tree, kind !== 'free')) {
      yield* this.#readLeaves(leaves, tally);
      yield;
    }
    if (tally.rows !== tree.rows || tally.overflows !== tree.overflows)
      throw this.#file.damaged(tree.root, `a tree has ${tally.rows} rows instead of ${tree.rows}`);
    return tally.sum;
  }

  *#readLeaves(leaves: readonly LeafPage[], tally: Tally): Generator<void> {
    const { pageSize } = this.#file.meta;
    const inOrder = leaves.toSorted((a, b) => a.page - b.page);
    let start = 0;
    let end = 0;
    for (const [position, leaf] of inOrder.entries()) {
      if (leaf.page >= end) {
        start = leaf.page;
        end = this.#load(inOrder, position);
      }
      this.#readLeaf(leaf, tally, (leaf.page - start) * pageSize);
      if (tally.bigRows.length > 0) yield* this.#readBigRows(tally);
    }
  }

  /** Reads a leaf and the neighbouring ones into the window. Returns the page after them. */
  #load(leaves: readonly LeafPage[], position: number): number {
    const { pageSize } = this.#file.meta;
    const start = leaves[position]?.page ?? 0;
    let end = start + 1;
    for (const { page } of leaves.slice(position + 1)) {
      if (page >= end + maxGap || (page + 1 - start) * pageSize > windowBytes) break;
      end = page + 1;
    }
    this.#file.read(start, this.#window.subarray(0, (end - start) * pageSize));
    return end;
  }

  #readLeaf({ page, from, to }: LeafPage, tally: Tally, at: number): void {
    checkPageHeader(this.#file, this.#window, at, page, pageFlags.leaf);
    const nodes = at + pageHeaderBytes;
    const end = at + this.#file.meta.pageSize;
    const nodesEnd = nodes + this.#view.getUint16(at + pageOffsets.nodesEnd, true);
    if (nodesEnd > end || nodesEnd === nodes) throw this.#file.damaged(page, 'a page has no rows or too many');
    for (let position = nodes; position < nodesEnd; position += 2)
      this.#readRow(tally, page, nodes + this.#view.getUint16(position, true), end);
    if ((from && this.#compare(from, nodes, nodes) > 0) || (to && this.#compare(to, nodes, nodesEnd - 2) <= 0))
      throw this.#file.damaged(page, "a row's key is outside of its page's range");
    tally.rows += (nodesEnd - nodes) / 2;
  }

  #readRow(tally: Tally, page: number, node: number, end: number): void {
    const view = this.#view;
    const keyAt = node + nodeOffsets.key;
    const valueAt = keyAt > end ? keyAt : keyAt + view.getUint16(node + nodeOffsets.keyBytes, true);
    if (valueAt > end) throw this.#file.damaged(page, 'a row reaches out of its page');
    const bytes = view.getUint32(node + nodeOffsets.number, true);
    const flags = view.getUint16(node + nodeOffsets.flags, true);
    const isBig = flags === (tally.rowFlags | big);
    const valueEnd = valueAt + (isBig ? bigAt.end : bytes);
    if (valueEnd > end || !(isBig || flags === tally.rowFlags))
      throw this.#file.damaged(page, 'a row extends beyond its page');
    if (isBig) {
      tally.bigRows.push(this.#locateBigRow(page, keyAt, valueAt, bytes));
      return;
    }
    const seed = hashBytes(this.#window, keyAt, valueAt, 0);
    tally.sum = (tally.sum + hashBytes(this.#window, valueAt, valueEnd, seed)) | 0;
    tally.onRow?.(this.#window.subarray(keyAt, valueAt), this.#window.subarray(valueAt, valueEnd));
  }

  /** Compares a key with the key of the node whose offset is stored at `position`. */
  #compare(key: Buffer, nodes: number, position: number): number {
    const node = nodes + this.#view.getUint16(position, true);
    const keyAt = node + nodeOffsets.key;
    return key.compare(this.#window, keyAt, keyAt + this.#view.getUint16(node + nodeOffsets.keyBytes, true));
  }

  #locateBigRow(page: number, keyAt: number, at: number, bytes: number): BigRow {
    const first = readUint64LE(this.#window, at + bigAt.page);
    const pages = readUint64LE(this.#window, at + bigAt.pages);
    const { pageSize } = this.#file.meta;
    if (pages !== Math.ceil((pageHeaderBytes + bytes) / pageSize))
      throw this.#file.damaged(page, `a value of ${bytes} bytes has ${pages} pages`);
    this.#walk.take(first, pages);
    return { key: this.#window.subarray(keyAt, at), firstPage: first, pages, bytes };
  }

  *#readBigRows(tally: Tally): Generator<void> {
    for (const { key, firstPage, pages, bytes } of tally.bigRows.splice(0)) {
      const end = pageHeaderBytes + bytes;
      if (this.#valueBuffer.length < end) this.#valueBuffer = Buffer.alloc(end);
      this.#file.read(firstPage, this.#valueBuffer.subarray(0, end));
      checkPageHeader(this.#file, this.#valueBuffer, 0, firstPage, pageFlags.overflow);
      const value = this.#valueBuffer.subarray(pageHeaderBytes, end);
      tally.overflows += pages;
      tally.sum = (tally.sum + hashOfRow(key, value)) | 0;
      tally.onRow?.(key, value);
      this.#valueBytesInStep += bytes;
      if (this.#valueBytesInStep < maxValueBytesPerStep) continue;
      this.#valueBytesInStep = 0;
      yield;
    }
  }
}
