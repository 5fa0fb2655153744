// Edits of a plan's value, typed as PATH=VALUE. The caller validates the result.

import { formatPlanPath, type PlanFinding, type PlanPath } from '../util/errors/finding.ts';
import { usageError } from '../util/errors/usage.ts';
import { quoteValue } from '../util/format.ts';
import { asRecord, valueAt } from '../util/input.ts';
import { isMapping } from './differences.ts';
import { entrySchema, everyEntry, type FieldSchema, findField, formatFieldPath } from './field-paths.ts';
import type { ParsedPlan } from './parse.ts';
import { planSchema } from './schema.ts';
import { readYaml } from './yaml-text.ts';

export interface FieldEdit {
  readonly path: PlanPath;
  /** Null deletes the field. */
  readonly value: unknown;
  /** Adds the value's entries to the present list. */
  readonly appends?: true;
}

/** Converts text to a number only if that prints the same again, so that `UMask=0077` stays text. */
function parseScalar(text: string): string | number | boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  return Number.isFinite(Number(text)) && String(Number(text)) === text ? Number(text) : text;
}

function parseFlowYaml(text: string): unknown {
  const { value, errors } = readYaml(text);
  if (errors.length > 0)
    throw usageError(`${quoteValue(text)} is not valid YAML`, 'write a list as [a, b], and fields as { a: 1, b: 2 }');
  return value;
}

