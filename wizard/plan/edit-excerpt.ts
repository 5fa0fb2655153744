// Reduces an edit of a plan to the fields that it changes, so that it can be stored and repeated with `mergeEdits`. Pure.

import { isDeepStrictEqual } from 'node:util';
import { entriesByName, isMapping } from './differences.ts';

/** Returns `value` without the fields and entries that are the same in `other`. An entry keeps its name. */
export function excerptOf(value: unknown, other: unknown): unknown {
  const [entries, otherEntries] = [entriesByName(value), entriesByName(other)];
  if (entries !== undefined && otherEntries !== undefined)
    return [...entries]
      .filter(([name, entry]) => !isDeepStrictEqual(entry, otherEntries.get(name)))
      .map(([name, entry]) => ({ name, ...(excerptOf(entry, otherEntries.get(name)) as object) }));
  if (!isMapping(value) || !isMapping(other)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([field, each]) => !isDeepStrictEqual(each, other[field]))
      .map(([field, each]) => [field, excerptOf(each, other[field])]),
  );
}
