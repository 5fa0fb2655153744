import type { AuthOptions } from '../../operations/apply/scoped/bootstrap.js';
import { bootstrapAuth } from '../../operations/apply/scoped/bootstrap.js';
import type { Plan } from '../../plan/plan.js';
import { verificationsJson } from '../../probes/verification.js';
import { openWorkspace } from '../../workspace.js';
import type { Options } from '../catalogue/options.js';
import type { Context } from '../command.js';
import type { CommandResult } from '../result.js';
import { reviewLockout } from './access/lockout.js';
import { readPlan } from './plan-file.js';

export const authOptions = (context: Context, plan: Plan, given: Options<'bootstrap'>): AuthOptions => ({
  force: given.yes === true,
  async reviewLockout(client) {
    // The review has to appear before auth is enabled, and not below the result.
    context.terminal.releaseMessages();
    const reviewed = await reviewLockout(context, plan, client, given);
    context.terminal.holdMessages();
    return reviewed;
  },
});

export async function bootstrapCommand(context: Context, given: Options<'bootstrap'>): Promise<CommandResult> {
  const plan = await readPlan(context);
  context.terminal.holdMessages();
  const result = await bootstrapAuth(openWorkspace(context, plan), authOptions(context, plan, given));
  const { verifications } = result;
  return {
    json: () => ({ ...result, verifications: verificationsJson(verifications) }),
    summary: { headline: 'users, roles and auth are up to date', verifications },
  };
}
