import { isUtf8 } from 'node:buffer';
import {
  coversIntervals,
  type Interval,
  type IntervalSet,
  keyFromLatin1,
  keyToLatin1,
  subtractIntervals,
} from '#cluster';
import { type EffectivePermissions, everyKey } from '../client/permissions.js';
import { prefixEnd } from '../plan/permissions.js';
import { quoteIfNeeded } from '../util/format.js';

/** Prints a key as text, with escapes for invisible characters, or in hexadecimal if it is not UTF-8. */
export function formatKey(key: string): string {
  const bytes = keyFromLatin1(key);
  return isUtf8(bytes) ? quoteIfNeeded(bytes.toString()) : `0x${bytes.toString('hex')}`;
}

/** `prefix /app/`, `key /one`, `a up to b`, `from a on`, `every key` */
export function formatKeyInterval({ from, to }: Interval): string {
  if (to === undefined) return from === '' || from === '\0' ? 'every key' : `from ${formatKey(from)} on`;
  if (to === `${from}\0`) return `key ${formatKey(from)}`;
  if (from !== '' && keyToLatin1(prefixEnd(keyFromLatin1(from))) === to) return `prefix ${formatKey(from)}`;
  return `${formatKey(from)} up to ${formatKey(to)}`;
}

/** A line such as `readwrite prefix /app/` for each interval; readwrite ones come first. */
export function formatPermissions({ read, write }: EffectivePermissions): string[] {
  const both = subtractIntervals(read, subtractIntervals(read, write));
  const lines = (kind: string, intervals: IntervalSet): string[] =>
    intervals.map((interval) => `${kind} ${formatKeyInterval(interval)}`);
  // Otherwise the keys around the narrower permission would be listed as ranges.
  const isEveryKey = (intervals: IntervalSet): boolean => coversIntervals(intervals, everyKey);
  if (isEveryKey(read) !== isEveryKey(write)) return [...lines('read', read), ...lines('write', write)];
  return [
    ...lines('readwrite', both),
    ...lines('read', subtractIntervals(read, both)),
    ...lines('write', subtractIntervals(write, both)),
  ];
}
