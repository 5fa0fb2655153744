import { existsSync } from 'node:fs';
import { type Index, index } from '../../numbers.ts';
import { turnBudget } from '../../turn-budget.ts';
import { storeDamagedError } from '../failures.ts';
import { LeafReader } from './leaf-reader.ts';
import { PageFile, readTreeHeader, type TreeHeader } from './page-file.ts';
import { type AppliedRecord, backendTable, decodeAppliedRecord, type TableChecksums } from './row-hash.ts';
import { TreeWalk } from './tree-walk.ts';

const numberBytes = 8;

/** The contents of a data file after a complete check. */
export interface StoreChecksums {
  readonly index: Index;
  /** The sum of the row hashes of each table. */
  readonly sums: TableChecksums;
}

/**
 * Checks a whole data file without LMDB: its trees, their rows and the list of free pages. `pause` is called after
 * about every millisecond of work, so that other work can run.
 * @throws {@link ClusterError} `store-damaged`, and what `pause` throws
 */
export async function verifyPages(
  file: PageFile,
  pause: () => Promise<unknown> = () => turnBudget.nextStep(),
): Promise<StoreChecksums> {
  const steps = contentsOf(file);
  for (;;) {
    const { done, value } = nextOf(steps, file);
    if (done) return value;
    await pause();
  }
}

/**
 * Checks a file that is not being written.
 * @throws {@link ClusterError} `store-damaged`, also when the file is missing
 */
export async function verifyStoreFile(path: string): Promise<StoreChecksums> {
  if (!existsSync(path)) throw storeDamagedError(path, 'it does not exist');
  using file = PageFile.open(path);
  return await verifyPages(file);
}

/** Runs the next step. An out-of-bounds offset in a page is reported as corruption. */
function nextOf(steps: Generator<void, StoreChecksums>, { path }: PageFile): IteratorResult<void, StoreChecksums> {
  try {
    return steps.next();
  } catch (error) {
    throw error instanceof RangeError
      ? storeDamagedError(path, 'a page refers to a place outside of it', error)
      : error;
  }
}

function* contentsOf(file: PageFile): Generator<void, StoreChecksums> {
  const walk = new TreeWalk(file);
  const reader = new LeafReader(file, walk);
  const tables: [name: string, tree: TreeHeader][] = [];
  yield* reader.read('tables', file.meta.main, (key, value) =>
    tables.push([key.toString('latin1').replace(/\0$/, ''), readTreeHeader(value, 0)]),
  );
  const sums = new Map<string, number>();
  let applied: AppliedRecord = { index: index(0), sums: new Map() };
  for (const [name, tree] of tables) {
    if (name !== backendTable) sums.set(name, yield* reader.read('table', tree));
    else yield* reader.read('table', tree, (_, value) => (applied = decodeAppliedRecord(value, file.path)));
  }
  yield* reader.read('free', file.meta.free, (_, value) => checkFreePages(file, walk, value));
  checkSums(file.path, sums, applied.sums);
  return { index: applied.index, sums };
}

/** LMDB overwrites free pages, so none of them may be in use. */
function checkFreePages(file: PageFile, walk: TreeWalk, list: Buffer): void {
  for (const page of freePagesIn(list)) {
    if (page < 2 || page > file.meta.lastPage || walk.isUsed(page))
      throw file.damaged(page, 'a page that holds rows is listed as free');
  }
}

/**
 * The list starts with its length. A positive number is a free page; a negative one, -n, means that n pages start at
 * the next number; 0 is skipped.
 */
function* freePagesIn(list: Buffer): Generator<number> {
  const end = Math.min(list.length, numberBytes * (1 + Number(list.readBigInt64LE(0))));
  let pages = 1;
  for (let at = numberBytes; at < end; at += numberBytes) {
    const entry = Number(list.readBigInt64LE(at));
    if (entry < 0) pages = -entry;
    if (entry <= 0) continue;
    for (let page = entry; page < entry + pages; page++) yield page;
    pages = 1;
  }
}

/** @param said - The stored checksums. Undefined if the file has none. */
function checkSums(path: string, found: TableChecksums, said: TableChecksums | undefined): void {
  if (said === undefined) return;
  for (const name of new Set([...found.keys(), ...said.keys()])) {
    if ((found.get(name) ?? 0) !== (said.get(name) ?? 0))
      throw storeDamagedError(path, `the rows of table "${name}" have a wrong checksum`);
  }
}
