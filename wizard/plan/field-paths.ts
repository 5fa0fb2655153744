// Finds the field that a typed path names, such as `members[0].host`, in the plan's schema.

import * as z from 'zod';
import { describeSetting, flagNames } from '#cluster/settings';
import { formatPlanPath, type PlanPath } from '../util/errors/finding.ts';
import { usageError } from '../util/errors/usage.ts';
import { quoteValue } from '../util/format.ts';
import { findClosestMatch } from '../util/nearest.ts';
import { absentFieldHint } from './absent-fields.ts';
import { planSchema } from './schema.ts';
import { directiveNames, unitSections } from './unit-names.ts';

export type FieldSchema = z.core.JSONSchema.JSONSchema;

interface Field {
  readonly path: PlanPath;
  readonly schema: FieldSchema;
  /** The rest of the typed path, beginning with the first step that the schema lacks. */
  readonly unknown: readonly string[];
}

/** The step that selects all entries of a list. */
export const everyEntry = '*';

const maxPathLength = 400;
const maxCorrections = 3;
const prototypeNames: readonly string[] = ['__proto__', 'constructor', 'prototype'];

const shortNames: readonly string[] = [...flagNames, ...Object.values(directiveNames).flat()];

let jsonSchema: FieldSchema | undefined;

function rootSchema(): FieldSchema {
  jsonSchema ??= z.toJSONSchema(planSchema, { io: 'input', unrepresentable: 'any' });
  return jsonSchema;
}

const asSchema = (value: FieldSchema['items']): FieldSchema | undefined =>
  typeof value === 'object' && !Array.isArray(value) ? value : undefined;

/** Returns the schema of a list's entries, or undefined if the field can't be a list. */
export const entrySchema = ({ items, anyOf = [] }: FieldSchema): FieldSchema | undefined =>
  asSchema(items) ?? anyOf.map(entrySchema).find(Boolean);

function childSchema(schema: FieldSchema, step: string): FieldSchema | undefined {
  const { properties = {}, additionalProperties } = schema;
  return asSchema(Object.hasOwn(properties, step) ? properties[step] : additionalProperties);
}

function follow(steps: readonly string[], schema = rootSchema(), path: PlanPath = []): Field {
  const [step, ...rest] = steps;
  if (step === undefined) return { path, schema, unknown: [] };
  const entry = entrySchema(schema);
  // A directive has no fixed type, and may be a list.
  const mayBeList = entry !== undefined || schema.type === undefined;
  if (mayBeList && /^\d+$/.test(step)) return follow(rest, entry ?? {}, [...path, Number(step)]);
  if (entry !== undefined && rest.length > 0 && childSchema(entry, step) === undefined)
    return follow(rest, entry, [...path, step]);
  const child = childSchema(schema, step);
  if (child === undefined) return { path, schema, unknown: steps };
  // The keys of labels and annotations contain dots.
  if (schema.properties === undefined && child.type === 'string') return follow([], child, [...path, steps.join('.')]);
  return follow(rest, child, [...path, step]);
}

/** Expands the name of an etcd flag or a systemd directive to its path in the plan. */
function expandName(name: string): readonly string[] | undefined {
  if (describeSetting(name) !== undefined) return ['cluster', 'settings', name];
  const section = unitSections.find((each) => directiveNames[each].includes(name));
  return section && ['cluster', 'systemd', section, name];
}

function pathsBelow(schema: FieldSchema, path: readonly string[]): (readonly string[])[] {
  const entry = entrySchema(schema);
  if (entry !== undefined) return pathsBelow(entry, [...path, everyEntry]);
  return Object.entries(schema.properties ?? {}).flatMap(([name, child]) => [
    [...path, name],
    ...pathsBelow(asSchema(child) ?? {}, [...path, name]),
  ]);
}

