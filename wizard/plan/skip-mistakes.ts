// A mistake in the plan must not stop a backup or a revocation that does not need the mistaken part.

import { WizardError } from '../errors/errors.js';
import type { PlanFinding, PlanPath } from '../errors/finding.js';
import { applyFieldEdits, type FieldEdit } from './field-edits.js';
import { type ParsedPlan, parsePlan } from './parse.js';
import type { KeyType } from './plan.js';
import { readYamlValue } from './yaml-text.js';

export interface UsablePlan extends ParsedPlan {
  /** Set if its warnings would stop `apply`. */
  readonly hasMistakes?: true;
  /** Set if entries under `access` were left out. A command that edits them has to throw it. */
  readonly accessError?: unknown;
}

const startOnlyFields: readonly unknown[] = ['settings', 'systemd', 'pod', 'cipherSuites'];

/** The part of the plan to leave out for a mistake in what members read at their start. */
function settingsPath(path: PlanPath): PlanPath | undefined {
  const depth = path[0] === 'members' ? 2 : 1;
  if (!['cluster', 'members'].includes(String(path[0])) || !startOnlyFields.includes(path[depth])) return undefined;
  if (path[depth] === 'cipherSuites') return path.slice(0, depth + 1);
  return path.slice(0, depth + (path[depth] === 'systemd' ? 3 : 2));
}

/** The user, role or section to leave out. The settings for backups are never skipped, because they include encryption. */
function tolerablePath(path: PlanPath): PlanPath | undefined {
  if (path[0] === 'access') return path.slice(0, 3);
  if (path[0] === 'portal') return ['portal'];
  return path.join('.') === 'upkeep.onHosts' ? path : settingsPath(path);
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
  /** Also skips mistakes in users, roles and the portal. */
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
      const lacksAccess = deletions.some(({ path }) => path[0] === 'access');
      return { plan, warnings, hasMistakes: true, ...(lacksAccess && { accessError: error }) };
    } catch (remaining) {
      const path = partOf(mistakesIn(remaining)[0]?.path ?? []);
      if (path === undefined) break;
      deletions.push({ path, value: null });
    }
  }
  throw error;
}
