// Refuses to change the system account of installed members. That account owns their data, and any other files that the
// administrator has given it.

import { join } from 'node:path';
import { appliedPlanFile } from '../../dir/layout.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import { otherAccountHint } from '../../members/runtime/hints.ts';
import type { Workspace } from '../../members/workspace.ts';
import { isFilesOnly } from '../../plan/plan.ts';
import { accountField, formatAccount, serviceAccount } from '../../plan/service-account.ts';
import { observeLiveMembers } from '../member-state/live.ts';
import { type Change, refusedChange } from './change.ts';

async function isInstalled(workspace: Workspace): Promise<boolean> {
  const { dirState, runtime } = workspace;
  if ((await runtime.driver.manager(dirState)) === 'ssh') return true;
  if ((await runtime.driver.foreignMembers(dirState)).length > 0) return false;
  return (await observeLiveMembers(workspace)).serving.length > 0;
}

/**
 * Returns a refusal if the plan changes the account of installed members. If this machine can't tell that they are
 * installed, it returns nothing, and the hosts refuse the change instead.
 */
export async function findAccountChange(workspace: Workspace): Promise<readonly Change[]> {
  const { plan } = workspace;
  if (plan.cluster.run !== 'systemd') return [];
  const applied = await readAppliedPlan(workspace.dirState);
  if (applied?.cluster.run !== 'systemd') return [];
  const before = formatAccount(serviceAccount(applied));
  if (before === formatAccount(serviceAccount(plan))) return [];
  if (!(await isInstalled(workspace))) return [];
  const effect = `can't be changed, because the cluster was installed with the account ${before}`;
  // The record may have an account that was never installed, while the members were unreachable.
  const ifNeverInstalled = isFilesOnly(plan)
    ? `. If the hosts have the plan's account, delete ${join(workspace.dir, appliedPlanFile)}`
    : '';
  return [refusedChange(accountField, effect, otherAccountHint(plan) + ifNeverInstalled)];
}