/** The flags or directives that a field accepts as keys. The schema does not list them. */
function knownKeysOf(path: readonly string[]): readonly string[] {
  const section = unitSections.find((each) => path.slice(-2).join('.') === `systemd.${each}`);
  if (section !== undefined) return directiveNames[section];
  return path.at(-1) === 'settings' ? flagNames : [];
}

/** Like `pathsBelow`, with flags and directives. */
function namedPathsBelow({ schema, path }: Pick<Field, 'path' | 'schema'>): (readonly string[])[] {
  const withKeys = (each: readonly string[]) =>
    knownKeysOf([...path.map(String), ...each]).map((key) => [...each, key]);
  const paths = pathsBelow(schema, []);
  return [...paths, ...[[], ...paths].flatMap(withKeys)];
}

/**
 * Drops each member's field that overrides a cluster's field in the list. Both are the same setting, so they don't make
 * a short name ambiguous.
 */
function withoutOverrides<Found extends Pick<Field, 'path'>>(found: readonly Found[]): Found[] {
  const paths = found.map(({ path }) => path.join('.'));
  const isOverride = ([list, entry, ...field]: PlanPath): boolean =>
    list === 'members' && entry === everyEntry && paths.includes(['cluster', ...field].join('.'));
  return found.filter(({ path }) => !isOverride(path));
}

/** A field that a path can mean if parts of it were left out. */
interface Completion extends Field {
  /** Whether the path omits which entry of a list it means. Such a path is refused, and never set for all entries. */
  readonly lacksEntry: boolean;
}

function complete(field: Field, endsInBrackets: boolean, lacksEntry = false): Completion[] {
  const { path, schema, unknown } = field;
  const [step, ...rest] = unknown;
  if (step === undefined) return [{ ...field, lacksEntry }];
  const entry = entrySchema(schema);
  // Without brackets, a last step that is unknown is more likely a mistyped field than the name of an entry.
  if (entry !== undefined && rest.length === 0 && endsInBrackets)
    return [{ path: [...path, step], schema: entry, unknown: [], lacksEntry }];
  return namedPathsBelow(field)
    .filter((each) => each.at(-1) === step)
    .flatMap((each) =>
      complete(follow([...each, ...rest], schema, path), endsInBrackets, lacksEntry || each.includes(everyEntry)),
    );
}

/** `data-dir` is the field dataDir, and not etcd's flag. */
const camelCase = (name: string): string => name.replace(/[-_](.)/g, (_, letter: string) => letter.toUpperCase());

/** The shortest of these paths that ends in a similar name. */
function findByName(name: string, paths: readonly (readonly string[])[]): readonly string[] | undefined {
  const names = paths.map((path) => path.at(-1) ?? '');
  // MemoryMx is nearer to a directive than to the field memory.
  const meant = findClosestMatch(name, [...names, ...shortNames]);
  return paths.toSorted((a, b) => a.length - b.length).find((path) => path.at(-1) === meant);
}

/** Looks for a mistyped or misplaced step below its parent first, and then in the whole plan. */
function findNearestPath({ path, schema, unknown }: Field, corrections = maxCorrections): PlanPath | undefined {
  const [step, ...rest] = unknown;
  if (step === undefined) return path;
  if (corrections === 0) return undefined;
  // A field of another list's entries means something else, however similar its name is.
  const isNear = (each: readonly string[]): boolean => each.lastIndexOf(everyEntry) <= path.length;
  const homes = [
    pathsBelow(schema, path.map(String)).filter(isNear),
    pathsBelow(rootSchema(), []).filter((each) => !each.includes(everyEntry)),
  ];
  for (const paths of homes) {
    const home = findByName(camelCase(step), paths);
    const nearest = home && findNearestPath(follow([...home, ...rest]), corrections - 1);
    if (nearest !== undefined) return nearest;
  }
  const mayBeSetting = path.length === 0 || ['cluster', 'members'].includes(String(path[0]));
  const name = mayBeSetting ? findClosestMatch(rest.at(-1) ?? step, shortNames) : undefined;
  return name === undefined ? undefined : expandName(name);
}

