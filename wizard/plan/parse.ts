import { memoizeRecent } from '../util/cached.js';
import { errorFinding, type PlanFinding } from '../util/errors/finding.js';
import { valueAt } from '../util/input.js';
import { accessChecks, authorityChecks, userChecks } from './access-checks.js';
import { checkCipherSuites } from './cipher-suites.js';
import { isMapping } from './differences.js';
import { checkDuplicateNames, memberChecks } from './member-checks.js';
import { checkMlDsa } from './ml-dsa-checks.js';
import { extractPlanParts, type PlanCheck } from './parts.js';
import type { KeyType, Plan } from './plan.js';
import { portalChecks } from './portal-check.js';
import { runtimeChecks } from './runtime-checks.js';
import { planSchema } from './schema.js';
import { settingsChecks } from './settings-checks.js';
import { invalidPlanError, type PlanSource, readPlanSource, sourceFromValue, validateSource } from './source.js';
import { upkeepChecks } from './upkeep-checks.js';
import { defaultPki, planVersion } from './values.js';

/** A valid plan and its warnings. */
export interface ParsedPlan {
  readonly plan: Plan;
  readonly warnings: readonly PlanFinding[];
}

const checks: readonly PlanCheck[] = [
  ...memberChecks,
  ...settingsChecks,
  ...runtimeChecks,
  ...authorityChecks,
  checkCipherSuites,
  checkMlDsa,
  ({ profiles }) => checkDuplicateNames(profiles, false),
  ...accessChecks,
  ...userChecks,
  ...portalChecks,
  ...upkeepChecks,
];

function versionFinding(value: unknown): PlanFinding | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    const hint = 'a plan needs version, cluster.name and members; quorate init creates one';
    return errorFinding([], value === null || value === undefined ? 'is empty' : 'is not a plan', hint);
  }
  const version: unknown = (value as { version?: unknown }).version;
  if (typeof version !== 'number' || version <= planVersion) return undefined;
  const what = `plan version ${version} is newer than the version that this quorate supports (${planVersion})`;
  return errorFinding(['version'], what, 'update quorate');
}

/** @throws {@link WizardError} `plan-refused` listing all problems */
export function parsePlanSource(source: PlanSource): ParsedPlan {
  const unreadable = versionFinding(source.value);
  if (unreadable !== undefined) throw invalidPlanError(source.file, [source.located(unreadable)]);
  const parts = extractPlanParts(source.value);
  const { value: plan, warnings } = validateSource(
    source,
    planSchema,
    checks.flatMap((check) => check(parts)),
  );
  return { plan, warnings };
}

/** Fills in an omitted `pki.keyType`. Leaves invalid values for the schema to report. */
function withKeyType(source: PlanSource, keyType: KeyType): PlanSource {
  const { value } = source;
  const pki = valueAt(value, 'pki') ?? {};
  if (!isMapping(value) || !isMapping(pki) || (valueAt(pki, 'keyType') ?? undefined) !== undefined) return source;
  return { ...source, value: { ...value, pki: { ...pki, keyType } } };
}

const parseText = memoizeRecent(
  (text: string, file: string, keyType: KeyType): ParsedPlan =>
    parsePlanSource(withKeyType(readPlanSource(text, file), keyType)),
);

/**
 * Parses the text of a plan file.
 * @param file - The file's name, for messages.
 * @param keyType - The key type to use if the plan names none. For a DIR, pass the result of `readDirKeyType`.
 * @throws {@link WizardError} `plan-refused` listing all problems
 */
export const parsePlanText = (text: string, file: string, keyType: KeyType = defaultPki.keyType): ParsedPlan =>
  parseText(text, file, keyType);

/** Like `parsePlanText`, for an already parsed value such as the wizard's answers. */
export const parsePlan = (value: unknown, name: string, keyType: KeyType = defaultPki.keyType): ParsedPlan =>
  parsePlanSource(withKeyType(sourceFromValue(value, name), keyType));
