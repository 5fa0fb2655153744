import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { pathExists } from '#pki';
import { servesKubernetes } from '../client/client.js';
import { isAdopted } from '../dir/adoption.js';
import { kitFiles } from '../dir/layout.js';
import { hasRestoredAccess } from '../dir/restore-record.js';
import type { Session } from '../dir/session.js';
import { engineFor } from '../engine/engines.js';
import { apiServerUser } from '../plan/applications.js';
import { type Plan, rootUserAndRole } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import { bootstrapUsersAndRoles } from './bootstrap.js';
import { isEnablingAuth, settleAuth } from './enable-auth.js';

interface AccessOptions extends Pick<Session, 'dir' | 'signal' | 'report'> {
  readonly plan: Plan;
  /** Whether the cluster is new. */
  readonly begins?: boolean;
  /** Applies changes of users and roles. Otherwise that is done only for a new or restored cluster. */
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
  await bootstrapUsersAndRoles(client, applicable, dir, signal, {
    enablesAuth,
    announce: isQuiet ? () => {} : report.say,
  });
}

/** Whether the command that started the members did not get as far as `applyAccessAtStart`. */
export const hasPendingAccess = async (client: EtcdClient, options: AccessOptions): Promise<boolean> =>
  (await hasRestoredAccess(options.dir)) || (await isEnablingAuth(options.dir)) || shouldEnableAuth(client, options);

/**
 * etcd starts with auth disabled; the included store enables it itself. Where this could lock out existing clients, it is left to
 * `quorate bootstrap`, which checks first.
 */
async function shouldEnableAuth(client: EtcdClient, { plan, dir, signal }: AccessOptions): Promise<boolean> {
  if (engineFor(plan).readsInitialAccess || (await client.auth.status({ signal })).enabled) return false;
  return canEnableAuth(client, { plan, dir, signal });
}

/** Whether enabling auth is known to lock out no existing client. */
export async function canEnableAuth(
  client: EtcdClient,
  { plan, dir, signal }: Pick<AccessOptions, 'plan' | 'dir' | 'signal'>,
): Promise<boolean> {
  if (await isAdopted(dir)) return false;
  const hasApiServer = plan.access.users.some(
    ({ name, roles }) => name === apiServerUser && roles.includes(rootUserAndRole),
  );
  return hasApiServer || !(await servesKubernetes(client, signal));
}

/** A new user whose password `quorate apply` has not generated yet must not keep the members from starting. */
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
