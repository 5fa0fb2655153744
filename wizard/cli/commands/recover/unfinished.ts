import { command } from '../../../errors/hints.js';
import { findUnfinishedRecovery } from '../../../operations/recovery/unfinished.js';
import type { Plan } from '../../../plan/plan.js';
import type { Context } from '../command.js';

export async function warnOfUnfinishedRecovery(
  context: Context,
  plan: Plan,
  absent?: readonly string[],
): Promise<void> {
  const what = await findUnfinishedRecovery(plan, context, absent);
  if (what !== undefined) context.terminal.warn(`${what}; to repair it: ${command('recover')}`);
}
