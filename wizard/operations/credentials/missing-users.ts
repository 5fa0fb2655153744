// Handles users whose entries are missing from the plan. That may be an accident, such as checking out an older
// revision. A revocation is permanent, so only the commands that apply the whole plan revoke these users.

import { usersMissingFromPlan } from '../../access/records/roster.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { formatNames } from '../../util/format.js';
import type { Workspace } from '../../workspace.js';
import { endCredentials } from './end.js';
import { printRevokedUsers } from './reconcile-report.js';
import { reportWhatStillWorks } from './report.js';

const describeMissing = (names: readonly string[]): string =>
  `users are missing from the plan, but still have access: ${formatNames(names)}`;

const remedy = (): string => `restore their entries, or revoke their certificates with ${command('apply')}`;

export async function warnOfMissingUsers(workspace: Workspace): Promise<void> {
  const names = await usersMissingFromPlan(workspace);
  if (names.length > 0) workspace.report.warnOnce(`${describeMissing(names)}; ${remedy()}`);
}

/** Throws `plan-differs` if users who are missing from the plan still have access. */
export async function requireNoMissingUsers(workspace: Workspace): Promise<void> {
  const names = await usersMissingFromPlan(workspace);
  if (names.length > 0) throw new WizardError('plan-differs', describeMissing(names), { hint: remedy() });
}

/** Revokes those users in `names` who are missing from the plan. The caller must hold DIR's lock. */
export async function revokeMissingUsers(
  workspace: Workspace,
  names: readonly string[],
  fromStore = false,
): Promise<void> {
  const now = workspace.now();
  const missing = (await usersMissingFromPlan(workspace, now)).filter((name) => names.includes(name));
  if (missing.length > 0) await endMissingUsers(workspace, missing, fromStore);
}

async function endMissingUsers(workspace: Workspace, names: readonly string[], fromStore: boolean): Promise<void> {
  const { report } = workspace;
  const ended = await endCredentials(workspace, { kind: 'users', names, fromStore });
  const { store } = ended;
  await printRevokedUsers(workspace, ended, 'not in the plan any more');
  if (store === undefined) report.say(`to delete them from the store too: ${command('access apply --prune')}`);
  else if ('failure' in store)
    report.say(`once the store is available, ${command('apply')} deletes them from the store`);
  else if (store.deleted.size > 0)
    report.say(`deleted from the store: ${formatNames([...store.deleted.keys()].sort())}`);
  reportWhatStillWorks(workspace, ended);
}
