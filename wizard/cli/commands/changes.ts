// Prints the differences between the plan and the running cluster.

import type { Change } from '../../operations/apply/change.js';
import { isAutomatic } from '../../operations/apply/change.js';
import type { PlannedApply } from '../../operations/apply/changes.js';
import type { Plan } from '../../plan/plan.js';
import { pluralize } from '../../text/shown.js';
import type { Terminal } from '../terminal.js';

const marks = { add: ['green', '+'], change: ['yellow', '~'], remove: ['red', '-'] } as const;

/** A longer subject does not push the effects of the others aside. */
const maxSubjectWidth = 32;

function describeState({ cluster, members }: Plan, { live: { serving } }: PlannedApply): string {
  if (serving.length === 0) return `${cluster.name} (no member responds)`;
  return `${cluster.name} (${serving.length} of ${pluralize(members.length, 'member')} serving)`;
}

export function printChanges(terminal: Terminal, plan: Plan, planned: PlannedApply): void {
  const { changes } = planned;
  if (changes.length === 0) return;
  terminal.result(describeState(plan, planned));
  const width = changes.reduce((widest, { subject }) => Math.min(maxSubjectWidth, Math.max(widest, subject.length)), 0);
  for (const change of changes) {
    const [style, mark] = isAutomatic(change) ? marks[change.action] : (['red', '!'] as const);
    terminal.finding(`  ${terminal.paint(style, mark)} ${change.subject.padEnd(width)}  ${change.effect}`);
  }
}

export function printChangeWarnings(terminal: Terminal, changes: readonly Change[]): void {
  for (const { warning } of changes) if (warning !== undefined) terminal.warnOnce(warning);
}
