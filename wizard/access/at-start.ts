import type { EtcdClient } from '#cluster';
import type { Workspace } from '../members/workspace.ts';
import { type BootstrapOptions, bootstrapUsersAndRoles } from './bootstrap.ts';
import { canEnableAuth, isEnablingAuth, settleAuth } from './enable-auth.ts';
import { ensureIdentity } from './identity.ts';

interface AtStartOptions extends Pick<BootstrapOptions, 'onlyWithdraws'> {
  /** Whether to apply changes to users and roles in any case. Otherwise that is done only to enable auth. */
  readonly appliesAccess?: boolean;
}

/** Applies the plan's users and roles to members that were just started. */
export async function applyAccessAtStart(
  client: EtcdClient,
  workspace: Workspace,
  { appliesAccess = false, onlyWithdraws }: AtStartOptions = {},
): Promise<void> {
  const { report } = workspace;
  await settleAuth(client, workspace);
  const enablesAuth = await shouldEnableAuth(client, workspace);
  if (!appliesAccess && !enablesAuth) return ensureIdentity(client, workspace);
  report.progress(`applying users and roles${enablesAuth ? ', enabling auth' : ''}`);
  await bootstrapUsersAndRoles(client, workspace, {
    enablesAuth: enablesAuth ? 'if-safe' : 'never',
    onlyWithdraws,
    announce: report.say,
  });
}

/**
 * Whether `applyAccessAtStart` still has work to do, because the command that started the members stopped before it.
 */
export const hasPendingAccess = async (client: EtcdClient, workspace: Workspace): Promise<boolean> =>
  (await isEnablingAuth(workspace.dirState)) || shouldEnableAuth(client, workspace);

/**
 * Whether to enable auth now, on an etcd whose auth is disabled. If
 * enabling it could lock out existing clients, that is left to `quorate bootstrap`, which checks first.
 */
async function shouldEnableAuth(client: EtcdClient, workspace: Workspace): Promise<boolean> {
  if (workspace.engine.readsInitialAccess || (await client.auth.status({ signal: workspace.signal })).enabled)
    return false;
  return canEnableAuth(client, workspace);
}
