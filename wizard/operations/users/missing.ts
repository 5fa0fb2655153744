// Users whose entries are missing from the plan. That may be an accident, such as checking out an older revision, and a
// revocation is permanent, so only the commands that apply the whole plan revoke them.

import { usersMissingFromPlan } from '../../access/records/roster.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import type { Plan } from '../../plan/plan.js';
import type { Session } from '../../workspace/session.js';
import { formatNames, printRevokedUsers, userJob } from './reconcile-report.js';
import { recordPlannedUsers, revokeUsersDeletedFromPlan } from './revoke.js';

const describeMissing = (names: readonly string[]): string =>
  `users are missing from the plan, but still have access: ${formatNames(names)}`;

const remedy = (): string => `restore their entries, or revoke their certificates with ${command('apply')}`;

export async function warnOfMissingUsers({ report, dir, now }: Session, plan: Plan): Promise<void> {
  const names = await usersMissingFromPlan(plan, dir, now());
  if (names.length > 0) report.warnOnce(`${describeMissing(names)}; ${remedy()}`);
}

/** @throws WizardError `plan-differs` */
export async function requireNoMissingUsers({ dir, now }: Session, plan: Plan): Promise<void> {
  const names = await usersMissingFromPlan(plan, dir, now());
  if (names.length > 0) throw new WizardError('plan-differs', describeMissing(names), { hint: remedy() });
}

/** Revokes the missing users among `names`, and records the plan's users. Needs DIR's lock. */
export async function updateRoster(
  session: Session,
  plan: Plan,
  names: readonly string[],
  fromStore = false,
): Promise<void> {
  const job = userJob(session, plan);
  const revoked = await revokeUsersDeletedFromPlan(job, names, fromStore);
  await recordPlannedUsers(job);
  if (revoked === undefined) return;
  await printRevokedUsers(session, plan, revoked, 'not in the plan any more');
  if (!fromStore) session.report.say(`to delete them from the store too: ${command('access apply --prune')}`);
}
