import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import { deleteEndDates } from '../../access/end-dates.ts';
import { deleteUser } from '../../access/reconcile.ts';
import { deletePortalUserRecord } from '../../access/records/people.ts';
import { oweInDir } from '../../access/restarts/in-dir.ts';
import { withRootClient } from '../../members/client/client.ts';
import type { Workspace } from '../../members/workspace.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';

const timeoutMs = 10_000;

export type StoreDeletion =
  | {
      /** The users that the store had, with their roles. */
      readonly deleted: ReadonlyMap<string, readonly string[]>;
    }
  | { readonly failure: ClusterError | WizardError };

/**
 * Deletes users from the store, which invalidates their passwords and tokens. A failure is returned instead of thrown,
 * so that the caller can finish its changes to DIR.
 */
export async function deleteStoreUsers(workspace: Workspace, names: readonly string[]): Promise<StoreDeletion> {
  const { plan, dirState, signal } = workspace;
  const deleteAll = async (client: EtcdClient): Promise<StoreDeletion> => {
    const known = new Set(await withTimeout(timeoutMs, signal, (late) => client.auth.userList({ signal: late })));
    const present = names.filter((name) => known.has(name));
    const deleted = new Map(
      await mapConcurrent(
        present,
        async (name) => [name, await client.auth.userGet(name, { signal, timeoutMs })] as const,
      ),
    );
    const losers = present.filter((name) => deleted.get(name)?.length);
    await oweInDir(workspace, losers, () =>
      mapConcurrent(names, async (name) => {
        // Delete the record first: without it the portal treats the user as a plan user, and grants no access.
        await deletePortalUserRecord(client, name);
        if (known.has(name)) await deleteUser(client.auth, name, signal);
      }),
    );
    await deleteEndDates(client, names, signal);
    return { deleted };
  };
  try {
    return await withRootClient(plan, dirState, deleteAll);
  } catch (failure) {
    if (signal.aborted || !(failure instanceof ClusterError || failure instanceof WizardError)) throw failure;
    return { failure };
  }
}
