// Creates, changes and removes one role. All of this is safe to repeat, and needs DIR's lock.

import { isFilesOnly, type Role } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';
import { type AccessResult, commitAccess, requireInStore } from './commit.js';
import { decideRoleAddition, decideRoleNarrowing, decideRoleRemoval, decideRoleWidening } from './role-decisions.js';
import { readAccessState, requireStoreOnceStarted } from './state.js';

/** The store may lack it afterwards. @throws WizardError `answer-refused` if it exists with other permissions, `not-running` */
export async function addRole(workspace: Workspace, role: Role): Promise<AccessResult> {
  const decision = decideRoleAddition(await readAccessState(workspace), role);
  if (!isFilesOnly(workspace.plan)) await requireStoreOnceStarted(workspace, decision.state);
  return commitAccess(workspace, decision);
}

/** @throws WizardError `answer-refused`, `not-running` */
export async function grantPermissions(workspace: Workspace, role: Role): Promise<AccessResult> {
  const decision = decideRoleWidening(await readAccessState(workspace), role);
  await requireStoreOnceStarted(workspace, decision.state);
  return requireInStore(await commitAccess(workspace, decision));
}

/**
 * Narrower permissions within a revoked one stay in effect throughout.
 * @throws WizardError `answer-refused` if any other permission of the role still grants it, `not-running`
 */
export async function revokePermissions(workspace: Workspace, role: Role): Promise<AccessResult> {
  const decision = decideRoleNarrowing(await readAccessState(workspace), role);
  return requireInStore(await commitAccess(workspace, decision, { endsAccess: true }));
}

/** @throws WizardError `answer-refused` while users have the role, `not-running` */
export async function removeRole(workspace: Workspace, name: string): Promise<AccessResult> {
  return commitAccess(workspace, decideRoleRemoval(await readAccessState(workspace), name), { endsAccess: true });
}
