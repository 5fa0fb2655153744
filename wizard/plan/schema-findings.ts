import * as z from 'zod';
import { errorFinding, type PlanFinding, type PlanPath } from '../util/errors/finding.ts';
import { quoteValue } from '../util/format.ts';
import { valueAt } from '../util/input.ts';
import { findClosestMatch } from '../util/nearest.ts';
import { absentFieldHint } from './absent-fields.ts';
import { planSchema } from './schema.ts';

// Converts zod's issues to messages about the plan.

type Issue = z.core.$ZodIssue;

/** The fields of each group, by its path without list positions: `access.users`. */
type KnownFields = ReadonlyMap<string, readonly string[]>;

function knownFields(): KnownFields {
  const groups = new Map<string, readonly string[]>();
  const visit = (schema: z.core.JSONSchema._JSONSchema | undefined, path: readonly string[]): void => {
    if (typeof schema !== 'object') return;
    for (const [name, field] of Object.entries(schema.properties ?? {})) {
      const group = path.join('.');
      groups.set(group, [...new Set(groups.get(group)).add(name)]);
      visit(field, [...path, name]);
    }
    for (const inner of [schema.items, schema.anyOf, schema.oneOf].flat()) visit(inner, path);
  };
  visit(z.toJSONSchema(planSchema, { io: 'input', unrepresentable: 'any' }), []);
  return groups;
}

/** What other tools call a member's `addresses`. */
const altNameFields = /^(?:(?:extra|cert|serverCert)?sans?|altNames|dnsNames|hostnames)$/i;

function unknownFieldHint(field: string, path: PlanPath, known: KnownFields): string {
  const parent = path.filter((step) => typeof step === 'string').join('.');
  const hint = absentFieldHint(parent, field);
  if (hint !== undefined) return hint;
  const valid = known.get(parent) ?? [];
  const meant = findClosestMatch(field, valid);
  // A file for `access apply` has only a part of the plan.
  if (meant === field) return 'this field belongs in the plan';
  if (meant !== undefined) return `did you mean ${meant}?`;
  if (altNameFields.test(field)) return "more names for a member's certificates go in its field addresses";
  const homes = [...known].flatMap(([group, fields]) => (fields.includes(field) ? group || 'the top level' : []));
  return [
    ...(homes.length > 0 ? [`it belongs in ${homes.join(' or ')}`] : []),
    ...(field.includes('-') ? ["etcd's flags go in cluster.settings"] : []),
    valid.length > 0 ? `the fields here are ${valid.join(', ')}` : 'remove it here',
  ].join('; ');
}

const typeNames: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'a group of fields',
  record: 'a group of fields',
};

const shown = (value: unknown): string => {
  const text = quoteValue(value);
  return text.length > 60 ? `${text.slice(0, 57)}…` : text;
};

function wrongType(expected: string, actual: unknown, path: PlanPath): PlanFinding {
  const wanted = typeNames[expected] ?? expected;
  if (actual === undefined) return errorFinding(path, `is missing: ${wanted} is required`);
  const unquoted = expected === 'string' && (typeof actual === 'number' || typeof actual === 'boolean');
  const hint = unquoted ? `write it in quotes: "${actual}"` : undefined;
  return errorFinding(path, `must be ${wanted}, not ${shown(actual)}`, hint);
}

function wrongChoice(values: readonly unknown[], actual: unknown, path: PlanPath): PlanFinding {
  const choices = values.map(String);
  const meant = typeof actual === 'string' ? findClosestMatch(actual, choices) : undefined;
  const what = actual === undefined ? 'is missing' : `can't be ${shown(actual)}`;
  const hint = meant === undefined ? `one of ${choices.join(', ')}` : `did you mean ${meant}?`;
  return errorFinding(path, what, choices.length === 1 ? `write ${choices.join()}` : hint);
}

function unknownField(field: string, path: PlanPath, known: KnownFields): PlanFinding {
  if (field.includes('\u00a0'))
    return errorFinding(
      [...path, field],
      'has a no-break space (U+00A0), probably pasted from a web page',
      'type a space instead',
    );
  return errorFinding([...path, field], 'unknown field', unknownFieldHint(field, path, known));
}

function findingsOf(issue: Issue, plan: unknown, known: KnownFields): PlanFinding[] {
  const path = issue.path.filter((step) => typeof step !== 'symbol');
  const actual = valueAt(plan, ...path);
  switch (issue.code) {
    case 'invalid_type':
      return [wrongType(issue.expected, actual, path)];
    case 'invalid_value':
      return [wrongChoice(issue.values, actual, path)];
    case 'unrecognized_keys':
      return issue.keys.map((field) => unknownField(field, path, known));
    case 'too_small':
      return [errorFinding(path, 'must have at least one entry')];
    case 'custom': {
      const hint: unknown = issue.params?.hint;
      return [errorFinding(path, issue.message, typeof hint === 'string' ? hint : undefined)];
    }
    default:
      return [errorFinding(path, issue.message)];
  }
}

/** Converts all issues, in the order of the fields. */
export function schemaFindings(issues: readonly Issue[], plan: unknown): PlanFinding[] {
  if (issues.length === 0) return [];
  const known = knownFields();
  return issues.flatMap((issue) => findingsOf(issue, plan, known));
}
