// What `--set` means beyond the assignment itself, for `init` and `apply` alike.

import type { WizardError } from '../util/errors/errors.ts';
import { type Finding, formatPlanPath } from '../util/errors/finding.ts';
import { valueAt } from '../util/input.ts';
import { applyFieldEdits, editedValue, type FieldEdit } from './field-edits.ts';
import { everyEntry, formatFieldPath } from './field-paths.ts';
import { typedPath } from './server-list.ts';

/**
 * Makes the path of an ssh key or configuration file absolute. The first login would resolve it from the current
 * folder, and later ones from DIR.
 */
export function resolveSshFile({ path, value }: FieldEdit): FieldEdit {
  const isFile = /^cluster\.ssh\.(key|config)$/.test(path.join('.')) && typeof value === 'string' && value !== '';
  return { path, value: isFile ? typedPath(value) : value };
}

/** Adds names, separated by commas or spaces, to the certificates of all members. */
export const sanEdit = (names: string): FieldEdit => ({
  path: ['members', everyEntry, 'addresses'],
  value: names.match(/[^\s,]+/g) ?? [],
  appends: true,
});

/** A warning for each field that several of the edits give different values. */
export function describeReplacedEdits(edits: readonly FieldEdit[]): readonly string[] {
  const valuesByPath = new Map<string, Set<string>>();
  for (const { path, value } of edits) {
    const name = formatFieldPath(path);
    valuesByPath.getOrInsert(name, new Set()).add(JSON.stringify(value));
  }
  const repeated = [...valuesByPath].filter(([, values]) => values.size > 1);
  return repeated.map(([name]) => `${name} is set more than once; only the last value is used`);
}

/**
 * Whether the edits turn long-lived certificates off. Setting `certDays` does, unless the edits also ask for long-lived
 * ones.
 */
export function limitsValidity(edits: readonly FieldEdit[]): boolean {
  const longLived = editedValue(edits, 'pki', 'longLived');
  return longLived === undefined ? editedValue(edits, 'pki', 'certDays') !== undefined : longLived === false;
}

const withoutLongLived: readonly FieldEdit[] = [
  { path: ['pki', 'longLived'], value: false },
  { path: ['access', 'users', everyEntry, 'longLived'], value: null },
];

/**
 * Applies the edits, and removes `longLived` throughout the plan if they limit the validity.
 * @returns A value for `parsePlan`.
 * @throws {@link WizardError} `usage`
 */
export function applyTypedEdits(plan: unknown, edits: readonly FieldEdit[]): unknown {
  const endsLongLived = valueAt(plan, 'pki', 'longLived') === true && limitsValidity(edits);
  return applyFieldEdits(plan, [...(endsLongLived ? withoutLongLived : []), ...edits]);
}

/** Returns the first mistake of an invalid plan. It names the field, because one answer may set several. */
export function firstMistake({ findings, message, hint }: WizardError): Finding {
  const finding = findings.find(({ severity }) => severity === 'error');
  if (finding === undefined) return { what: message, hint };
  return { what: `${formatPlanPath(finding.path)}: ${finding.what}`, hint: finding.hint };
}
