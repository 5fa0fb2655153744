// Finds the field that a typed path names, such as `members[0].host`, in the plan's schema.

import * as z from 'zod';
import { describeSetting, flagNames } from '#cluster/settings';
import { formatPlanPath, type PlanPath } from '../errors/finding.js';
import { usageError } from '../errors/usage.js';
import { quoteValue } from '../util/format.js';
import { findClosestMatch } from '../util/nearest.js';
import { absentFieldHint } from './absent-fields.js';
import { planSchema } from './schema.js';
import { directiveNames, unitSections } from './unit-names.js';

export type FieldSchema = z.core.JSONSchema.JSONSchema;

interface Field {
  readonly path: PlanPath;
  readonly schema: FieldSchema;
  /** The steps from the first one that the schema lacks. */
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

/** Undefined unless the field may be a list. */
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

/** The path of an etcd flag or a systemd directive. */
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

function unknownPathHint(field: Field): string {
  const { path, schema, unknown } = field;
  const group = path.filter((step) => typeof step === 'string' && step !== everyEntry).join('.');
  const reason = absentFieldHint(group, unknown[0] ?? '');
  if (reason !== undefined) return reason;
  const nearest = findNearestPath(field);
  if (nearest !== undefined) return `did you mean ${formatFieldPath(nearest)}?`;
  const parent = formatFieldPath(path) || 'the plan';
  if (entrySchema(schema) !== undefined) return `${parent} is a list: ${parent}[0] is its first entry`;
  const names = Object.keys(schema.properties ?? {});
  return `${parent} has ${names.length === 0 ? 'no fields' : `the fields ${names.join(', ')}`}`;
}

/**
 * An entry of a list is selected by its position, by its name, or with `*`. A flag or directive needs only its name.
 * @throws WizardError `usage`, with the nearest path
 */
export function findField(typed: string): Pick<Field, 'path' | 'schema'> {
  const steps = typed
    .replace(/\[([\w*-]+)\]/g, '.$1')
    .split(/(?<!\\)\./)
    .map((step) => step.replaceAll('\\.', '.'));
  if (typed.length > maxPathLength || steps.some((step) => step === '' || prototypeNames.includes(step)))
    throw usageError(`${quoteValue(typed)} is not a valid path`, 'examples: pki.certDays, members[0].clientPort');
  const field = follow(expandName(typed) ?? steps);
  const entry = entrySchema(field.schema);
  // Without brackets, a last step that is unknown is more likely a mistyped field than the name of an entry.
  if (entry !== undefined && field.unknown.length === 1 && typed.endsWith(']'))
    return { path: [...field.path, ...field.unknown], schema: entry };
  if (field.unknown.length > 0) throw usageError(`the plan has no field ${quoteValue(typed)}`, unknownPathHint(field));
  return field;
}
