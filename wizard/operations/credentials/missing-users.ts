// Users whose entries are missing from the plan. That may be an accident, such as checking out an older revision, and a
// revocation is permanent, so only the commands that apply the whole plan revoke them.

import { usersMissingFromPlan } from '../../access/records/roster.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import type { Plan } from '../../plan/plan.js';
import type { Session } from '../../workspace/session.js';
import { endCredentials } from './end.js';
import { formatNames, printRevokedUsers, userJob } from './reconcile-report.js';
import { reportWhatStillWorks } from './report.js';
import { recordPlannedUsers } from './revoke.js';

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
  const missing = (await usersMissingFromPlan(plan, job.dir, job.now)).filter((name) => names.includes(name));
  if (missing.length > 0) await endMissingUsers(session, plan, missing, fromStore);
  await recordPlannedUsers(job);
}

async function endMissingUsers(
  session: Session,
  plan: Plan,
  names: readonly string[],
  fromStore: boolean,
): Promise<void> {
  const { report } = session;
  const ended = await endCredentials(session, plan, { kind: 'users', names, fromStore });
  const { store } = ended;
  await printRevokedUsers(session, plan, ended, 'not in the plan any more');
  if (store === undefined) report.say(`to delete them from the store too: ${command('access apply --prune')}`);
  else if ('failure' in store) report.say(`once the cluster responds, ${command('apply')} deletes them from the store`);
  else if (store.deleted.size > 0)
    report.say(`deleted from the store: ${formatNames([...store.deleted.keys()].sort())}`);
  reportWhatStillWorks(session, ended);
}
