// Creates, changes and removes one role. Each operation is safe to repeat, and the caller must hold DIR's lock.

import { effectiveRolePermissions } from '../../access/users-and-roles.ts';
import type { Workspace } from '../../members/workspace.ts';
import { isFilesOnly, type Role } from '../../plan/plan.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { commitDecision, requireInStore, type WrittenDecision } from './commit.ts';
import { requireNoPendingGrant } from './pending-grants.ts';
import { rightsIn } from './prefixes.ts';
import { decideRoleAddition, decideRoleNarrowing, decideRoleRemoval, decideRoleWidening } from './role-decisions.ts';
import { readAccessState, requireStoreOnceStarted } from './state.ts';

/**
 * Adds a role. If the store is unreachable, the role may be added only to the plan.
 * @throws {@link WizardError} `answer-refused` if the role exists with other permissions, or `not-running` if a cluster
 * that has been started does not respond.
 */
export async function addRole(workspace: Workspace, role: Role): Promise<WrittenDecision> {
  const decision = decideRoleAddition(await readAccessState(workspace), role);
  if (!isFilesOnly(workspace.plan)) await requireStoreOnceStarted(workspace, decision.state);
  return commitDecision(workspace, decision);
}

/**
 * Adds permissions to a role.
 * @throws {@link WizardError} `answer-refused` if the plan lacks the role, or `not-running` if the store does not
 * respond.
 */
export async function grantPermissions(workspace: Workspace, role: Role): Promise<WrittenDecision> {
  const decision = decideRoleWidening(await readAccessState(workspace), role);
  await requireStoreOnceStarted(workspace, decision.state);
  return requireInStore(await commitDecision(workspace, decision));
}

/**
 * Removes permissions from a role. Narrower permissions within a revoked range stay in effect throughout.
 * @throws {@link WizardError} `answer-refused` if another permission of the role still grants that access, or
 * `not-running` if the store does not respond.
 */
export async function revokePermissions(workspace: Workspace, role: Role): Promise<WrittenDecision> {
  const decision = decideRoleNarrowing(await readAccessState(workspace), role);
  const result = requireInStore(await commitDecision(workspace, decision, { endsAccess: true }));
  await requireNoPendingGrant(result.workspace, {
    subject: `the role ${quoteIfNeeded(role.name)}`,
    roles: [],
    permissions: rightsIn(role.permissions),
    heldIn: (access) => ({ roles: [], permissions: effectiveRolePermissions(access, role.name) }),
  });
  return result;
}

/**
 * Deletes a role from the plan and the store.
 * @throws {@link WizardError} `answer-refused` if users have the role, or `not-running` if the store does not respond.
 */
export async function removeRole(workspace: Workspace, name: string): Promise<WrittenDecision> {
  return commitDecision(workspace, decideRoleRemoval(await readAccessState(workspace), name), { endsAccess: true });
}
