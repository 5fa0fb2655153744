// After a command has set an end date, says what enforces it, offers to schedule upkeep, or warns. The dates are found
// by comparing DIR before and after the command, so no command has to report its own.

import { AsyncLocalStorage } from 'node:async_hooks';
import { type ExitCode, WizardError } from '../errors/errors.js';
import { command } from '../errors/hints.js';
import { validPlan } from '../operations/guard.js';
import {
  type EndDate,
  type EnforcementGap,
  endDateKey,
  enforcementWarning,
  listEndDates,
  observeEnforcement,
  plannedEndDates,
  scheduleUpkeep,
} from '../operations/timer/grant-expiry.js';
import { canManageTimers } from '../operations/timer/timer.js';
import { openWorkspace } from '../workspace.js';
import type { Context } from './command.js';
import { reportError } from './report.js';

export interface EndDateOptions {
  /** The command's name, such as `user grant`. */
  readonly name: string;
  /** Whether the command may ask a question if there is a terminal. */
  readonly mayAsk: boolean;
}

/** The commands that are about the whole plan, including dates that were written there by hand and stay pending. */
const coversPlan: readonly string[] = ['init', 'apply'];

/** The commands whose output continues after the result, so that a note can't be indented below its headline. */
const endsWithInstructions: readonly string[] = ['init', 'invite'];

/** Set while a command is watched. The commands that it runs, such as the wizard's `deploy`, leave the report to it. */
const watched = new AsyncLocalStorage<true>();

async function offerUpkeep(context: Context, { what }: EnforcementGap): Promise<void> {
  const { terminal, signal } = context;
  const { confirm } = await import('./prompts/ask.js');
  terminal.say(`\nSo far, ${what}. Upkeep does that, and also saves backups and renews certificates.`);
  if (!(await confirm('Schedule upkeep with a systemd timer on this machine?'))) return;
  try {
    await context.run(scheduleUpkeep);
  } catch (error) {
    // The command that set the date has succeeded, and keeps its exit code.
    if (signal.aborted) throw error;
    reportError(terminal, error);
  }
}

async function reportEndDates(
  context: Context,
  isNew: (date: EndDate) => boolean,
  options: EndDateOptions,
): Promise<void> {
  const { terminal } = context;
  const plan = await validPlan(context);
  const dates = plan === undefined ? [] : (await listEndDates(plan, context)).filter(isNew);
  if (plan === undefined || dates.length === 0) return;
  const { gap, notes } = await observeEnforcement(openWorkspace(context, plan), dates);
  terminal.releaseMessages();
  if (gap !== undefined) terminal.dropNextStep(command(...scheduleUpkeep));
  const asks = options.mayAsk && terminal.interactive && terminal.isOnScreen;
  if (asks && gap?.needsScheduler && (await canManageTimers())) {
    await offerUpkeep(context, gap);
    return reportEndDates(context, isNew, { ...options, mayAsk: false });
  }
  if (!endsWithInstructions.includes(options.name)) for (const note of notes) terminal.say(`  ${note}`);
  else if (notes.length > 0) terminal.say(`\n${notes.join('\n')}`);
  if (gap !== undefined) terminal.warn(enforcementWarning(gap));
}

/** A damaged history or state file must not fail a command that did not need it. `status` reports such files. */
function unlessDamaged(error: unknown): void {
  if (!(error instanceof WizardError) || error.code === 'cancelled') throw error;
}

/**
 * Runs a command, and then reports on the end dates that it has set, even if it failed afterwards. The caller must not
 * hold DIR's lock, which the timer's first run needs.
 */
export async function watchEndDates(
  context: Context,
  options: EndDateOptions,
  run: () => Promise<ExitCode>,
): Promise<ExitCode> {
  if (watched.getStore()) return run();
  const startedAt = context.now().getTime();
  const before = await validPlan(context);
  const planned = new Set((before === undefined ? [] : plannedEndDates(before.access)).map(endDateKey));
  const wasSet = (date: EndDate): boolean =>
    date.appliedAt === undefined ? !planned.has(endDateKey(date)) : date.appliedAt >= startedAt;
  const code = await watched.run(true, run).catch(async (error: unknown) => {
    if (!context.signal.aborted)
      await reportEndDates(context, wasSet, { ...options, mayAsk: false }).catch(() => undefined);
    throw error;
  });
  const isNew = (date: EndDate): boolean =>
    wasSet(date) || (coversPlan.includes(options.name) && date.appliedAt === undefined);
  await reportEndDates(context, isNew, options).catch(unlessDamaged);
  return code;
}
