// A mistake in the plan must not stop a backup or a revocation that does not need the mistaken part.

import { WizardError } from '../errors/errors.js';
import type { PlanFinding, PlanPath } from '../errors/finding.js';
import { applyFieldEdits, type FieldEdit } from './field-edits.js';
import { type ParsedPlan, parsePlan } from './parse.js';
import type { KeyType } from './plan.js';
import { readYamlValue } from './yaml-text.js';

export interface UsablePlan extends ParsedPlan {
  /** Set if the plan has mistakes: their error, and the sections from which something was left out. */
  readonly skipped?: { readonly error: unknown; readonly sections: readonly unknown[] };
}

const startOnlyFields: readonly unknown[] = ['settings', 'systemd', 'pod', 'cipherSuites'];

/** For a mistake in the settings that members read at their start, returns the part of the plan to leave out. */
function settingsPath(path: PlanPath): PlanPath | undefined {
  const depth = path[0] === 'members' ? 2 : 1;
  if (!['cluster', 'members'].includes(String(path[0])) || !startOnlyFields.includes(path[depth])) return undefined;
  if (path[depth] === 'cipherSuites') return path.slice(0, depth + 1);
  return path.slice(0, depth + (path[depth] === 'systemd' ? 3 : 2));
}

const issuingFields: readonly unknown[] = [
  'keyType',
  'caDays',
  'intermediateDays',
  'certDays',
  'longLived',
  'organization',
  'profiles',
];

/** For a mistake that concerns only new certificates, returns the field to leave out. */
function issuingPath(path: PlanPath): PlanPath | undefined {
  if (path[0] === 'pki' && issuingFields.includes(path[1])) return path.slice(0, 2);
  return path[0] === 'members' && path[2] === 'keyType' ? path.slice(0, 3) : undefined;
}

/** A member's key type counts as a part of `pki`. */
const sectionOf = (path: PlanPath): unknown => (issuingPath(path) === undefined ? path[0] : 'pki');

/**
 * Returns the user, role, section or field that a tolerant command leaves out for a mistake, or undefined if it can't
 * skip that mistake.
 */
function tolerablePath(path: PlanPath): PlanPath | undefined {
  if (path[0] === 'access') return path.slice(0, 3);
  if (path[0] === 'portal' || path[0] === 'upkeep') return path.slice(0, 1);
  return issuingPath(path) ?? settingsPath(path);
}

/** An unknown role gives no access, so the entry that names it can stay as it is. */
const isAboutRoleName = ({ path }: PlanFinding): boolean =>
  path.slice(2).some((step) => step === 'roles' || step === 'until');

const mistakesIn = (error: unknown): readonly PlanFinding[] =>
  error instanceof WizardError ? error.findings.filter(({ severity }) => severity === 'error') : [];

const maxSkippedParts = 20;

interface SkipOptions {
  readonly text: string;
  readonly file: string;
  readonly keyType: KeyType;
  /** Also skips mistakes in users, roles, the portal, upkeep and the fields for new certificates. */
  readonly isTolerant: boolean;
}

/**
 * Turns the error of `parsePlanText` into warnings, by leaving out one mistaken part after another.
 * @throws that error if a part can't be left out
 */
export function skipMistakes(error: unknown, { text, file, keyType, isTolerant }: SkipOptions): UsablePlan {
  const partOf = isTolerant ? tolerablePath : settingsPath;
  const isIgnored = isTolerant ? isAboutRoleName : undefined;
  const warnings = mistakesIn(error).map((mistake): PlanFinding => ({ ...mistake, severity: 'warning' }));
  if (warnings.length === 0 || !warnings.every(({ path }) => partOf(path))) throw error;
  const deletions: FieldEdit[] = [];
  while (deletions.length <= maxSkippedParts) {
    try {
      const { plan } = parsePlan(applyFieldEdits(readYamlValue(text), deletions), file, keyType, isIgnored);
      return { plan, warnings, skipped: { error, sections: deletions.map(({ path }) => sectionOf(path)) } };
    } catch (remaining) {
      const path = partOf(mistakesIn(remaining)[0]?.path ?? []);
      if (path === undefined) break;
      deletions.push({ path, value: null });
    }
  }
  throw error;
}
