// A mistaken setting of the members must not stop a backup or a revocation, which do not need it.

import { WizardError } from '../errors/errors.js';
import type { PlanFinding, PlanPath } from '../errors/finding.js';
import { applyFieldEdits } from './field-edits.js';
import { type ParsedPlan, parsePlan } from './parse.js';
import type { KeyType } from './plan.js';
import { readYamlValue } from './yaml-text.js';

const startOnlyFields: readonly unknown[] = ['settings', 'systemd', 'pod'];

/** The smallest part of the plan to leave out for this mistake; undefined if commands depend on it. */
function skippablePath({ path }: PlanFinding): PlanPath | undefined {
  const depth = path[0] === 'members' ? 2 : 1;
  if (!['cluster', 'members'].includes(String(path[0])) || !startOnlyFields.includes(path[depth])) return undefined;
  return path.slice(0, depth + (path[depth] === 'systemd' ? 3 : 2));
}

/** Turns the error of `parsePlanText` into warnings, if it is only about what members read at their start. @throws it otherwise */
export function skipMistakenSettings(error: unknown, text: string, file: string, keyType: KeyType): ParsedPlan {
  const mistakes = error instanceof WizardError ? error.findings.filter(({ severity }) => severity === 'error') : [];
  const paths = mistakes.map(skippablePath).filter((path) => path !== undefined);
  if (mistakes.length === 0 || paths.length < mistakes.length) throw error;
  try {
    const deletions = paths.map((path) => ({ path, value: null }));
    const { plan } = parsePlan(applyFieldEdits(readYamlValue(text), deletions), file, keyType);
    return { plan, warnings: mistakes.map((mistake) => ({ ...mistake, severity: 'warning' })) };
  } catch {
    throw error;
  }
}
