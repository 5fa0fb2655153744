// Compares two versions of a plan field by field. Pure.

import { isDeepStrictEqual } from 'node:util';
import { quoteIfNeeded } from '../util/format.ts';
import type { Plan } from './plan.ts';
import { toFlowYaml } from './yaml-cuts.ts';

export type Mapping = Readonly<Record<string, unknown>>;

export const isMapping = (value: unknown): value is Mapping =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns the entries of a list such as `members` by their names, or undefined for any other value. */
export function entriesByName(list: unknown): ReadonlyMap<string, Mapping> | undefined {
  if (!Array.isArray(list) || !list.every((entry) => isMapping(entry) && typeof entry.name === 'string'))
    return undefined;
  return new Map(list.map((entry) => [entry.name, entry]));
}

export const fieldPath = (parent: string, field: string): string => (parent === '' ? field : `${parent}.${field}`);
export const entryPath = (list: string, name: string): string => `${list}[${quoteIfNeeded(name)}]`;

/** Returns the items of `list` that `other` lacks. */
export const itemsMissingFrom = (other: readonly unknown[], list: readonly unknown[]): readonly unknown[] =>
  list.filter((item) => !other.some((each) => isDeepStrictEqual(each, item)));

/** A field, or an entry of a list, that has another value. Undefined means that it is absent. */
export interface Difference {
  /** Such as `cluster.settings.log-level` or `access.users[ann].roles`. */
  readonly path: string;
  readonly before: unknown;
  readonly after: unknown;
}

type Entries = ReadonlyMap<string, Mapping>;

function compareEntries(path: string, before: Entries, after: Entries): Difference[] {
  const orderIn = (entries: Entries, other: Entries): string[] => [...entries.keys()].filter((name) => other.has(name));
  const [oldOrder, order] = [orderIn(before, after), orderIn(after, before)];
  const ofEntries = [...new Set([...before.keys(), ...after.keys()])].flatMap((name) => {
    const entry = { path: entryPath(path, name), before: before.get(name), after: after.get(name) };
    return before.has(name) && after.has(name) ? compare(entry) : entry;
  });
  return isDeepStrictEqual(oldOrder, order) ? ofEntries : [{ path, before: oldOrder, after: order }, ...ofEntries];
}

function compare(difference: Difference): Difference[] {
  const { path, before, after } = difference;
  if (isDeepStrictEqual(before, after)) return [];
  const [oldEntries, entries] = [entriesByName(before ?? []), entriesByName(after ?? [])];
  if (oldEntries !== undefined && entries !== undefined) return compareEntries(path, oldEntries, entries);
  const [oldFields, fields] = [before ?? {}, after ?? {}];
  if (!isMapping(oldFields) || !isMapping(fields)) return [difference];
  return Object.keys({ ...oldFields, ...fields }).flatMap((field) =>
    compare({ path: fieldPath(path, field), before: oldFields[field], after: fields[field] }),
  );
}

/** Leaves out the fields that Quorate maintains, and that ask for no change to the cluster. */
const declaredBy = ({ revision, awaitsCompaction, removedMembers, members, ...plan }: Plan): object => ({
  ...plan,
  members: members.map(({ joins, removed, replaces, ...member }) => member),
});

export const differencesOf = (before: Plan, after: Plan): readonly Difference[] =>
  before === after ? [] : compare({ path: '', before: declaredBy(before), after: declaredBy(after) });

/** Lists the paths of the fields and entries that differ. Comments, formatting and spelled-out defaults don't count. */
export const listEditedFields = (before: Plan, after: Plan): readonly string[] =>
  differencesOf(before, after).map(({ path }) => path);

function describe({ path, before, after }: Difference): readonly string[] {
  if (before === undefined) return [`added ${path}`];
  if (after === undefined) return [`deleted ${path}`];
  // Single values are left out, because a setting may be a secret.
  if (!Array.isArray(before) || !Array.isArray(after) || !path.startsWith('access.')) return [`changed ${path}`];
  return [
    ...itemsMissingFrom(after, before).map((item) => `removed ${toFlowYaml(item)} from ${path}`),
    ...itemsMissingFrom(before, after).map((item) => `added ${toFlowYaml(item)} to ${path}`),
  ];
}

/** Describes each difference, as in `removed ops from access.users[ann].roles`. */
export const describeEdits = (before: Plan, after: Plan): readonly string[] =>
  differencesOf(before, after).flatMap(describe);

const maxFieldsShown = 8;

/** Lists paths from `listEditedFields` on one line. */
export function formatFields(fields: readonly string[]): string {
  const more = fields.length > maxFieldsShown ? ` and ${fields.length - maxFieldsShown} more` : '';
  return fields.slice(0, maxFieldsShown).join(', ') + more;
}
