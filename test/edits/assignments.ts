// Expresses the difference between two plans as arguments of `quorate apply --set`.

import { isDeepStrictEqual } from 'node:util';
import { isMapping } from '../../wizard/plan/differences.ts';

type Named = { readonly name: string };

const isNamedList = (value: unknown): value is readonly Named[] =>
  Array.isArray(value) && value.every((entry) => isMapping(entry) && 'name' in entry);

const namesIn = (list: readonly Named[]): string[] => list.map(({ name }) => name);

const assignment = (path: string, value: unknown): string =>
  `${path}=${typeof value === 'string' ? value : JSON.stringify(value ?? null)}`;

/** Selects entries by name. Only a new order needs the whole list. */
function assignmentsOfList(before: readonly Named[], after: readonly Named[], path: string): string[] {
  const deleted = namesIn(before).filter((name) => !namesIn(after).includes(name));
  const kept = before.filter(({ name }) => !deleted.includes(name));
  const keepsOrder = isDeepStrictEqual(namesIn(kept), namesIn(after).slice(0, kept.length));
  return [
    ...deleted.map((name) => assignment(`${path}[${name}]`, null)),
    ...(keepsOrder
      ? after.flatMap((entry, at) => assignmentsBetween(kept[at], entry, `${path}[${entry.name}]`))
      : [assignment(path, after)]),
  ];
}

/** Returns texts such as `access.users[bob].roles=["a"]`. It leaves out `revision`, which `--set` raises itself. */
export function assignmentsBetween(before: unknown, after: unknown, path = ''): string[] {
  if (path === 'revision' || isDeepStrictEqual(before, after)) return [];
  if (isNamedList(before) && isNamedList(after)) return assignmentsOfList(before, after, path);
  if (!isMapping(before) || !isMapping(after)) return [assignment(path, after)];
  const [old, edited] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...old.keys(), ...edited.keys()])].flatMap((field) =>
    assignmentsBetween(old.get(field), edited.get(field), `${path && `${path}.`}${field.replaceAll('.', '\\.')}`),
  );
}
