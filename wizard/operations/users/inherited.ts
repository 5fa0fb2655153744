import type { EtcdClient } from '#cluster';
import { findPasswordDifferences, updatePasswords } from '../../access/passwords.js';
import { reconcileRoles } from '../../access/reconcile.js';
import type { User } from '../../plan/plan.js';
import type { RemovedUser } from '../../portal/records/roster.js';

/**
 * Removes what a user inherited from a removed user of the same name: roles that the plan does not grant, and the
 * password. These remain after a restore, or if the store was never pruned.
 * @returns the revoked roles
 */
export async function revokeInheritedRoles(
  client: EtcdClient,
  user: User,
  former: RemovedUser,
  dir: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { auth } = client;
  const isInherited = (role: string): boolean => former.roles.includes(role) && !user.roles.includes(role);
  const steps = await reconcileRoles(auth, user.name, (held) => held.filter((role) => !isInherited(role)), { signal });
  if (former.password) {
    // The store does not reveal whether a user has a password, so an unwanted one is overwritten unconditionally.
    const differences = user.password
      ? await findPasswordDifferences(auth, [user], dir, signal)
      : [{ user: user.name, password: undefined }];
    await updatePasswords(auth, differences, dir, signal);
  }
  return steps.flatMap((step) => (step.does === 'take-role' ? [step.role] : []));
}
