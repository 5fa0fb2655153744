// A cluster that is new or stopped gets the plan from its files, so a script's apply only writes those.

import { readRecord } from '../../dir/applied-plan.ts';
import { requireLocalPids } from '../../dir/pid-files.ts';
import { listPendingFields, readAppliedPlan } from '../../dir/plan-store.ts';
import { openRollout } from '../../members/runtime/runtimes.ts';
import { findWrittenInstallers } from '../../members/runtime/written-installers.ts';
import type { Workspace } from '../../members/workspace.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames } from '../../util/format.ts';
import type { Change } from '../edits/change.ts';
import { manualChange } from '../edits/change.ts';
import { hasRun } from '../member-state/has-run.ts';
import type { LiveMembers } from '../member-state/live.ts';
import { isAnyReachable, observeLiveMembers } from '../member-state/live.ts';
import { findLosers, findNarrowedRoles } from './withdrawals.ts';

/** A host that does not respond may have a running member. */
async function areHostsStopped(workspace: Workspace): Promise<boolean> {
  const { plan } = workspace;
  try {
    const driver = await openRollout(workspace, { members: plan.members, scopes: new Set() });
    return (await driver.inspect()).every(({ host }) => host?.isRunning === false);
  } catch (error) {
    if (error instanceof WizardError && error.code === 'host-failed') return false;
    throw error;
  }
}

/** Whether the cluster has never been seen to run, or all of its members are known to be stopped. */
export async function isNewOrStopped(edited: Workspace, live: LiveMembers): Promise<boolean> {
  const { dir } = edited;
  if ((await readRecord(dir)).state === 'unapplied') return true;
  const workspace = openWorkspace(edited, (await readAppliedPlan(dir)) ?? edited.plan);
  const { driver } = workspace.runtime;
  const manager = await driver.manager(dir);
  const names = workspace.plan.members.map(({ name }) => name);
  if (manager === 'local') return (await requireLocalPids(dir, names)).size === 0;
  if (isAnyReachable(live)) return false;
  if (manager === 'ssh') return areHostsStopped(workspace);
  return manager === 'adopted-local' || !((await hasRun(workspace)) || (await driver.foreignMembers(dir)).length > 0);
}

/**
 * Lists the access that the plan withdraws, but that may work again before an apply has reached the store: hosts start
 * their members at boot, and installers may have been run. Local members lose it before they serve clients.
 */
export async function listWithdrawnAccess({ plan, dir, now, runtime }: Workspace): Promise<readonly Change[]> {
  const applied = await readAppliedPlan(dir);
  const mayStart = (await runtime.driver.manager(dir)) === 'ssh' || (await findWrittenInstallers(dir)).length > 0;
  if (applied === undefined || !mayStart) return [];
  const users = findLosers(applied, plan, now());
  const names = users.length > 0 ? users : findNarrowedRoles(applied, plan).map((role) => `the role ${role}`);
  if (names.length === 0) return [];
  const effect = 'is withdrawn by the plan, but works once the members run';
  const hint = `once this machine can reach the members: ${command('apply --live')}`;
  return [manualChange('user', `access of ${formatNames(names)}`, effect, hint)];
}

/** Whether writing DIR's files puts the whole plan into effect, because nothing is pending or the cluster does not run. */
export async function needsOnlyFiles(workspace: Workspace): Promise<boolean> {
  const { state } = await readRecord(workspace.dir);
  if (state === 'unapplied' || (state === 'present' && (await listPendingFields(workspace)).length === 0)) return true;
  const isIdle = await isNewOrStopped(workspace, await observeLiveMembers(workspace));
  return isIdle && (await listWithdrawnAccess(workspace)).length === 0;
}
