// What `bootstrap` and `access apply` do before they apply the plan's users and roles.

import { hasServerResponded } from '#cluster';
import { usersMissingFromPlan } from '../../../../access/records/roster.ts';
import { isUnavailable, withRootClient } from '../../../../members/client/client.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { describeStoreFailure, storeFailureError } from '../../../../operations/users/state.ts';
import type { Context, GlobalOptions } from '../../command.ts';
import { revocationPrompt } from '../confirm.ts';
import { readWorkspace, withEditedPlan } from '../plan-file.ts';

/**
 * Opens a workspace with the pending edits of users and roles, and confirms the removal of deleted users.
 * @throws {@link WizardError} `not-running` if the store does not respond. Nothing has been written then.
 */
export async function prepareAccessPart(
  context: Context,
  given: GlobalOptions,
): Promise<{ readonly workspace: Workspace; readonly revoke: readonly string[] }> {
  const workspace = await readWorkspace(await withEditedPlan(context, [['access']]));
  const { plan, dirState, signal } = workspace;
  await withRootClient(plan, dirState, (client) => client.auth.status({ signal })).catch((error: unknown) => {
    // For local members, `explainByState` names the cause and the command.
    if (plan.cluster.run === 'local' || signal.aborted || !isUnavailable(error) || hasServerResponded(error))
      throw error;
    const failure = { unreachable: error.message };
    throw storeFailureError(describeStoreFailure(failure), failure);
  });
  const revoke = await usersMissingFromPlan(workspace);
  if (revoke.length > 0) await revocationPrompt(context, given)(revoke);
  return { workspace, revoke };
}
