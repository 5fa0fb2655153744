// A revocation works on the applied plan, so it finds nothing to do if the access is only in a pending edit.

import { formatPermissions } from '../../access/format-keys.ts';
import { toUsersAndRoles, type UsersAndRoles } from '../../access/users-and-roles.ts';
import { planFile } from '../../dir/layout.ts';
import { findEditedPlan } from '../../dir/plan-store.ts';
import {
  type EffectivePermissions,
  intersectPermissions,
  subtractPermissions,
} from '../../members/client/permissions.ts';
import type { Workspace } from '../../members/workspace.ts';
import { leaveStep } from '../../util/errors/work.ts';
import { quoteIfNeeded } from '../../util/format.ts';

interface Revocation {
  /** The user or the role, for the message. */
  readonly subject: string;
  readonly roles: readonly string[];
  readonly permissions: EffectivePermissions;
  heldIn(access: UsersAndRoles): Pick<Revocation, 'roles' | 'permissions'>;
}

/** Leaves a step if the next apply would give the subject any of the revoked access. */
export async function requireNoPendingGrant(workspace: Workspace, revocation: Revocation): Promise<void> {
  const edited = await findEditedPlan(workspace);
  if (edited === undefined) return;
  const applied = revocation.heldIn(toUsersAndRoles(workspace.plan.access, workspace.now()));
  const pending = revocation.heldIn(toUsersAndRoles(edited.access, workspace.now()));
  const gained = subtractPermissions(pending.permissions, applied.permissions);
  const given = [
    ...revocation.roles
      .filter((role) => pending.roles.includes(role) && !applied.roles.includes(role))
      .map((role) => `the role ${quoteIfNeeded(role)}`),
    ...formatPermissions(intersectPermissions(gained, revocation.permissions)),
  ];
  if (given.length > 0)
    leaveStep(
      workspace.report,
      `the next apply would give ${revocation.subject} ${given.join(', ')}; delete that pending edit from ${planFile}`,
    );
}
