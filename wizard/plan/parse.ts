import { memoizeRecent } from '../util/cached.ts';
import { errorFinding, formatPlanFinding, type PlanFinding, type PlanPath } from '../util/errors/finding.ts';
import { valueAt } from '../util/input.ts';
import { accessChecks, authorityChecks, userChecks } from './access-checks.ts';
import { checkCipherSuites } from './cipher-suites.ts';
import { withoutRemovedEntries } from './departures.ts';
import { isMapping } from './differences.ts';
import { checkDuplicateNames, memberChecks } from './member-checks.ts';
import { findMemberMistakes, type MemberMistake } from './member-mistakes.ts';
import { checkMlDsa } from './ml-dsa-checks.ts';
import { extractPlanParts, type PlanCheck, type PlanParts } from './parts.ts';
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

/** Fills in an omitted `pki.keyType`. Leaves invalid values for the schema to report. */
function withKeyType(source: PlanSource, keyType: KeyType): PlanSource {
  const { value } = source;
  const pki = valueAt(value, 'pki') ?? {};
  if (!isMapping(value) || !isMapping(pki) || (valueAt(pki, 'keyType') ?? undefined) !== undefined) return source;
  return { ...source, value: { ...value, pki: { ...pki, keyType } } };
}

/** Entries with `removed` shift the positions of the members after them. */
function pathInFile({ members }: PlanParts, path: PlanPath): PlanPath {
  const [section, at, ...rest] = path;
  const entry = section === 'members' && typeof at === 'number' ? members[at] : undefined;
  return entry === undefined ? path : [...entry.path, ...rest];
}

/** A plan that commands can work with, although `doctor` may find errors in its members' files. */
export interface OpenedPlan extends ParsedPlan {
  readonly file: string;
  /** These errors. `warnings` has them too. */
  readonly mistakes: readonly MemberMistake[];
}

/** Lists a mistake that several members have in common only once. */
function mergeMistakes(mistakes: readonly MemberMistake[]): PlanFinding[] {
  const findings = mistakes.map(({ member, ...finding }) => [formatPlanFinding(finding), finding] as const);
  return [...new Map(findings).values()];
}

/**
 * Reads a plan that may be in use. Only a plan that is to be applied also needs `refuseNewMistakes`.
 * @param keyType - The key type to use if the plan names none. For a DIR, pass the result of `readDirKeyType`.
 * @throws {@link WizardError} `plan-refused` listing all problems
 */
export function openPlanSource(given: PlanSource, keyType: KeyType = defaultPki.keyType): OpenedPlan {
  const source = withKeyType(given, keyType);
  const unreadable = versionFinding(source.value);
  if (unreadable !== undefined) throw invalidPlanError(source.file, [source.located(unreadable)]);
  const parts = extractPlanParts(source.value);
  const { value, warnings } = validateSource(
    source,
    planSchema,
    checks.flatMap((check) => check(parts)),
  );
  const plan = withoutRemovedEntries(value);
  const mistakes = findMemberMistakes(plan).map((mistake) => ({
    ...mistake,
    ...source.located({ ...mistake, path: pathInFile(parts, mistake.path) }),
  }));
  const asWarnings = mergeMistakes(mistakes).map((mistake) => ({ ...mistake, severity: 'warning' as const }));
  return { plan, warnings: [...warnings, ...asWarnings], file: source.file, mistakes };
}

const openText = memoizeRecent(
  (text: string, file: string, keyType: KeyType): OpenedPlan => openPlanSource(readPlanSource(text, file), keyType),
);

/**
 * Like `openPlanSource`, for the text of a plan file.
 * @param file - The file's name, for messages.
 */
export const openPlanText = (text: string, file: string, keyType: KeyType = defaultPki.keyType): OpenedPlan =>
  openText(text, file, keyType);

/**
 * Refuses a plan for whose members `doctor` would report an error. A mistake that the same member has in the applied plan
 * remains a warning, so that a rule which a later release adds never keeps a cluster from revoking access or restoring.
 * @throws {@link WizardError} `plan-refused` listing the new mistakes
 */
export function refuseNewMistakes({ plan, warnings, file, mistakes }: OpenedPlan, applied?: Plan): ParsedPlan {
  const known = applied === undefined || mistakes.length === 0 ? [] : findMemberMistakes(applied);
  const added = mistakes.filter(
    ({ member, path, what }) =>
      !known.some((old) => old.member === member && old.what === what && old.path.at(-1) === path.at(-1)),
  );
  if (added.length > 0) throw invalidPlanError(file, mergeMistakes(added));
  return { plan, warnings };
}

/**
 * Parses the text of a new cluster's plan.
 * @throws {@link WizardError} `plan-refused` listing all problems
 */
export const parsePlanText = (text: string, file: string, keyType?: KeyType): ParsedPlan =>
  refuseNewMistakes(openPlanText(text, file, keyType));

/** Leaves out what a parsed plan has beyond the fields of the file. */
function withFileFields(value: unknown): unknown {
  if (!isMapping(value)) return value;
  const { awaitsCompaction, removedMembers, ...fields } = value;
  return fields;
}

/** Like `parsePlanText`, for an already parsed value such as the wizard's answers. */
export const parsePlan = (value: unknown, name: string, keyType?: KeyType): ParsedPlan =>
  refuseNewMistakes(openPlanSource(sourceFromValue(withFileFields(value), name), keyType));

/** Like `parsePlan`, for an edit of an existing cluster's plan. */
export const parseEditedPlan = (edited: unknown, applied: Plan): ParsedPlan =>
  refuseNewMistakes(openPlanSource(sourceFromValue(withFileFields(edited), 'the plan')), applied);
