import type { AuthOptions } from '../../operations/apply/scoped/bootstrap.js';
import { bootstrapAuth } from '../../operations/apply/scoped/bootstrap.js';
import type { Plan } from '../../plan/plan.js';
import { openWorkspace } from '../../workspace/workspace.js';
import { confirmLockout, offerClientUsers } from './access/lockout.js';
import type { Context } from './command.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';

export const authOptions = (context: Context, plan: Plan, given: Options<'bootstrap'>): AuthOptions => ({
  force: given.yes === true,
  reviewLockout: (client) => confirmLockout(context, plan, client, given),
});

export async function bootstrapCommand(context: Context, given: Options<'bootstrap'>): Promise<void> {
  if (context.terminal.interactive && given.yes !== true)
    await offerClientUsers(context, await readPlan(context), given);
  const plan = await readPlan(context);
  const result = await bootstrapAuth(openWorkspace(context, plan), authOptions(context, plan, given));
  if (given.json === true) context.terminal.json(result);
}
