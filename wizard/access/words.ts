import { isUtf8 } from 'node:buffer';
import { covers, type Interval, type Intervals, keyBytes, keyText, minus } from '#cluster';
import { prefixEnd } from '../plan/permissions.js';
import { printable } from '../shown.js';
import { everyKey, type Rights } from './rights.js';

/** Prints a key as text, with escapes for invisible characters, or in hexadecimal if it is not UTF-8. */
export function keyWords(key: string): string {
  const bytes = keyBytes(key);
  return isUtf8(bytes) ? printable(bytes.toString()) : `0x${bytes.toString('hex')}`;
}

/** `prefix /app/`, `key /one`, `a up to b`, `from a on`, `every key` */
export function intervalWords({ from, to }: Interval): string {
  if (to === undefined) return from === '' || from === '\0' ? 'every key' : `from ${keyWords(from)} on`;
  if (to === `${from}\0`) return `key ${keyWords(from)}`;
  if (from !== '' && keyText(prefixEnd(keyBytes(from))) === to) return `prefix ${keyWords(from)}`;
  return `${keyWords(from)} up to ${keyWords(to)}`;
}

/** A line such as `readwrite prefix /app/` for each interval; readwrite ones come first. */
export function rightsLines({ read, write }: Rights): string[] {
  const both = minus(read, minus(read, write));
  const lines = (kind: string, intervals: Intervals): string[] =>
    intervals.map((interval) => `${kind} ${intervalWords(interval)}`);
  // Otherwise the keys around the narrower permission would be listed as ranges.
  const isEveryKey = (intervals: Intervals): boolean => covers(intervals, everyKey);
  if (isEveryKey(read) !== isEveryKey(write)) return [...lines('read', read), ...lines('write', write)];
  return [...lines('readwrite', both), ...lines('read', minus(read, both)), ...lines('write', minus(write, both))];
}
