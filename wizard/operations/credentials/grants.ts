// Updates of access from DIR that several commands share.

import type { EtcdClient } from '#cluster';
import type { AccessFilter } from '../../access/desired/filter.ts';
import { openWritingSite, type WritingSiteOptions } from '../../access/dir-writer.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { findPasswordDifferences, updatePasswords } from '../../access/passwords.ts';
import type { RemovedUser } from '../../access/records/roster.ts';
import { type AccessUpdate, type AppliedUpdate, syncAccess } from '../../access/sync.ts';
import type { Workspace } from '../../members/workspace.ts';

/** Updates the store's users and roles that `filter` selects, and records the result in the access history. */
export const syncAccessFromDir = async (
  client: EtcdClient,
  workspace: Workspace,
  filter: AccessFilter,
  options?: WritingSiteOptions,
): Promise<AppliedUpdate> => syncAccess(await openWritingSite(client, workspace, options), filter);

/** Records the current users and roles if the history is empty, so that they are not attributed to the next change. */
export async function beginHistory(
  client: EtcdClient,
  workspace: Workspace,
  options?: WritingSiteOptions,
): Promise<void> {
  if ((await openHistoryFile(workspace.dir).read()).length === 0)
    await syncAccessFromDir(client, workspace, { level: 'decisions' }, options);
}

/**
 * Resets the passwords that users may have inherited from a removed user with the same name. The old password remains
 * after a restore, or if the store was never pruned. It must stop working, and a password that the plan asks for must
 * work.
 * @returns The users whose password was set from their kit.
 */
export async function resetInheritedPasswords(
  { auth }: EtcdClient,
  { plan, dir, dirState, signal }: Workspace,
  { users, target }: AccessUpdate,
  removed: readonly RemovedUser[],
): Promise<readonly string[]> {
  const replaced: string[] = [];
  const hadPassword = new Set(removed.flatMap(({ name, password }) => (password ? name : [])));
  const plannedUsers = new Map(plan.access.users.map((user) => [user.name, user]));
  for (const { name, isKnown } of users) {
    const planned = plannedUsers.get(name);
    if (!isKnown || !target.users.has(name) || !(hadPassword.has(name) || planned?.password)) continue;
    // The store does not reveal whether a user has a password, so an unwanted one is overwritten unconditionally.
    const differences = planned?.password
      ? await findPasswordDifferences(auth, [planned], dir, signal)
      : [{ user: name, password: undefined }];
    await updatePasswords(auth, differences, dirState, signal);
    if (planned?.password && differences.length > 0) replaced.push(name);
  }
  return replaced;
}
