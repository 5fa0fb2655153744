// Uploads the mapping from groups to roles to a portal on a host. Until the portal has the new mapping, it reverts the
// users' roles to the old one.

import { isPortalRunning } from '../../access/records/synchronize.js';
import { command } from '../../errors/hints.js';
import { rollOut } from '../../rollout/rollout.js';
import type { Workspace } from '../../workspace.js';
import { waitForPortal } from './background.js';
import { warnOfPortalError } from './start.js';

/** The result of an upload. `skipped` means that there was nothing to upload, or that a deployment is needed. */
export type GroupRolesUpload = 'uploaded' | 'skipped' | 'failed';

/**
 * Uploads `portal.signIn.roles` and `blocked`. It does not ask for confirmation, because the store already has these
 * changes.
 * @param isOutdated - Whether the portal reported outdated settings. If the portal does not respond, its host is
 * inspected instead.
 */
export async function uploadGroupRoles(workspace: Workspace, isOutdated: boolean): Promise<GroupRolesUpload> {
  const { plan, report, dir } = workspace;
  const member = plan.members.find(({ name }) => name === plan.portal?.member);
  if (member === undefined || (await workspace.runtime.driver.manager(dir)) === 'user') return 'skipped';
  if (!isOutdated && (await isPortalRunning(plan, workspace))) return 'skipped';
  try {
    const { facts, phases } = await rollOut(workspace, { members: [member], scopes: new Set(['group-roles']) });
    for (const { failure } of facts) if (failure !== undefined) throw failure;
    if (!phases.flat().some(({ kind }) => kind === 'upload')) return 'skipped';
  } catch (error) {
    warnOfPortalError(workspace)(error);
    report.warn(`the portal may have outdated roles of groups; once its host can be updated: ${command('apply')}`);
    return 'failed';
  }
  report.done(`uploaded the roles of groups to the portal on ${member.name}`);
  if (!(await waitForPortal(workspace))) report.warn(`the portal does not respond: ${command('doctor')}`);
  return 'uploaded';
}
