import { keyToLatin1 } from '../bytes.ts';
import type { KeyRange } from './kv.ts';

// Sets of keys as sorted intervals, for permissions and for the keys that a transaction writes.

/** The keys from `from` up to, but not including, `to`; without `to` up to the last key. */
export interface Interval {
  readonly from: string;
  readonly to: string | undefined;
}

/** The intervals are sorted, and neither empty nor adjacent. So equal sets are equal lists. */
export type IntervalSet = readonly Interval[];

/** Converts a key and range_end by etcd's conventions. Empty if the end is not after the key. */
export function intervalOf({ key, end }: KeyRange): Interval {
  const from = keyToLatin1(key);
  if (end === undefined || end.length === 0) return { from, to: `${from}\0` };
  return { from, to: end.length === 1 && end[0] === 0 ? undefined : keyToLatin1(end) };
}

export function union(intervals: Iterable<Interval>): IntervalSet {
  const set: Interval[] = [];
  for (const interval of intervals) addInterval(set, interval);
  return set;
}

export function addInterval(set: Interval[], { from, to }: Interval): void {
  if (to !== undefined && from >= to) return;
  const position = firstEndingAfter(set, from);
  const first = set[position - 1]?.to === from ? position - 1 : position;
  let low = from;
  let high = to;
  let after = first;
  for (let next = set[after]; next !== undefined && !before(high, next.from); next = set[++after]) {
    if (next.from < low) low = next.from;
    if (before(high, next.to)) high = next.to;
  }
  set.splice(first, after - first, { from: low, to: high });
}

export const containsKey = (set: IntervalSet, key: string): boolean => {
  const interval = set[firstEndingAfter(set, key)];
  return interval !== undefined && interval.from <= key;
};

/** Whether the set has all keys of the interval. As in etcd, an empty interval only needs the key `from`. */
export function containsInterval(set: IntervalSet, { from, to }: Interval): boolean {
  const candidate = set[firstEndingAfter(set, from)];
  return candidate !== undefined && candidate.from <= from && !before(candidate.to, to);
}

/** Whether `a` has all keys of `b`. */
export const coversIntervals = (a: IntervalSet, b: IntervalSet): boolean =>
  b.every((interval) => containsInterval(a, interval));

/** The keys of `a` that are not in `b`. */
export function subtractIntervals(a: IntervalSet, b: IntervalSet): IntervalSet {
  return a.flatMap(({ from, to }) => {
    const left: Interval[] = [];
    let start: string | undefined = from;
    for (let at = firstEndingAfter(b, from); start !== undefined; at++) {
      const hole = b[at];
      if (hole === undefined || !before(hole.from, to)) break;
      if (start < hole.from) left.push({ from: start, to: hole.from });
      start = hole.to;
    }
    return start !== undefined && before(start, to) ? [...left, { from: start, to }] : left;
  });
}

/** Compares ends; `undefined` is after all others. */
const before = (a: string | undefined, b: string | undefined): boolean => a !== undefined && (b === undefined || a < b);

function firstEndingAfter(set: IntervalSet, key: string): number {
  let low = 0;
  let high = set.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (before(key, set[middle]?.to)) high = middle;
    else low = middle + 1;
  }
  return low;
}
