import type { Plan } from '../../../plan/plan.js';
import { membersAwaitingRebuild } from '../../../workspace/rebuild-record.js';
import type { Context } from '../command.js';

export async function warnOfUnfinishedRecovery({ terminal, dir, flag }: Context, plan: Plan): Promise<void> {
  const names = (await membersAwaitingRebuild(plan, dir)).map(({ name }) => name);
  if (names.length > 0)
    terminal.warn(
      `an interrupted recovery has taken ${names.join(', ')} out of the plan; to finish it: quorate recover${flag}`,
    );
}
