import { readUint64, writeUint64 } from '../../bytes.ts';
import type { KeyRange } from '../../operations/kv.ts';
import type { RangeOptions, Table, TableSource } from '../../tables.ts';
import { isLive } from './records.ts';
import {
  type Bounds,
  type Directory,
  directoryBounds,
  keySegmentBytes,
  leafBounds,
  narrowBounds,
  rootDirectory,
  rowKey,
} from './segments.ts';

// Stores keys of any length in tables that only accept short keys. A key is split into segments of `keySegmentBytes`.
// Every segment but the last names a directory. The last segment (1 to `keySegmentBytes` long) is a leaf in the deepest
// directory:
//
//     short key        keys[root + key]
//     A·B·tail         directories[root + A] = 1   directories[1 + B] = 2   keys[2 + tail]
//
// Keys with a long common prefix share its directories. Order within a directory: a leaf, then the directory with the
// same bytes (its keys are longer), then all greater entries.

export type KeyEntry = readonly [key: Uint8Array, head: Uint8Array];
type Row = readonly [key: Uint8Array, value: Uint8Array];

interface Level {
  readonly directory: Directory;
  readonly bounds: Bounds;
  readonly leaves: Iterator<Row>;
  readonly children: Iterator<Row>;
  leaf: IteratorResult<Row>;
  child: IteratorResult<Row>;
}

const nextIdKey = Buffer.from('nextDirectory');
const mark = new Uint8Array([1]);

/** The interval that an operation's key and range_end denote. */
export function boundsOf({ key, end }: KeyRange): Bounds {
  if (end === undefined || end.length === 0) return { from: key, to: Buffer.concat([key, Buffer.alloc(1)]) };
  return end.length === 1 && end[0] === 0 ? { from: key } : { from: key, to: end };
}

/**
 * Stores the head of every key, live or deleted. Deleted keys are also listed in a second table, so that live keys can
 * be counted without reading each head.
 */
export class KeyTree {
  readonly #keys: Table;
  readonly #dead: Table;
  readonly #directories: Table;
  readonly #meta: Table;
  #flat: boolean;

  constructor(tables: TableSource, meta: Table) {
    this.#keys = tables('keys');
    this.#dead = tables('dead-keys');
    this.#directories = tables('directories');
    this.#meta = meta;
    this.#flat = isEmpty(this.#directories);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const row = this.#row(key);
    return row && this.#keys.get(row);
  }

  /** @param previous - the key's current head */
  put(key: Uint8Array, head: Uint8Array, previous: Uint8Array | undefined): void {
    const row = this.#makeRow(key);
    const wasDead = previous !== undefined && !isLive(previous);
    this.#keys.put(row, head, previous ?? null);
    if (!isLive(head) && !wasDead) this.#dead.put(row, mark, null);
    if (isLive(head) && wasDead) this.#dead.delete(row, mark);
  }