/** Parses a value according to the field's type, so that a name such as 2024 needs no quotes. */
function parseValue(text: string, schema: FieldSchema): unknown {
  if (text === 'null') return null;
  if (schema.type === 'string') return text;
  const entry = entrySchema(schema);
  if (schema.type === 'object' || entry?.type === 'object' || text.startsWith('[')) return parseFlowYaml(text);
  const scalar = parseScalar(text);
  // Helm writes a list as {a,b}. With quotes, it is the JSON that some of etcd's flags take.
  const [, braced] = /^\{([^"{}]*)\}$/.exec(text) ?? [];
  if (braced === undefined && (entry === undefined || typeof scalar === 'boolean')) return scalar;
  const items = (braced ?? text).split(',').map((item) => item.trim());
  return items.filter(Boolean).map((item) => (entry?.type === 'string' ? item : parseScalar(item)));
}

/** @throws {@link WizardError} `usage` */
export function parseAssignment(text: string): FieldEdit {
  const at = text.indexOf('=');
  if (at < 1) throw usageError(`${quoteValue(text)} is not PATH=VALUE`, 'example: pki.certDays=90');
  const { path, schema } = findField(text.slice(0, at));
  return { path, value: parseValue(text.slice(at + 1), schema) };
}

const assignmentSeparator = new RegExp(`,(?=(?:${Object.keys(planSchema.shape).join('|')})[.[][^=,\\s]*=)`);

/**
 * Splits at commas, as Helm does. Values can contain commas too, so a comma separates only if a section of the plan
 * follows it.
 */
export const splitAssignments = (text: string): readonly string[] => text.split(assignmentSeparator);

const selects = (step: unknown, item: unknown, at: number): boolean =>
  [everyEntry, at, valueAt(item, 'name')].includes(step);

/** Replaces the entry with this name, or adds it. */
function withEntry(list: readonly unknown[], name: string, fields: object): readonly unknown[] {
  const entry = { name, ...fields };
  const position = list.findIndex((item) => valueAt(item, 'name') === name);
  if (position >= 0) return list.with(position, entry);
  if (entry.name === name) return [...list, entry];
  throw usageError(`the new entry [${name}] has the name ${quoteValue(entry.name)}`, 'leave out its field "name"');
}

function editList(list: readonly unknown[], edit: FieldEdit, depth: number): readonly unknown[] {
  const step = edit.path[depth];
  if (step === list.length && edit.value !== null) return [...list, editValue(undefined, edit, depth + 1)];
  const isSelected = (item: unknown, at: number): boolean => selects(step, item, at);
  const isNamedEntry = typeof step === 'string' && step !== everyEntry && depth === edit.path.length - 1;
  if (isNamedEntry && isMapping(edit.value)) return withEntry(list, step, edit.value);
  // Deleting a field from all entries also succeeds if the list is empty.
  if (!list.some(isSelected) && !(step === everyEntry && edit.value === null)) {
    const entries = list.map((item, at) => valueAt(item, 'name') ?? at).join(', ');
    const hasNames = list.some((item) => valueAt(item, 'name') !== undefined);
    throw usageError(
      `${formatFieldPath(edit.path.slice(0, depth))} has no entry ${quoteValue(step)}`,
      `it has ${entries || 'none'}; positions count from 0, and ${hasNames ? '[NAME]={ FIELDS }' : `[${list.length}]`} adds an entry`,
    );
  }
  const edited = list.map((item, at) => (isSelected(item, at) ? editValue(item, edit, depth + 1) : item));
  return edited.filter((item) => item !== null);
}

/** Applies an edit from the step at `depth` on. It returns a copy, and does not modify `present`. */
function editValue(present: unknown, edit: FieldEdit, depth: number): unknown {
  const step = edit.path[depth];
  if (step === undefined) return edit.appends ? [...new Set([present ?? [], edit.value].flat())] : edit.value;
  if (present === undefined && edit.value === null) return null;
  if (Array.isArray(present) || typeof step === 'number' || step === everyEntry)
    return editList([present ?? []].flat(), edit, depth);
  const fields = new Map(Object.entries(asRecord(present)));
  fields.set(step, editValue(fields.get(step), edit, depth + 1));
  return Object.fromEntries([...fields].filter(([, value]) => value !== null));
}

/**
 * Applies the edits in order, so a later edit overrides an earlier one.
 * @throws {@link WizardError} `usage` if a list lacks the selected entry
 */
export const applyFieldEdits = (plan: unknown, edits: readonly FieldEdit[]): unknown =>
  edits.reduce((edited, edit) => editValue(edited, edit, 0), plan);

/** The value that these edits give a field outside of lists; undefined if they leave it alone. */
export function editedValue(edits: readonly FieldEdit[], ...path: readonly string[]): unknown {
  const related = edits.filter((edit) => path.every((step, at) => (edit.path[at] ?? step) === step));
  return valueAt(applyFieldEdits({}, related), ...path);
}

export const formatFieldEdit = ({ path, value }: FieldEdit): string =>
  `${formatFieldPath(path)}=${typeof value === 'string' ? value : JSON.stringify(value)}`;

function valuesAt(present: unknown, [step, ...rest]: PlanPath): readonly unknown[] {
  if (step === undefined) return [present];
  if (!Array.isArray(present)) return valuesAt(valueAt(present, String(step)), rest);
  return present.filter((item, at) => selects(step, item, at)).flatMap((item) => valuesAt(item, rest));
}

/** A position matches any step, because a warning identifies an entry by position, and an edit may use its name. */
const isBelow = (path: PlanPath, above: PlanPath): boolean =>
  above.every((step, at) => typeof step === 'number' || step === path[at]);

/** Returns the warning that the edited field has no effect in the parsed plan, if there is one. */
const findUnusedField = ({ warnings }: ParsedPlan, { path }: FieldEdit): PlanFinding | undefined =>
  warnings.find((warning) => warning.hasNoEffect && isBelow(path, warning.path));

/** @throws {@link WizardError} `usage` if an edited field has no effect in the parsed plan. */
export function refuseUnusedEdits(parsed: ParsedPlan, edits: readonly FieldEdit[]): void {
  const [unused] = edits.flatMap((edit) => findUnusedField(parsed, edit) ?? []);
  if (unused !== undefined) throw usageError(`${formatPlanPath(unused.path)} ${unused.what}`, 'omit what sets it');
}

/** Returns the values that the edited fields have in the parsed plan. Fields that have no effect there are left out. */
export const resultingEdits = (parsed: ParsedPlan, edits: readonly FieldEdit[]): readonly FieldEdit[] =>
  edits
    .filter((edit) => findUnusedField(parsed, edit) === undefined)
    .flatMap(({ path }) => valuesAt(parsed.plan, path).map((value) => ({ path, value: value ?? null })));
