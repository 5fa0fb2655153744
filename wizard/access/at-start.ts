import type { EtcdClient } from '#cluster';
import { hasRestoredAccess } from '../dir/restore-record.js';
import type { Workspace } from '../workspace.js';
import { bootstrapUsersAndRoles } from './bootstrap.js';
import { canEnableAuth, isEnablingAuth, settleAuth } from './enable-auth.js';

interface AtStartOptions {
  /** Whether the cluster is new. */
  readonly begins?: boolean;
  /**
   * Whether to apply changes to users and roles in any case. Otherwise that is done only for a new or restored cluster.
   */
  readonly appliesAccess?: boolean;
}

/** Applies the plan's users and roles to members that were just started. */
export async function applyAccessAtStart(
  client: EtcdClient,
  workspace: Workspace,
  { begins = false, appliesAccess = false }: AtStartOptions = {},
): Promise<void> {
  const { dir, report } = workspace;
  await settleAuth(client, workspace);
  const enablesAuth = await shouldEnableAuth(client, workspace);
  const isRestored = await hasRestoredAccess(dir);
  if (!appliesAccess && !enablesAuth && !isRestored) return;
  report.progress(`applying users and roles${enablesAuth ? ', enabling auth' : ''}`);
  // Do not print a line for each user and role of a new cluster.
  const isQuiet = enablesAuth && begins && !isRestored;
  await bootstrapUsersAndRoles(client, workspace, {
    enablesAuth: enablesAuth ? 'if-safe' : 'never',
    announce: isQuiet ? () => {} : report.say,
    ...(isRestored && { announceStep: (line: string) => report.detail(line) }),
  });
}

/**
 * Whether `applyAccessAtStart` still has work to do, because the command that started the members stopped before it.
 */
export const hasPendingAccess = async (client: EtcdClient, workspace: Workspace): Promise<boolean> =>
  (await hasRestoredAccess(workspace.dir)) ||
  (await isEnablingAuth(workspace.dir)) ||
  shouldEnableAuth(client, workspace);

/**
 * Whether to enable auth now. etcd starts with auth disabled, whereas the included store enables it automatically. If
 * enabling it could lock out existing clients, that is left to `quorate bootstrap`, which checks first.
 */
async function shouldEnableAuth(client: EtcdClient, workspace: Workspace): Promise<boolean> {
  if (workspace.engine.readsInitialAccess || (await client.auth.status({ signal: workspace.signal })).enabled)
    return false;
  return canEnableAuth(client, workspace);
}