export const formatFieldPath = (path: PlanPath): string => formatPlanPath(path).replaceAll(`.${everyEntry}`, '[*]');

const maxCandidates = 6;

/**
 * The fields whose name contains this word, such as quota-backend-bytes for `quota`. Those that begin with it come
 * first.
 */
function findByWord(field: Field): readonly PlanPath[] {
  const word = field.unknown.at(-1)?.toLowerCase() ?? '';
  const wordsOf = (name = ''): readonly string[] => name.split(/-|(?=[A-Z][a-z])/).map((each) => each.toLowerCase());
  const positionIn = (path: PlanPath): number => wordsOf(String(path.at(-1))).indexOf(word);
  const found = namedPathsBelow(field).map((each) => ({ path: [...field.path, ...each] }));
  return withoutOverrides(found.filter(({ path }) => positionIn(path) >= 0))
    .map(({ path }) => path)
    .toSorted((a, b) => positionIn(a) - positionIn(b))
    .slice(0, maxCandidates);
}

const didYouMeanAny = (paths: readonly PlanPath[]): string =>
  `did you mean ${paths.map(formatFieldPath).join(' or ')}?`;

function unknownPathHint(field: Field): string {
  const { path, schema, unknown } = field;
  const group = path.filter((step) => typeof step === 'string' && step !== everyEntry).join('.');
  const reason = absentFieldHint(group, unknown[0] ?? '');
  if (reason !== undefined) return reason;
  const longer = unknown.length === 1 ? findByWord(field) : [];
  if (longer.length > 0) return didYouMeanAny(longer);
  const nearest = findNearestPath(field);
  if (nearest !== undefined) return didYouMeanAny([nearest]);
  const parent = formatFieldPath(path) || 'the plan';
  if (entrySchema(schema) !== undefined) return `${parent} is a list: ${parent}[0] is its first entry`;
  const names = Object.keys(schema.properties ?? {});
  return `${parent} has ${names.length === 0 ? 'no fields' : `the fields ${names.join(', ')}`}`;
}

/** `ETCD_SNAPSHOT_COUNT` is the flag snapshot-count. Any other step stays as it is. */
function flagOfVariable(step: string): string {
  const flag = step.replace(/^ETCD_(\w+)$/, (_, name: string) => name.toLowerCase().replaceAll('_', '-'));
  return describeSetting(flag) === undefined ? step : flag;
}

function splitPath(typed: string): readonly string[] {
  const steps = typed
    .replace(/\[([\w*-]+)\]/g, '.$1')
    .split(/(?<!\\)\./)
    .map((step) => step.replaceAll('\\.', '.'));
  if (typed.length > maxPathLength || steps.some((step) => step === '' || prototypeNames.includes(step)))
    throw usageError(`${quoteValue(typed)} is not a valid path`, 'examples: pki.certDays, members[0].clientPort');
  // A pod's label or annotation may have any name.
  return steps.includes('labels') || steps.includes('annotations') ? steps : steps.map(flagOfVariable);
}

/**
 * Finds the field that a typed path names. An entry of a list is selected by its position, by its name, or with `*`.
 * Other parts of a path can be left out if exactly one field fits, as in `systemd.Nice`.
 * @throws {@link WizardError} `usage`, with the paths that may be meant
 */
export function findField(typed: string): Pick<Field, 'path' | 'schema'> {
  const steps = splitPath(typed);
  const field = follow(expandName(steps.join('.')) ?? steps);
  const candidates = withoutOverrides(complete(field, typed.endsWith(']')));
  const [first] = candidates;
  if (first === undefined) throw usageError(`the plan has no field ${quoteValue(typed)}`, unknownPathHint(field));
  if (candidates.length === 1 && !first.lacksEntry) return first;
  const what = candidates.length === 1 ? 'needs an entry of a list' : 'is ambiguous';
  throw usageError(`${quoteValue(typed)} ${what}`, didYouMeanAny(candidates.map(({ path }) => path)));
}
