import { memoizeRecent } from '../util/cached.ts';
import { errorFinding, type PlanFinding } from '../util/errors/finding.ts';
import { valueAt } from '../util/input.ts';
import { accessChecks, authorityChecks, userChecks } from './access-checks.ts';
import { checkCipherSuites } from './cipher-suites.ts';
import { isMapping } from './differences.ts';
import { checkDuplicateNames, memberChecks } from './member-checks.ts';
import { checkMlDsa } from './ml-dsa-checks.ts';
import { extractPlanParts, type PlanCheck } from './parts.ts';
import type { KeyType, Plan } from './plan.ts';
import { portalChecks } from './portal-check.ts';
import { runtimeChecks } from './runtime-checks.ts';
import { planSchema } from './schema.ts';
import { settingsChecks } from './settings-checks.ts';
import { invalidPlanError, type PlanSource, readPlanSource, sourceFromValue, validateSource } from './source.ts';
import { upkeepChecks } from './upkeep-checks.ts';
import { defaultPki, planVersion } from './values.ts';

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
