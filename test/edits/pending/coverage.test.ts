// Checks that the comparison with pending edits leaves out no field and no command.

import { readFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import test from 'ava';
import { parse } from 'yaml';
import * as z from 'zod';
import { parsePlan } from '../../../wizard/plan/parse.ts';
import { planSchema } from '../../../wizard/plan/schema.ts';
import { commands } from '../../../wizard/ui/cli/catalogue/catalogue.ts';
import { callOf } from '../../../wizard/ui/cli/command.ts';
import { commandOf } from '../../commands/columns.ts';
import { mayChange } from '../../support/catalogue.ts';
import { bothEngines } from '../../support/engines.ts';
import { Cluster } from '../cluster.ts';
import { steps } from './commands.ts';
import { initial, pendingPlans } from './plans.ts';

/** The paths of all values. `*` stands for the entries of a list or a map. */
function fieldsOf(schema: z.core.JSONSchema._JSONSchema, path: readonly string[] = []): (readonly string[])[] {
  if (typeof schema === 'boolean') return [];
  const { anyOf, oneOf, allOf, properties, items, additionalProperties } = schema;
  const variants = anyOf ?? oneOf ?? allOf;
  if (variants !== undefined) return variants.flatMap((variant) => fieldsOf(variant, path));
  if (properties !== undefined)
    return Object.entries(properties).flatMap(([name, field]) => fieldsOf(field, [...path, name]));
  const entries = items ?? additionalProperties;
  return entries === undefined ? [path] : [entries].flat().flatMap((entry) => fieldsOf(entry, [...path, '*']));
}

function valuesAt(node: unknown, [field, ...rest]: readonly string[]): unknown[] {
  if (field === undefined) return [node];
  if (typeof node !== 'object' || node === null) return [];
  return Object.entries(node).flatMap(([name, child]) => (['*', name].includes(field) ? valuesAt(child, rest) : []));
}

for (const engine of bothEngines)
  test(`${engine}: every field of the plan has a pending edit, if possible in a valid plan`, async (t) => {
    const cluster = await Cluster.createUnbooted(t, 'local', engine);
    await cluster.edit(initial);
    const text = await readFile(cluster.planFile, 'utf8');
    const edited = pendingPlans.map(({ title, edits, isInvalid = false, refusal }) => {
      const plan = parse(text);
      for (const edit of edits) edit.perform(plan, cluster);
      if (isInvalid) t.throws(() => parsePlan(plan, title));
      else parsePlan(plan, title);
      return { plan, isValid: !isInvalid && refusal === undefined };
    });
    const unedited = (schema: z.ZodType, among: typeof edited): string[] =>
      fieldsOf(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }))
        .filter((path) =>
          among.every(({ plan }) => isDeepStrictEqual(valuesAt(plan, path), valuesAt(parse(text), path))),
        )
        .map((path) => path.join('.'));
    const valid = edited.filter(({ isValid }) => isValid);
    t.deepEqual(unedited(planSchema, valid), ['version', 'revision', 'upkeep.onHosts', 'portal.member']);
    t.deepEqual(unedited(planSchema, edited), []);
    const zones = z.array(z.strictObject({ weight: z.number() })).exactOptional();
    t.deepEqual(unedited(planSchema.extend({ zones }), edited), ['zones.*.weight'], 'a new field is noticed');
  });

test('every changing command runs with the pending edits, unless its job is to apply them', (t) => {
  const tried = steps.map(commandOf);
  const untried = commands.flatMap((entry) =>
    entry.kind !== 'passed' && (mayChange(entry) || callOf(entry, {}).isUrgent) && !tried.includes(entry) ? entry : [],
  );
  t.deepEqual(
    untried.map(({ name }) => name),
    ['init', 'apply', 'deploy', 'bootstrap', 'cert ca-import', 'cert ca-request', 'cert ca-install', 'access apply'],
  );
  t.true(untried.every((entry) => callOf(entry, {}).applies !== undefined));
});
