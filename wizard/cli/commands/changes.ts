// Prints the differences between the plan and the running cluster.

import type { PlannedApply } from '../../operations/apply/changes.js';
import type { Change } from '../../operations/edits/change.js';
import { isAutomatic } from '../../operations/edits/change.js';
import type { Plan } from '../../plan/plan.js';
import type { Verification } from '../../probes/verification.js';
import { pluralize } from '../../util/format.js';
import type { Outcome } from '../layout.js';
import type { Terminal } from '../terminal.js';

const marks = { add: ['green', '+'], change: ['yellow', '~'], remove: ['red', '-'] } as const;

/** A longer subject does not push the effects of the others aside. */
const maxSubjectWidth = 32;

function describeState({ cluster, members }: Plan, { live: { serving, list }, added, changes }: PlannedApply): string {
  if (serving.length === 0) return `${cluster.name} (no member responds)`;
  // Only the plan's members were asked, and a refused plan may not describe them.
  if (changes.some(({ outcome }) => outcome === 'refused')) return cluster.name;
  const size = list?.length ?? members.length - added.length;
  return `${cluster.name} (${serving.length} of ${pluralize(size, 'member')} serving)`;
}

/** @param print by default, to stdout */
export function printChanges(
  terminal: Terminal,
  plan: Plan,
  planned: PlannedApply,
  print = (line: string): void => terminal.finding(line),
): void {
  const { changes } = planned;
  if (changes.length === 0) return;
  print(describeState(plan, planned));
  const width = changes.reduce((widest, { subject }) => Math.min(maxSubjectWidth, Math.max(widest, subject.length)), 0);
  for (const change of changes) {
    const [style, mark] = isAutomatic(change) ? marks[change.action] : (['red', '!'] as const);
    print(`  ${terminal.paint(style, mark)} ${change.subject.padEnd(width)}  ${change.effect}`);
  }
}

export function printChangeWarnings(terminal: Terminal, changes: readonly Change[]): void {
  for (const { warning } of changes) if (warning !== undefined) terminal.warnOnce(warning);
}

/** Says how to achieve the changes that `printChanges` has marked with "!". */
export function printChangeHints(terminal: Terminal, changes: readonly Change[]): void {
  for (const hint of new Set(changes.flatMap((change) => change.hint ?? []))) terminal.hint(hint);
}

/** The headline for a cluster without changes. It matches its plan only if nothing is unverified or refuted. */
export function describeMatch({ cluster: { name } }: Plan, verifications: readonly Verification[]): Outcome {
  if (verifications.every(({ outcome }) => outcome === 'confirmed')) return { headline: `${name} matches its plan` };
  return { headline: `no difference between ${name} and its plan was found in what could be verified`, isDone: false };
}
