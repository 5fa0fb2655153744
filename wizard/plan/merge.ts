// Repeats a command's edit in a plan that has other, pending edits: a three-way merge of their values. Pure.

import { isDeepStrictEqual } from 'node:util';
import { entriesByName, entryPath, fieldPath, isMapping, itemsMissingFrom, type Mapping } from './differences.ts';

/** One field in three versions of the plan. Undefined means that it is absent. */
interface Versions<Value = unknown> {
  readonly base: Value;
  /** After the command's edit. */
  readonly ours: Value;
  /** After the pending edits. */
  readonly theirs: Value;
}

export interface Merged {
  readonly value: unknown;
  /** The paths of the fields that both sides have changed in different ways. */
  readonly conflicts: readonly string[];
}

/** Converts all three versions, or returns undefined if one can't be converted. */
function convert<Value>(versions: Versions, to: (value: unknown) => Value | undefined): Versions<Value> | undefined {
  const [base, ours, theirs] = [versions.base, versions.ours, versions.theirs].map(to);
  return base === undefined || ours === undefined || theirs === undefined ? undefined : { base, ours, theirs };
}

const asEntries = (value: unknown) => entriesByName(value ?? []);
const asFields = (value: unknown = {}) => (isMapping(value) ? value : undefined);
const asItems = (value: unknown = []) => (Array.isArray(value) ? value : undefined);

class Merge {
  readonly conflicts: string[] = [];

  value(path: string, versions: Versions, isEntry = false): unknown {
    const { base, ours, theirs } = versions;
    if (isDeepStrictEqual(base, ours)) return theirs;
    if (isDeepStrictEqual(base, theirs) || isDeepStrictEqual(ours, theirs)) return ours;
    if (isEntry && (ours === undefined || theirs === undefined)) return this.#conflict(path, undefined);
    const entries = convert(versions, asEntries);
    if (entries !== undefined) return this.#entries(path, entries);
    const fields = convert(versions, asFields);
    if (fields !== undefined) return this.#fields(path, fields, theirs === undefined && base !== undefined);
    const items = convert(versions, asItems);
    return this.#conflict(path, items === undefined ? ours : mergeItems(items));
  }

  #conflict(path: string, resolved: unknown): unknown {
    this.conflicts.push(path);
    return resolved;
  }

  #entries(path: string, { base, ours, theirs }: Versions<ReadonlyMap<string, Mapping>>): unknown {
    return [...new Set([...theirs.keys(), ...ours.keys()])].flatMap((name) => {
      const versions = { base: base.get(name), ours: ours.get(name), theirs: theirs.get(name) };
      return this.value(entryPath(path, name), versions, true) ?? [];
    });
  }

  #fields(path: string, { base, ours, theirs }: Versions<Mapping>, isDeleted: boolean): unknown {
    const fields = Object.keys({ ...theirs, ...ours }).flatMap((field) => {
      const value = this.value(fieldPath(path, field), { base: base[field], ours: ours[field], theirs: theirs[field] });
      return value === undefined ? [] : [[field, value]];
    });
    if (fields.length === 0) return undefined;
    return isDeleted ? this.#conflict(path, Object.fromEntries(fields)) : Object.fromEntries(fields);
  }
}

function mergeItems({ base, ours, theirs }: Versions<readonly unknown[]>): readonly unknown[] {
  const kept = itemsMissingFrom(itemsMissingFrom(ours, base), theirs);
  return [...kept, ...itemsMissingFrom([...base, ...kept], ours)];
}

/**
 * Merges both edits. A conflict is resolved so that what either side has removed stays removed, which makes the result
 * safe for a revocation: a deleted entry stays deleted, and a list gets the removals and additions of both sides. For
 * a single value, the command's edit wins.
 */
export function mergeEdits(versions: Versions): Merged {
  const merge = new Merge();
  return { value: merge.value('', versions), conflicts: merge.conflicts };
}
