// Handles users whose entries were deleted from the plan. A revocation is permanent, so only an apply that has been
// confirmed removes them.

import assert from 'node:assert/strict';
import { usersMissingFromPlan } from '../../access/records/roster.ts';
import { amendRecord } from '../../dir/record-write.ts';
import type { Workspace } from '../../members/workspace.ts';
import { withoutUser } from '../../plan/edit-text.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames } from '../../util/format.ts';
import { endCredentials } from './end.ts';
import { printRevokedUsers } from './reconcile-report.ts';
import { reportWhatStillWorks } from './report.ts';

/** Throws `plan-differs` if users whom the plan lacks still have access, as after an apply that has failed. */
export async function requireNoMissingUsers(workspace: Workspace): Promise<void> {
  const names = await usersMissingFromPlan(workspace);
  if (names.length === 0) return;
  throw new WizardError(
    'plan-differs',
    `users are missing from the plan, but still have access: ${formatNames(names)}`,
    {
      hint: `${command('apply')} adds or removes them, as the plan says`,
    },
  );
}

/** Removes those users in `confirmed` who are missing from the plan. The caller must hold DIR's lock. */
export async function removeMissingUsers(workspace: Workspace, confirmed: readonly string[]): Promise<void> {
  const { report } = workspace;
  if (confirmed.length === 0) return;
  const names = (await usersMissingFromPlan(workspace)).filter((name) => confirmed.includes(name));
  if (names.length === 0) return;
  const ended = await endCredentials(workspace, { kind: 'users', names, fromStore: true });
  // If the rest of the apply fails, no later command may take these users from the record and admit them again.
  await amendRecord(workspace, (text) => names.reduce(withoutUser, text));
  const { store } = ended;
  assert(store);
  await printRevokedUsers(workspace, ended, 'not in the plan any more');
  if ('failure' in store) report.say(`once the store is available, ${command('apply')} deletes them from the store`);
  else if (store.deleted.size > 0)
    report.say(`deleted from the store: ${formatNames([...store.deleted.keys()].sort())}`);
  reportWhatStillWorks(workspace, ended);
}
