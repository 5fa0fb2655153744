// A portal on a host undoes changes to the roles of groups until it has received them.

import type { Plan } from '../../../plan/plan.js';
import { waitForPortal } from '../../../portal/background.js';
import { deliverChanges } from '../../../rollout/deliver.js';
import { openWorkspace } from '../../../workspace/workspace.js';
import type { Context } from '../command.js';
import { warnOfPortalError } from './start.js';

/**
 * Uploads `portal.signIn.roles` and `blocked`. Asks no question, because the store already has these changes.
 * @returns whether the portal runs with them
 */
export async function uploadGroupRoles(context: Context, plan: Plan): Promise<boolean> {
  const workspace = openWorkspace(context, plan);
  const { driver } = workspace.runtime;
  const member = plan.portal?.member;
  if (member === undefined || !(await driver.isManaged(context.dir))) return false;
  const rollout = await deliverChanges(workspace, ['group-roles']).catch(warnOfPortalError(context));
  if (!rollout?.phases.flat().some(({ kind }) => kind === 'upload')) return false;
  if (!(await waitForPortal(plan, context))) return false;
  context.terminal.done(`uploaded the roles of groups to the portal on ${member}`);
  return true;
}