  /** Removes a deleted key with its current head, and the directories that only it needed. */
  removeDead(key: Uint8Array, head: Uint8Array): void {
    const path = this.#path(key);
    const leaf = path?.at(-1);
    if (path === undefined || leaf === undefined) return;
    const row = rowKey(leaf, key.subarray(leaf.depth * keySegmentBytes));
    this.#keys.delete(row, head);
    this.#dead.delete(row, mark);
    for (let n = path.length - 1; n > 0; n--) {
      const directory = path[n];
      const parent = path[n - 1];
      if (directory === undefined || parent === undefined || !this.#isEmptyDirectory(directory)) return;
      this.#directories.delete(rowKey(parent, segmentOf(key, parent.depth)));
    }
  }

  /** In key order. Lazy: the tree must not change during the iteration. */
  *range(bounds: Bounds): Generator<KeyEntry> {
    if (this.#flat) {
      for (const row of this.#keys.range(leafBounds(rootDirectory, bounds)))
        yield [row[0].subarray(rootDirectory.tag.length), row[1]];
      return;
    }
    const levels = [this.#enter(rootDirectory, bounds)];
    try {
      yield* walk(levels, (directory, inside) => this.#enter(directory, inside));
    } finally {
      for (const { leaves, children } of levels) {
        leaves.return?.();
        children.return?.();
      }
    }
  }

  /** Number of live keys. */
  count(bounds: Bounds): number {
    let total = 0;
    const open: [Directory, Bounds][] = [[rootDirectory, bounds]];
    for (let next = open.pop(); next !== undefined; next = open.pop()) {
      const [directory, inside] = next;
      const leaves = leafBounds(directory, inside);
      total += countRows(this.#keys, leaves) - countRows(this.#dead, leaves);
      if (this.#flat) break;
      for (const [row, id] of this.#directories.range(directoryBounds(directory, inside))) {
        const segment = row.subarray(directory.tag.length);
        open.push([directoryAt(directory.depth + 1, id), narrowBounds(inside, segment, directory.depth)]);
      }
    }
    return total;
  }

  #enter(directory: Directory, bounds: Bounds): Level {
    const leaves = this.#keys.range(leafBounds(directory, bounds))[Symbol.iterator]();
    const children = this.#directories.range(directoryBounds(directory, bounds))[Symbol.iterator]();
    return { directory, bounds, leaves, children, leaf: leaves.next(), child: children.next() };
  }

  /** The directories on the way to the key, root first; undefined when one is missing. */
  #path(key: Uint8Array): Directory[] | undefined {
    const path = [rootDirectory];
    for (let parent = rootDirectory; key.length > (parent.depth + 1) * keySegmentBytes;) {
      const id = this.#directories.get(rowKey(parent, segmentOf(key, parent.depth)));
      if (id === undefined) return undefined;
      parent = directoryAt(parent.depth + 1, id);
      path.push(parent);
    }
    return path;
  }

  #row(key: Uint8Array): Buffer | undefined {
    if (key.length <= keySegmentBytes) return rowKey(rootDirectory, key);
    const leaf = this.#path(key)?.at(-1);
    return leaf && rowKey(leaf, key.subarray(leaf.depth * keySegmentBytes));
  }

  #makeRow(key: Uint8Array): Buffer {
    if (key.length <= keySegmentBytes) return rowKey(rootDirectory, key);
    let parent = rootDirectory;
    while (key.length > (parent.depth + 1) * keySegmentBytes) {
      const row = rowKey(parent, segmentOf(key, parent.depth));
      parent = directoryAt(parent.depth + 1, this.#directories.get(row) ?? this.#makeDirectory(row));
    }
    return rowKey(parent, key.subarray(parent.depth * keySegmentBytes));
  }

  #makeDirectory(row: Uint8Array): Uint8Array {
    const last = this.#meta.get(nextIdKey);
    const id = Buffer.alloc(8);
    writeUint64(id, 1 + (last === undefined ? 0 : readUint64(Buffer.from(last), 0)), 0);
    this.#meta.put(nextIdKey, id);
    this.#directories.put(row, id);
    this.#flat = false;
    return id;
  }

  #isEmptyDirectory(directory: Directory): boolean {
    return isEmpty(this.#keys, leafBounds(directory, {})) && isEmpty(this.#directories, directoryBounds(directory, {}));
  }
}

function* walk(levels: Level[], enter: (directory: Directory, bounds: Bounds) => Level): Generator<KeyEntry> {
  let path = Buffer.alloc(keySegmentBytes);
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    const { directory, leaf, child } = level;
    const start = directory.depth * keySegmentBytes;
    const tag = directory.tag.length;
    if (!leaf.done && (child.done || Buffer.compare(leaf.value[0], child.value[0]) <= 0)) {
      level.leaf = level.leaves.next();
      yield [Buffer.concat([path.subarray(0, start), leaf.value[0].subarray(tag)]), leaf.value[1]];
    } else if (!child.done) {
      level.child = level.children.next();
      const segment = child.value[0].subarray(tag);
      if (path.length < start + keySegmentBytes) path = Buffer.concat([path, Buffer.alloc(path.length)]);
      path.set(segment, start);
      levels.push(
        enter(directoryAt(directory.depth + 1, child.value[1]), narrowBounds(level.bounds, segment, directory.depth)),
      );
    } else {
      levels.pop();
    }
  }
}

const segmentOf = (key: Uint8Array, depth: number): Uint8Array =>
  key.subarray(depth * keySegmentBytes, (depth + 1) * keySegmentBytes);

const directoryAt = (depth: number, id: Uint8Array): Directory => ({ depth, tag: Buffer.concat([mark, id]) });

function isEmpty(table: Table, bounds?: RangeOptions): boolean {
  for (const _ of table.range(bounds)) return false;
  return true;
}

function countRows(table: Table, bounds: RangeOptions): number {
  if (table.count !== undefined) return table.count(bounds);
  let rows = 0;
  for (const _ of table.range(bounds)) rows++;
  return rows;
}
