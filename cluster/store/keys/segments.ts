// Computes where the keys of an interval are in the key tree (key-tree.ts).

import { Buffer } from 'node:buffer';
import { copyBytes } from '../../bytes.ts';

/**
 * Length of a segment. LMDB accepts longer keys, but its branch pages contain whole keys: this length gives a fan-out
 * of at least four, and about 1,600 segments for a key of 1.5 MiB.
 */
export const keySegmentBytes = 960;

/** from <= key < to; no bound when absent. */
export interface Bounds {
  readonly from?: Uint8Array;
  readonly to?: Uint8Array;
}

export interface Directory {
  /** Number of segments above this directory. */
  readonly depth: number;
  /** The prefix of its rows. */
  readonly tag: Uint8Array;
}

export const rootDirectory: Directory = { depth: 0, tag: new Uint8Array([0]) };

const zero = new Uint8Array(1);

export function rowKey({ tag }: Directory, segment: Uint8Array, suffix?: Uint8Array): Buffer {
  const row = Buffer.allocUnsafe(tag.length + segment.length + (suffix?.length ?? 0));
  const end = copyBytes(segment, row, copyBytes(tag, row, 0));
  if (suffix !== undefined) copyBytes(suffix, row, end);
  return row;
}

/**
 * Narrows `bounds` to the directory named by `segment` at `depth`, dropping bounds that the segment already satisfies.
 */
export function narrowBounds(bounds: Bounds, segment: Uint8Array, depth: number): Bounds {
  const { from, to } = bounds;
  const start = depth * keySegmentBytes;
  return {
    ...(from !== undefined && leadsInto(from, start, segment) ? { from } : {}),
    ...(to !== undefined && leadsInto(to, start, segment) ? { to } : {}),
  };
}

/** The rows of the directory's leaves in the interval. Bounds are whole keys that share the directory's path. */
export function leafBounds(directory: Directory, { from, to }: Bounds): { from: Buffer; to: Buffer } {
  return { from: lowerRow(directory, from, true), to: upperRow(directory, to) };
}

/** The rows of subdirectories that may contain keys of the interval. */
export function directoryBounds(directory: Directory, { from, to }: Bounds): { from: Buffer; to: Buffer } {
  return { from: lowerRow(directory, from, false), to: upperRow(directory, to) };
}

const leadsInto = (bound: Uint8Array, start: number, segment: Uint8Array): boolean =>
  bound.length > start + keySegmentBytes &&
  Buffer.compare(bound.subarray(start, start + keySegmentBytes), segment) === 0;

/**
 * When the bound lies deeper than this directory, the leaf with the same segment is excluded: it is shorter and
 * therefore smaller.
 */
function lowerRow(directory: Directory, from: Uint8Array | undefined, leaves: boolean): Buffer {
  const rest = restOf(directory, from);
  return rest.length <= keySegmentBytes
    ? rowKey(directory, rest)
    : rowKey(directory, rest.subarray(0, keySegmentBytes), leaves ? zero : undefined);
}

function upperRow(directory: Directory, to: Uint8Array | undefined): Buffer {
  if (to === undefined) return afterTag(directory);
  const rest = restOf(directory, to);
  return rest.length <= keySegmentBytes
    ? rowKey(directory, rest)
    : rowKey(directory, rest.subarray(0, keySegmentBytes), zero);
}

const restOf = ({ depth }: Directory, bound: Uint8Array | undefined): Uint8Array =>
  bound === undefined ? zero.subarray(1) : bound.subarray(depth * keySegmentBytes);

/** The first row after all rows that start with the tag. */
function afterTag({ tag }: Directory): Buffer {
  const next = Buffer.from(tag);
  for (let n = next.length - 1; n >= 0; n--) {
    const byte = next[n] ?? 0;
    next[n] = (byte + 1) & 0xff;
    if (byte < 0xff) break;
  }
  return next;
}
