import assert from 'node:assert/strict';
import { verificationsJson } from '../../../access/probes/verification.ts';
import { isAdopted } from '../../../dir/adoption.ts';
import { runPhases } from '../../../operations/apply/apply.ts';
import type { AuthOptions } from '../../../operations/apply/auth-review.ts';
import { startAuthReview } from '../../../operations/apply/auth-review.ts';
import type { Plan } from '../../../plan/plan.ts';
import { usageError } from '../../../util/errors/usage.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import type { CommandResult } from '../result.ts';
import { reviewLockout } from './access/lockout.ts';
import { prepareAccessPart } from './access/part.ts';
import { sayNewKits } from './changes.ts';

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
  if ((given.clients ?? given.lockOut) !== undefined && !(await isAdopted(context.dirState)))
    throw usageError('--clients and --lock-out have no effect: they are for an adopted cluster', 'omit them');
  const { workspace, revoke } = await prepareAccessPart(context, given);
  context.terminal.holdMessages();
  const review = startAuthReview(
    workspace,
    authOptions({ ...context, edited: workspace.edited }, workspace.plan, given),
  );
  const applied = await runPhases(workspace, { job: 'bootstrap', revoke, access: review.options });
  assert(applied.access);
  const result = await review.conclude(applied.workspace, applied.access);
  sayNewKits(context, applied.workspace.plan, applied.steps);
  const { verifications } = result;
  return {
    json: () => ({ ...result, verifications: verificationsJson(verifications) }),
    summary: { headline: 'users, roles and auth are up to date', verifications },
  };
}
