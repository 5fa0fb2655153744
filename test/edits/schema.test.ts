// Needs its own process: the table has a top-level await.

import test from 'ava';
import * as z from 'zod';
import { planSchema } from '../../wizard/plan/schema.ts';
import { listChanges } from './edit.ts';
import { statefulSetRows } from './rows/statefulset.ts';
import { topics } from './table.ts';

type Schema = z.core.JSONSchema._JSONSchema;

/** The edits that a field needs: `set members[].host`, `reorder members`. The keys of a map count as entries. */
function requiredEdits(schema: Schema, path: string): readonly string[] {
  if (typeof schema === 'boolean') return [];
  const { anyOf, oneOf, allOf, properties, items, additionalProperties } = schema;
  const variants = anyOf ?? oneOf ?? allOf;
  if (variants !== undefined) return variants.flatMap((variant) => requiredEdits(variant, path));
  if (properties !== undefined)
    return Object.entries(properties).flatMap(([name, field]) => requiredEdits(field, path ? `${path}.${name}` : name));
  if (additionalProperties !== undefined) return requiredEdits(additionalProperties, `${path}[]`);
  if (items === undefined) return [`set ${path}`];
  // Renaming an entry sets its text or its name.
  const renamed = [`set ${path}[]`, `set ${path}[].name`];
  const ofEntries = [items].flat().flatMap((entry) => requiredEdits(entry, `${path}[]`));
  return [...listChanges.map((change) => `${change} ${path}`), ...ofEntries.filter((edit) => !renamed.includes(edit))];
}

const allRows = [...topics.flatMap(({ rounds }) => rounds.flatMap((round) => round.rows)), ...statefulSetRows];

function editsWithoutRow(schema: z.ZodType): readonly string[] {
  const edits = allRows.flatMap((row) => row.edits);
  const covered = new Set(edits.map(({ change, path }) => `${change} ${path.replace(/\[.*?\]/g, '[]')}`));
  const required = requiredEdits(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }), '');
  return required.filter((edit) => !covered.has(edit));
}

test('every field of the plan has a row, and every list one for each kind of change', (t) => {
  t.deepEqual(editsWithoutRow(planSchema), []);
});

test('a new field needs a row, also within a list or a transformed section', (t) => {
  const zone = z.strictObject({ name: z.string(), weight: z.number().default(1) }).transform((value) => value);
  t.deepEqual(editsWithoutRow(planSchema.extend({ zones: z.array(zone).exactOptional() })), [
    'add zones',
    'remove zones',
    'rename zones',
    'reorder zones',
    'set zones[].weight',
  ]);
});
