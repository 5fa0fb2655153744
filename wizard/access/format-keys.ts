import { isUtf8 } from 'node:buffer';
import {
  coversIntervals,
  type Interval,
  type IntervalSet,
  keyFromLatin1,
  keyToLatin1,
  subtractIntervals,
} from '#cluster';
import { type EffectivePermissions, everyKey } from '../members/client/permissions.ts';
import { prefixEnd } from '../plan/permissions.ts';
import { quoteIfNeeded } from '../util/format.ts';

/** Prints a key as text, with escapes for invisible characters, or in hexadecimal if it is not UTF-8. */
export function formatKey(key: string): string {
  const bytes = keyFromLatin1(key);
  return isUtf8(bytes) ? quoteIfNeeded(bytes.toString()) : `0x${bytes.toString('hex')}`;
}

/** Describes a range of keys, such as `prefix /app/`, `key /one`, `a up to b`, `from a on` or `every key`. */
export function formatKeyInterval({ from, to }: Interval): string {
  if (to === undefined) return from === '' || from === '\0' ? 'every key' : `from ${formatKey(from)} on`;
  if (to === `${from}\0`) return `key ${formatKey(from)}`;
  if (from !== '' && keyToLatin1(prefixEnd(keyFromLatin1(from))) === to) return `prefix ${formatKey(from)}`;
  return `${formatKey(from)} up to ${formatKey(to)}`;
}

const hasName = (interval: Interval): boolean => /^(prefix|key|every key)/.test(formatKeyInterval(interval));

/** A line such as `readwrite prefix /app/` for each interval; readwrite ones come first. */
export function formatPermissions({ read, write }: EffectivePermissions): string[] {
  const both = subtractIntervals(read, subtractIntervals(read, write));
  const lines = (kind: string, intervals: IntervalSet): string[] =>
    intervals.map((interval) => `${kind} ${formatKeyInterval(interval)}`);
  // If only one kind of access covers every key, list the two kinds separately. Otherwise the keys around the narrower
  // permission would be listed as ranges.
  const isEveryKey = (intervals: IntervalSet): boolean => coversIntervals(intervals, everyKey);
  if (isEveryKey(read) !== isEveryKey(write)) return [...lines('read', read), ...lines('write', write)];
  // A prefix stays whole for the same reason, if a narrower one within it has both kinds of access.
  const beyondBoth = (interval: Interval): IntervalSet => {
    const rest = subtractIntervals([interval], both);
    return hasName(interval) && !rest.every(hasName) ? [interval] : rest;
  };
  return [
    ...lines('readwrite', both),
    ...lines('read', read.flatMap(beyondBoth)),
    ...lines('write', write.flatMap(beyondBoth)),
  ];
}

/** A range of keys that may have gaps. */
interface Remainder {
  /** Such as `prefix /a/ except prefix /a/b/`. */
  readonly text: string;
  /** The range including its gaps, if it has any. */
  readonly whole?: Interval;
}

/** Describes intervals, and joins those of a prefix with gaps. */
function findRemainders(intervals: IntervalSet): Remainder[] {
  const found: Remainder[] = [];
  let rest = intervals;
  for (let [first] = rest; first !== undefined; [first] = rest) {
    const { from } = first;
    const last = Math.max(
      0,
      rest.findIndex(({ to }) => hasName({ from, to })),
    );
    const whole = { from, to: rest[last]?.to };
    const gaps = findRemainders(subtractIntervals([whole], rest.slice(0, last + 1)));
    const exceptions = gaps.map((gap) => (gap.whole === undefined ? gap.text : `(${gap.text})`)).join(' and ');
    const text = formatKeyInterval(whole);
    found.push(gaps.length === 0 ? { text } : { text: `${text} except ${exceptions}`, whole });
    rest = rest.slice(last + 1);
  }
  return found;
}

/** A line of `formatPermissionDifference`. Its text begins with the kinds of access. */
export interface DifferenceLine extends Remainder {
  readonly modes: readonly (keyof EffectivePermissions)[];
}

export function listPermissionDifference({ read, write }: EffectivePermissions): DifferenceLine[] {
  const byText = (intervals: IntervalSet) => new Map(findRemainders(intervals).map((each) => [each.text, each]));
  const found = { read: byText(read), write: byText(write) };
  return [...new Map([...found.read, ...found.write]).values()].map((remainder) => {
    const modes = (['read', 'write'] as const).filter((mode) => found[mode].has(remainder.text));
    return { ...remainder, modes, text: `${modes.join('')} ${remainder.text}` };
  });
}

/** Describes the difference between two sets of permissions, in lines such as `read prefix /a/ except prefix /a/b/`. */
export const formatPermissionDifference = (difference: EffectivePermissions): string[] =>
  listPermissionDifference(difference).map(({ text }) => text);
