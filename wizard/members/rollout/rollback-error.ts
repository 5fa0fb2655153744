// The error of a rollout in which members failed to start, and were rolled back.

import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { MemberFacts } from '../runtime/driver.ts';
import { findPlanField, formatPlannedSetting } from '../runtime/setting-texts.ts';

export interface Rollback {
  /** The names of the members that were rolled back. */
  readonly members: readonly string[];
  /** Says why they failed, and whether the rollback worked. */
  readonly summary: string;
}

/** Returns what was rolled back, if `error` reports a rollback. */
export const rollbackOf = (error: unknown): Rollback | undefined =>
  error instanceof WizardError ? (error.details.rollback as Rollback | undefined) : undefined;

/**
 * Names the settings that the plan has, and that the members of a rollback lack. The next rollout would install them
 * again.
 * @returns One line, or none if no setting differs.
 */
export function describeRemainingEdits(plan: Plan, facts: readonly MemberFacts[], { members }: Rollback): string[] {
  const fields = facts
    .filter(({ member }) => members.includes(member.name))
    .flatMap(({ member, host }) =>
      (host?.settingChanges ?? []).map((change) => {
        const field = findPlanField(plan, member, change);
        return field === undefined ? formatPlannedSetting(change) : `${field}: ${change.planned ?? 'empty'}`;
      }),
    );
  return fields.length === 0 ? [] : [`the plan still has ${[...new Set(fields)].join('; ')}`];
}

/** @param facts - The state of the hosts before the rollout. */
export function rollbackError(
  plan: Plan,
  facts: readonly MemberFacts[],
  rollback: Rollback,
  cause: WizardError,
): WizardError {
  const remaining = describeRemainingEdits(plan, facts, rollback);
  const remedy = remaining.length === 0 ? 'fix the cause above' : 'correct the plan, or fix the cause above';
  const hint = `${remedy}; then run the same command again`;
  return new WizardError(cause.code, [rollback.summary, ...remaining].join('\n'), { cause, hint, rollback });
}
