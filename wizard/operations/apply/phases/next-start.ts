// A cluster that is new or stopped gets the plan from its files, so a script's apply only writes those.

import { readRecord } from '../../../dir/applied-plan.ts';
import { hasInstallers } from '../../../dir/installers.ts';
import { listPendingFields, readAppliedPlan } from '../../../dir/plan-store.ts';
import { isEarly, type ObservedStage } from '../../../members/runtime/stage.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { command } from '../../../util/errors/hints.ts';
import { formatNames } from '../../../util/format.ts';
import type { Change } from '../../edits/change.ts';
import { manualChange } from '../../edits/change.ts';
import { findKitLockouts } from '../../edits/lockouts.ts';
import { observeStage } from '../../member-state/stage.ts';
import { userRemoval } from '../access-changes.ts';
import { findLosers, findNarrowedRoles } from '../lost-access.ts';
import { haveHostsSettings } from '../members/updater.ts';
import { compareUsersAndRoles } from '../review/access.ts';
import { nothing, type Phase } from './phase.ts';

/** Whether a cluster at this stage gets the plan from its files. An unreachable one may be running without them. */
export const startsFromFiles = (stage: ObservedStage): boolean => isEarly(stage) || stage === 'stopped';

/**
 * Lists the access that the plan withdraws, but that may work again before an apply has reached the store: hosts start
 * their members at boot, and installers may have been run. Local members lose it before they serve clients.
 */
async function listWithdrawnAccess({ plan, dirState, now, runtime }: Workspace): Promise<readonly Change[]> {
  const applied = await readAppliedPlan(dirState);
  const mayStart = (await runtime.driver.manager(dirState)) === 'ssh' || (await hasInstallers(dirState));
  if (applied === undefined || !mayStart) return [];
  const users = findLosers(applied, plan, now());
  const names = users.length > 0 ? users : findNarrowedRoles(applied, plan).map((role) => `the role ${role}`);
  if (names.length === 0) return [];
  const effect = 'is withdrawn by the plan, but works once the members run';
  const hint = `once this machine can reach the members: ${command('apply --live')}`;
  return [manualChange('user', `access of ${formatNames(names)}`, effect, hint)];
}

/** Whether an edit would still be pending once DIR's files are written. */
export async function leavesEdits(workspace: Workspace): Promise<boolean> {
  const { state } = await readRecord(workspace.dirState);
  if (state === 'present' && (await listPendingFields(workspace)).length === 0) return false;
  const stage = await observeStage(workspace, { inspectsHosts: true });
  return !startsFromFiles(stage) || (await listWithdrawnAccess(workspace)).length > 0;
}

/** Takes the place of the phases that need running members. The next start makes their changes. */
export const nextStart: Phase = {
  /** The store can't be read, so its users and roles are compared with the record. */
  async list(workspace, { live, steps, missingUsers }) {
    const applied = await readAppliedPlan(workspace.dirState);
    const edited = applied === undefined ? [] : compareUsersAndRoles(applied, workspace.plan);
    const changes = [
      ...(steps.length > 0 ? await findKitLockouts(workspace, live) : []),
      ...edited.flatMap(({ fields, ...change }) =>
        change.kind === 'user' && change.action === 'remove' ? [] : change,
      ),
      ...missingUsers.map(userRemoval),
      ...(await listWithdrawnAccess(workspace)),
    ];
    return { changes };
  },
  check: nothing,
  async run({ workspace }, record) {
    if (await haveHostsSettings(workspace)) await record();
  },
  records: 'whole-plan',
};
