// Expresses host requirements as data, and evaluates them against a host's report, whose lines are `KEY VALUE`.
// templates/host/requirements.sh implements the same evaluation for installers.

import type { Finding } from '../../../util/errors/finding.ts';
import { readFactLines } from '../ssh/fact-lines.ts';

/** A test of one key in a host's report. It holds if any of the key's values passes or, if negated, if none does. */
export interface Condition {
  readonly key: string;
  readonly test: 'equals' | 'starts' | 'below' | 'among' | 'outside';
  readonly operand: string;
  readonly isNegated: boolean;
}

/**
 * A rule that a host must not violate. In `what` and `hint`, `{KEY}` is replaced with the key's values, and
 * `{KEY/1000}` with its value divided by 1000.
 */
export interface HostRequirement extends Finding {
  /** A warning does not stop the installation. */
  readonly severity: 'error' | 'warning';
  /** The requirement is violated if all of these conditions hold. */
  readonly when: readonly Condition[];
  /** The plan field whose edit caused the violation, if that is certain. */
  readonly field?: string;
  /** Whether it concerns the release, and so is reported once for all hosts. */
  readonly isGeneral?: boolean;
}

const conditionOf =
  (test: Condition['test']) =>
  (key: string, operand: string | number): Condition => ({ key, test, operand: String(operand), isNegated: false });

export const equals = conditionOf('equals');
export const startsWith = conditionOf('starts');
/** Compares integers, or versions such as 3.5.9 and 3.5.10. */
export const below = conditionOf('below');
/** Creates a condition that holds if the key has one of `values`, which must not contain spaces. */
export const among = (key: string, values: readonly string[]): Condition => conditionOf('among')(key, values.join(' '));
export const outside = (key: string, values: readonly string[]): Condition =>
  conditionOf('outside')(key, values.join(' '));
export const has = (key: string): Condition => startsWith(key, '');
export const not = (condition: Condition): Condition => ({ ...condition, isNegated: !condition.isNegated });
export const atLeast = (key: string, limit: string | number): Condition[] => [has(key), not(below(key, limit))];

const requirementOf =
  (severity: HostRequirement['severity']) =>
  (when: readonly Condition[], what: string, hint?: string): HostRequirement => ({ severity, when, what, hint });

export const refuseIf = requirementOf('error');
export const warnIf = requirementOf('warning');

export const onlyIf = (conditions: readonly Condition[], requirements: readonly HostRequirement[]): HostRequirement[] =>
  requirements.map((each) => ({ ...each, when: [...conditions, ...each.when] }));

function isBelow(value: string, limit: string): boolean {
  const parts = value.split('.').map((part) => Number.parseInt(part, 10));
  const differences = limit.split('.').map((part, at) => (parts[at] || 0) - Number(part));
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}

function testOf({ test, operand }: Condition): (value: string) => boolean {
  switch (test) {
    case 'equals':
      return (value) => value === operand;
    case 'starts':
      return (value) => value.startsWith(operand);
    case 'below':
      return (value) => isBelow(value, operand);
    case 'among':
    case 'outside': {
      const listed = new Set(operand.split(' '));
      return (value) => listed.has(value) === (test === 'among');
    }
  }
}

/**
 * Returns the requirements that a host's report violates, with the host's values filled into their texts. A member's
 * setting is tested with its variable name as the key, such as `ETCD_NAME`.
 */
export function findViolations<Requirement extends HostRequirement>(
  requirements: readonly Requirement[],
  report: string,
): Requirement[] {
  const { all } = readFactLines(report.replace(/^setting (\w+)="?(.*?)"?$/gm, '$1 $2'));
  const valuesOf = (key: string): string[] => [...new Set(all(key))].filter((value) => value !== '');
  const holds = (condition: Condition): boolean =>
    valuesOf(condition.key).some(testOf(condition)) !== condition.isNegated;
  const fill = (text: string): string =>
    text.replace(/\{([A-Za-z_-]+)(?:\/(\d+))?\}/g, (_, key: string, unit: string | undefined) =>
      unit === undefined ? valuesOf(key).join(', ') : (Number(valuesOf(key)[0]) / Number(unit)).toFixed(1),
    );
  return requirements
    .filter(({ when }) => when.every(holds))
    .map((each) => ({ ...each, what: fill(each.what), hint: each.hint && fill(each.hint) }));
}

/**
 * Serializes requirements for requirements.sh. Each becomes one line per condition, followed by a line with its
 * severity and texts. Fields are separated by tabs.
 */
export const renderRequirements = (requirements: readonly HostRequirement[]): string =>
  requirements
    .flatMap(({ when, severity, what, hint = '' }) => [
      ...when.map(({ key, test, operand, isNegated }) => [isNegated ? 'unless' : 'if', key, test, operand]),
      [severity, what, hint],
    ])
    .map((fields) => `${fields.map((field) => field.replace(/[\t\n]/g, ' ')).join('\t')}\n`)
    .join('');
