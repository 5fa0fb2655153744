// What `bootstrap` and `access apply` do before they apply the plan's users and roles.

import { hasServerResponded } from '#cluster';
import { usersMissingFromPlan } from '../../../../access/records/roster.js';
import { isUnavailable, withRootClient } from '../../../../members/client/client.js';
import type { Workspace } from '../../../../members/workspace.js';
import { describeStoreFailure, storeFailureError } from '../../../../operations/users/state.js';
import type { Context, GlobalOptions } from '../../command.js';
import { revocationPrompt } from '../confirm.js';
import { readWorkspace, withEditedPlan } from '../plan-file.js';

/**
 * Opens a workspace with the pending edits of users and roles, and confirms the removal of deleted users.
 * @throws {@link WizardError} `not-running` if the store does not respond. Nothing has been written then.
 */
export async function prepareAccessPart(
  context: Context,
  given: GlobalOptions,
): Promise<{ readonly workspace: Workspace; readonly revoke: readonly string[] }> {
  const workspace = await readWorkspace(await withEditedPlan(context, [['access']]));
  const { plan, dir, signal } = workspace;
  await withRootClient(plan, dir, (client) => client.auth.status({ signal })).catch((error: unknown) => {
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
