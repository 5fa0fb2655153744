import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { pathExists } from '#pki';
import { kitFiles } from '../dir/layout.js';
import { hasRestoredAccess } from '../dir/restore-record.js';
import type { Session } from '../dir/session.js';
import { engineFor } from '../engine/engines.js';
import type { Plan } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import { bootstrapUsersAndRoles, type PlannedCluster } from './bootstrap.js';
import { canEnableAuth, isEnablingAuth, settleAuth } from './enable-auth.js';

interface AccessOptions extends PlannedCluster, Pick<Session, 'report'> {
  /** Whether the cluster is new. */
  readonly begins?: boolean;
  /**
   * Whether to apply changes to users and roles in any case. Otherwise that is done only for a new or restored cluster.
   */
  readonly appliesAccess?: boolean;
}

/** Applies the plan's users and roles to members that were just started. */
export async function applyAccessAtStart(client: EtcdClient, options: AccessOptions): Promise<void> {
  const { plan, dir, signal, report } = options;
  await settleAuth(client, options);
  const enablesAuth = await shouldEnableAuth(client, options);
  const isRestored = await hasRestoredAccess(dir);
  if (options.appliesAccess !== true && !enablesAuth && !isRestored) return;
  report.progress(`applying users and roles${enablesAuth ? ', enabling auth' : ''}`);
  // Do not print a line for each user and role of a new cluster.
  const isQuiet = enablesAuth && options.begins === true && !isRestored;
  const applicable = await withoutMissingPasswords(plan, dir, client, signal);
  await bootstrapUsersAndRoles(
    client,
    { ...options, plan: applicable },
    {
      enablesAuth: enablesAuth ? 'if-safe' : 'never',
      announce: isQuiet ? () => {} : report.say,
      ...(isRestored && { announceStep: (line: string) => report.detail(line) }),
    },
  );
}

/**
 * Whether `applyAccessAtStart` still has work to do, because the command that started the members stopped before it.
 */
export const hasPendingAccess = async (client: EtcdClient, options: AccessOptions): Promise<boolean> =>
  (await hasRestoredAccess(options.dir)) || (await isEnablingAuth(options.dir)) || shouldEnableAuth(client, options);

/**
 * Whether to enable auth now. etcd starts with auth disabled, whereas the included store enables it automatically. If
 * enabling it could lock out existing clients, that is left to `quorate bootstrap`, which checks first.
 */
async function shouldEnableAuth(client: EtcdClient, { plan, dir, signal }: AccessOptions): Promise<boolean> {
  if (engineFor(plan).readsInitialAccess || (await client.auth.status({ signal })).enabled) return false;
  return canEnableAuth(client, { plan, dir, signal });
}

/**
 * Returns the plan without the new users whose password `quorate apply` has not generated yet. Such a user must not
 * keep the members from starting.
 */
async function withoutMissingPasswords(
  plan: Plan,
  dir: string,
  client: EtcdClient,
  signal: AbortSignal,
): Promise<Plan> {
  const known = new Set(await client.auth.userList({ signal }));
  const users = await mapConcurrent(plan.access.users, async (user) =>
    !user.password || known.has(user.name) || (await pathExists(join(dir, kitFiles(user.name).password))) ? [user] : [],
  );
  return { ...plan, access: { ...plan.access, users: users.flat() } };
}
