// Users whose entries are missing from the plan. That may be an accident, such as checking out an older revision, and a
// revocation is permanent, so only the commands that apply the whole plan revoke them.

import { usersMissingFromPlan } from '../../../access/records/roster.js';
import { WizardError } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { recordPlannedUsers, revokeUsersDeletedFromPlan } from '../../../operations/users/revoke.js';
import type { Plan } from '../../../plan/plan.js';
import type { Context, GlobalOptions } from '../command.js';
import { requireConfirmation } from '../confirm.js';
import { formatNames, printRevokedUsers, userJob } from './reconcile.js';

const describeMissing = (names: readonly string[]): string =>
  `users are missing from the plan, but still have access: ${formatNames(names)}`;

const remedy = (): string => `restore their entries, or revoke their certificates with ${command('apply')}`;

export async function warnOfMissingUsers({ terminal, dir, now }: Context, plan: Plan): Promise<void> {
  const names = await usersMissingFromPlan(plan, dir, now());
  if (names.length > 0)
    terminal.sayOnce(`${terminal.paint('yellow', 'warning:')} ${describeMissing(names)}; ${remedy()}`);
}

/** @throws WizardError `plan-differs` */
export async function requireNoMissingUsers({ dir, now }: Context, plan: Plan): Promise<void> {
  const names = await usersMissingFromPlan(plan, dir, now());
  if (names.length > 0) throw new WizardError('plan-differs', describeMissing(names), { hint: remedy() });
}

/** Asks only at a terminal, because scripts run `apply` without `--yes`. @returns their names @throws WizardError `cancelled` */
export async function confirmMissingUsers(
  context: Context,
  plan: Plan,
  given: GlobalOptions,
): Promise<readonly string[]> {
  const names = await usersMissingFromPlan(plan, context.dir, context.now());
  if (names.length > 0 && context.terminal.interactive)
    await requireConfirmation(
      context,
      given,
      `The plan no longer has ${formatNames(names)}. Revoke their certificates? This can't be undone.`,
    );
  return names;
}

/** Revokes the missing users among `names`, and records the plan's users. Needs DIR's lock. */
export async function updateRoster(context: Context, plan: Plan, names: readonly string[]): Promise<void> {
  const job = userJob(context, plan);
  const revoked = await revokeUsersDeletedFromPlan(job, names);
  await recordPlannedUsers(job);
  if (revoked === undefined) return;
  await printRevokedUsers(context, plan, revoked, 'not in the plan any more');
  context.terminal.say(`to delete them from the store too: ${command('access apply --prune')}`);
}
