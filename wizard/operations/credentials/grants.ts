// Applies the desired access from DIR, and records the store's resulting state in the access history. This keeps the
// history complete after an interrupted command, a restore, or a change with etcdctl.

import type { EtcdClient } from '#cluster';
import { currentUsername } from '#pki';
import { passwordsOfNewUsers } from '../../access/bootstrap.js';
import type { AccessFilter } from '../../access/desired/filter.js';
import { type DirSiteOptions, openDirSite } from '../../access/dir-site.js';
import { publishEndDatesFromDir } from '../../access/end-dates.js';
import { unknownAuthor } from '../../access/history/events.js';
import { openHistoryFile } from '../../access/history/file.js';
import type { AccessLog } from '../../access/history/log.js';
import { unloggedPermissions } from '../../access/history/permissions.js';
import { readAccess } from '../../access/live.js';
import { findPasswordDifferences, updatePasswords } from '../../access/passwords.js';
import type { RemovedUser } from '../../access/records/roster.js';
import { type AccessOutcome, type AccessSite, type AccessUpdate, logEvents, syncAccess } from '../../access/sync.js';
import { rootUserAndRole } from '../../plan/plan.js';

export interface GrantsJob extends Omit<DirSiteOptions, 'copies'> {
  readonly now: Date;
  /**
   * Whether the job runs without an administrator. The changes that it observes are then recorded without an author.
   */
  readonly isUnattended?: boolean;
}

/** Updates the store's users and roles that `filter` selects, and records the result in the access history. */
export async function updateGrants(client: EtcdClient, job: GrantsJob, filter: AccessFilter): Promise<AccessOutcome> {
  const { plan, dir, isUnattended } = job;
  const hasBegun = await openHistoryFile(dir).exists();
  const site = await openDirSite(client, { ...job, copies: 'all' });
  const administrator = currentUsername();
  const authorOf = (user: string): string =>
    isUnattended !== true && (hasBegun || filter.users?.includes(user)) ? administrator : unknownAuthor;
  const passwordsOf = (change: AccessUpdate) => passwordsOfNewUsers(plan, dir, change);
  const outcome = await syncAccess(site, filter, { authorOf, passwordsOf });
  // The first run records all users, without knowing who granted their existing roles.
  const { facts } =
    hasBegun || filter.users === undefined ? outcome : await syncAccess(site, { level: 'decisions' }, { authorOf });
  await publishEndDatesFromDir(site, plan, dir, facts.log);
  const isNewCluster = hasBegun && outcome.change.facts.log.users.size === 0;
  const held =
    hasBegun && !isNewCluster ? filter.users?.flatMap((name) => facts.store.users.get(name) ?? []) : undefined;
  await logPermissions(site, facts.log, held, isNewCluster ? authorOf(rootUserAndRole) : unknownAuthor);
  return outcome;
}

/**
 * Records the roles' permissions that the history lacks.
 * @param among - The roles to check. Defaults to all roles.
 */
async function logPermissions(
  site: AccessSite,
  log: AccessLog,
  among: readonly string[] | undefined,
  by: string,
): Promise<void> {
  const { roles } = await readAccess(site.client, site.signal, { users: [], roles: among });
  const names = new Set(among ?? [...roles.keys(), ...log.roles.keys()]);
  await logEvents(
    site,
    log,
    [...names].flatMap((role) => unloggedPermissions(log, role, roles.get(role), by)),
  );
}

/** Records the current users and roles if the history is empty, so that they are not attributed to the next change. */
export async function beginHistory(client: EtcdClient, job: GrantsJob): Promise<void> {
  if ((await openHistoryFile(job.dir).read()).length === 0) await updateGrants(client, job, { level: 'decisions' });
}

/**
 * Resets the passwords that users may have inherited from a removed user with the same name. The old password remains
 * after a restore, or if the store was never pruned. It must stop working, and a password that the plan asks for must
 * work.
 * @returns The users whose password was set from their kit.
 */
export async function resetInheritedPasswords(
  { auth }: EtcdClient,
  { plan, dir, signal }: GrantsJob,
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
    await updatePasswords(auth, differences, dir, signal);
    if (planned?.password && differences.length > 0) replaced.push(name);
  }
  return replaced;
}
