import { noPage, type PageFile, pageHeaderBytes, readUint64LE, type TreeHeader } from './page-file.ts';

// A page: number, transaction, flags, end of the list of node offsets (all little-endian); that list; free space; the
// nodes.
//
//     0        8              16  18      20    22       24
//     number   transaction    -   flags   end   -        offsets of the nodes …      … flags, length of the key, key, value

export const pageFlags = { branch: 1, leaf: 2, overflow: 4 };
export const pageOffsets = { number: 0, transaction: 8, flags: 18, nodesEnd: 20, overflows: 20 };
export const nodeOffsets = { number: 0, flags: 4, keyBytes: 6, key: 8 };

/** A page of a tree, usually a leaf. All of its keys are >= `from` and < `to`. */
export interface LeafPage {
  readonly page: number;
  readonly from: Buffer | undefined;
  readonly to: Buffer | undefined;
}

/**
 * Follows trees from their roots to their leaves. Checks that no page is used twice and that each one is of the
 * expected kind.
 */
export class TreeWalk {
  readonly #file: PageFile;
  readonly #used: Uint8Array;

  constructor(file: PageFile) {
    this.#file = file;
    this.#used = new Uint8Array(file.pages);
  }

  isUsed(page: number): boolean {
    return this.#used[page] === 1;
  }

  /**
   * Marks pages as used by a tree.
   * @throws {@link ClusterError} `store-damaged` when they are already used or missing in the file
   */
  take(first: number, count: number): void {
    if (first < 2 || first + count > this.#used.length)
      throw this.#file.damaged(first, 'the end of the file is missing');
    for (let page = first; page < first + count; page++) {
      if (this.isUsed(page)) throw this.#file.damaged(page, 'a page is used twice');
      this.#used[page] = 1;
    }
  }

  /**
   * The leaves of a tree in key order, one branch page at a time. `isSorted`: keys are in byte order.
   * @throws {@link ClusterError} `store-damaged`
   */
  *leavesOf({ root, depth, branches, leaves }: TreeHeader, isSorted: boolean): Generator<readonly LeafPage[]> {
    if (root === noPage) return;
    const found = { branches: 0, leaves: 0 };
    for (const some of this.#below({ page: root, from: undefined, to: undefined }, depth, found))
      yield isSorted ? some : some.map(({ page }) => ({ page, from: undefined, to: undefined }));
    if (found.branches !== branches || found.leaves !== leaves)
      throw this.#file.damaged(root, 'pages of a tree are missing');
  }

  *#below(
    reference: LeafPage,
    height: number,
    found: { branches: number; leaves: number },
  ): Generator<readonly LeafPage[]> {
    this.take(reference.page, 1);
    if (height === 1) {
      found.leaves += 1;
      yield [reference];
      return;
    }
    found.branches += 1;
    const children = this.#childrenOf(reference);
    if (height > 2) {
      for (const child of children) yield* this.#below(child, height - 1, found);
      return;
    }
    for (const { page } of children) this.take(page, 1);
    found.leaves += children.length;
    yield children;
  }

  #childrenOf({ page: number, from, to }: LeafPage): readonly LeafPage[] {
    const page = Buffer.alloc(this.#file.meta.pageSize);
    this.#file.read(number, page);
    checkPageHeader(this.#file, page, 0, number, pageFlags.branch);
    const nodes = Array.from(
      { length: page.readUInt16LE(pageOffsets.nodesEnd) / 2 },
      (_, position) => pageHeaderBytes + page.readUInt16LE(pageHeaderBytes + 2 * position),
    );
    const keyOf = (node: number): Buffer =>
      page.subarray(node + nodeOffsets.key, node + nodeOffsets.key + page.readUInt16LE(node + nodeOffsets.keyBytes));
    return nodes.map((node, position) => {
      const next = nodes[position + 1];
      return {
        page: page.readUIntLE(node + nodeOffsets.number, 6),
        from: position === 0 ? from : keyOf(node),
        to: next === undefined ? to : keyOf(next),
      };
    });
  }
}

/**
 * `at`: offset of the page in `bytes`.
 * @throws {@link ClusterError} `store-damaged`
 */
export function checkPageHeader(file: PageFile, bytes: Buffer, at: number, page: number, flags: number): void {
  const isIt =
    readUint64LE(bytes, at + pageOffsets.number) === page &&
    readUint64LE(bytes, at + pageOffsets.transaction) <= file.meta.transaction &&
    bytes.readUInt16LE(at + pageOffsets.flags) === flags;
  if (!isIt) throw file.damaged(page, 'a page has a wrong header');
}
