import { cached } from '../cached.js';
import { type PlanFinding, refused } from '../finding.js';
import { accessChecks, authorityChecks, userChecks } from './access-checks.js';
import { cipherPairs } from './cipher-suites.js';
import { duplicateNames, memberChecks } from './member-checks.js';
import { type Check, partsOf } from './parts.js';
import type { Plan } from './plan.js';
import { portalChecks } from './portal-check.js';
import { settingsChecks } from './settings-checks.js';
import { planShape } from './shape.js';
import { checked, type PlanSource, planRefused, readSource, valueSource } from './source.js';
import { upkeepChecks } from './upkeep-checks.js';
import { planVersion } from './values.js';

/** A valid plan and its warnings. */
export interface ReadPlan {
  readonly plan: Plan;
  readonly warnings: readonly PlanFinding[];
}

const checks: readonly Check[] = [
  ...memberChecks,
  ...settingsChecks,
  ...authorityChecks,
  cipherPairs,
  ({ profiles }) => duplicateNames(profiles, false),
  ...accessChecks,
  ...userChecks,
  ...portalChecks,
  ...upkeepChecks,
];

function versionFinding(value: unknown): PlanFinding | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    const hint = 'a plan needs version, cluster.name and members; quorate init creates one';
    return refused([], value === null || value === undefined ? 'is empty' : 'is not a plan', hint);
  }
  const version: unknown = (value as { version?: unknown }).version;
  if (typeof version !== 'number' || version <= planVersion) return undefined;
  const what = `plan version ${version} is newer than the version that this quorate supports (${planVersion})`;
  return refused(['version'], what, 'update quorate');
}

/** @throws WizardError `plan-refused` with all mistakes */
export function parseSource(source: PlanSource): ReadPlan {
  const unreadable = versionFinding(source.value);
  if (unreadable !== undefined) throw planRefused(source.file, [source.located(unreadable)]);
  const parts = partsOf(source.value);
  const { value: plan, warnings } = checked(
    source,
    planShape,
    checks.flatMap((check) => check(parts)),
  );
  return { plan, warnings };
}

/**
 * Parses the text of a plan file.
 *
 * @param file its name, for messages
 * @throws WizardError `plan-refused` with all mistakes
 */
export const parsePlanText = cached((text: string, file: string): ReadPlan => parseSource(readSource(text, file)));

/** Does the same for a value, such as answers. */
export const parsePlan = (value: unknown, name: string): ReadPlan => parseSource(valueSource(value, name));
