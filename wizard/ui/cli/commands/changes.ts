// Prints the differences between the plan and the running cluster.

import { join } from 'node:path';
import type { Verification } from '../../../access/probes/verification.ts';
import type { ApplyStep } from '../../../artifacts/apply.ts';
import { currentJob } from '../../../dir/job.ts';
import { kitFiles, kitsFolder } from '../../../dir/layout.ts';
import type { ChangeSet } from '../../../operations/apply/phases/phase.ts';
import type { Change } from '../../../operations/edits/change.ts';
import { isAutomatic } from '../../../operations/edits/change.ts';
import { isAnyReachable } from '../../../operations/member-state/live.ts';
import type { Plan } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { formatNames, pluralize } from '../../../util/format.ts';
import type { Context } from '../command.ts';
import type { Outcome } from '../layout.ts';
import { hintLine, warningLine } from '../report.ts';
import type { Terminal } from '../terminal.ts';

const marks = { add: ['green', '+'], change: ['yellow', '~'], remove: ['red', '-'] } as const;

/** The maximum width of the subject column, so that one long subject does not widen every line. */
const maxSubjectWidth = 32;

function describeState({ cluster, members }: Plan, { live, added, changes, departures, isIdle }: ChangeSet): string {
  if (isIdle) return `${cluster.name} (not running)`;
  const { serving, list } = live;
  if (!isAnyReachable(live)) return `${cluster.name} (no member responds)`;
  if (serving.length === 0) return `${cluster.name} (not healthy)`;
  // Omit the count: only the plan's members were queried, and the cluster may have others.
  if (departures.length > 0 || changes.some(({ outcome }) => outcome === 'refused')) return cluster.name;
  const size = list?.length ?? members.length - added.length;
  return `${cluster.name} (${serving.length} of ${pluralize(size, 'member')} serving)`;
}

/**
 * Prints the cluster's state, and a line for each change. "!" marks a change that `apply` can't make.
 * @param print - Writes one line, by default to stdout.
 */
export function printChanges(
  terminal: Terminal,
  plan: Plan,
  listed: ChangeSet,
  print = (line: string): void => terminal.finding(line),
): void {
  const { changes } = listed;
  if (changes.length === 0) return;
  print(describeState(plan, listed));
  printChangeLines(terminal, changes, print);
}

export function printChangeLines(
  terminal: Terminal,
  changes: readonly Change[],
  print = (line: string): void => terminal.finding(line),
): void {
  const width = changes.reduce((widest, { subject }) => Math.min(maxSubjectWidth, Math.max(widest, subject.length)), 0);
  for (const change of changes) {
    const [style, mark] = isAutomatic(change) ? marks[change.action] : (['red', '!'] as const);
    print(`  ${terminal.paint(style, mark)} ${change.subject.padEnd(width)}  ${change.effect}`);
  }
}

export function printChangeWarnings(terminal: Terminal, changes: readonly Change[]): void {
  for (const { warning } of changes) if (warning !== undefined) terminal.warnOnce(warning);
}

/**
 * Returns the headline for a cluster that needs no changes. It claims that the cluster matches its plan only if every
 * verification was confirmed.
 */
export function describeMatch({ cluster: { name } }: Plan, verifications: readonly Verification[]): Outcome {
  if (verifications.every(({ outcome }) => outcome === 'confirmed')) return { headline: `${name} matches its plan` };
  return { headline: `no difference between ${name} and its plan was found in what could be verified`, isDone: false };
}

export function sayNewKits({ terminal, dir }: Context, plan: Plan, steps: readonly ApplyStep[]): void {
  const written = steps.filter(({ action }) => action === 'create' || action === 'replace');
  const paths = new Set(written.map(({ artifact }) => artifact.path));
  const names = plan.access.users.map(({ name }) => name).filter((name) => paths.has(kitFiles(name).certificate));
  if (names.length === 0) return;
  if (currentJob() === undefined) {
    terminal.say(`new client kits to hand out, in ${terminal.path(join(dir, kitsFolder))}: ${formatNames(names)}`);
    return;
  }
  terminal.say(`new client kits to hand out: ${formatNames(names)}`);
  const exportLine = command('user export', names.length === 1 ? names.join() : 'NAME');
  terminal.next('in your checkout', command('pull --identity KEY'), exportLine);
}

/** Returns the warnings of these changes, and the hints for those that `printChanges` has marked with "!". */
export const describeRemarks = (terminal: Terminal, changes: readonly Change[]): readonly string[] => [
  ...new Set(changes.flatMap(({ warning }) => (warning === undefined ? [] : warningLine(terminal, warning)))),
  ...new Set(changes.flatMap(({ hint }) => (hint === undefined ? [] : hintLine(terminal, hint)))),
];
