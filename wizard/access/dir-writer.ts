// Provides the `AccessSite` through which commands and upkeep write access from DIR. Every update records the store's
// resulting state, which keeps the history complete after an interrupted command, a restore, or a change with etcdctl.

import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { currentUsername } from '#pki';
import { kitFiles } from '../dir/layout.ts';
import { readPassword } from '../dir/passwords.ts';
import type { Workspace } from '../members/workspace.ts';
import { enforcerOf } from '../plan/enforcer.ts';
import { type User, usersOf } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { type DirSiteOptions, openDirSite } from './dir-site.ts';
import { endPassedGrants } from './end-dates.ts';
import { recordDeletedRoles } from './ever-declared.ts';
import { unknownAuthor } from './history/events.ts';
import { openHistoryFile } from './history/file.ts';
import type { HistorySummary } from './history/log.ts';
import { unloggedPermissions } from './history/permissions.ts';
import { readAccess } from './live.ts';
import { updateHostCopies } from './migrations/host-copies.ts';
import { operatorOfDir } from './operator.ts';
import { keepsConnections } from './restarts/in-dir.ts';
import { oweInStore } from './restarts/in-store.ts';
import { type AccessSite, type AccessUpdate, logEvents, syncAccess } from './sync.ts';

export interface WritingSiteOptions extends Omit<DirSiteOptions, 'copies'> {
  /**
   * Whether the update runs without an administrator. The changes that it observes are then recorded without an author.
   */
  readonly isUnattended?: boolean;
  /**
   * Whether the plan's end dates replace those in the history. Otherwise the earlier of the two counts. They can
   * differ after an interrupted command, or in a DIR without a record. `override.redated` makes exceptions from that.
   */
  readonly recordsEndDates?: boolean;
}

/** Opens the site for one update, because the first one of a history is treated differently. */
export async function openWritingSite(
  client: EtcdClient,
  workspace: Workspace,
  options: WritingSiteOptions = {},
): Promise<AccessSite> {
  const { dir, dirState } = workspace;
  const { isUnattended = false, recordsEndDates = false } = options;
  const hasBegun = await openHistoryFile(dir).exists();
  const override = { redated: recordsEndDates ? undefined : new Map(), ...options.override };
  const administrator = isUnattended ? unknownAuthor : currentUsername();
  const site: AccessSite = {
    ...(await openDirSite(client, workspace, { ...options, override, copies: 'all' })),
    operator: await operatorOfDir(dirState),
    authorOf: (user, { named }) => (hasBegun || named?.includes(user) ? administrator : unknownAuthor),
    passwordsOf: (update) => passwordsOfNewUsers(workspace, update),
    ...(isUnattended &&
      keepsConnections(workspace.plan) && {
        oweRestart: (users, change) =>
          oweInStore(client, { users, lostAt: workspace.now(), signal: workspace.signal }, change),
      }),
  };
  return {
    ...site,
    async afterUpdate({ update, facts }) {
      // The portal grants and revokes roles at any time.
      if (facts.store.dates?.length || workspace.plan.portal !== undefined) await enforceEndDates(site, workspace);
      const deleted = facts.formerRoles?.filter((role) => !facts.store.roles.has(role)) ?? [];
      if (deleted.length > 0) await recordDeletedRoles(dirState, deleted);
      // The first update records all users, without knowing who granted their existing roles.
      const { log } = hasBegun ? facts : (await syncAccess(site, { level: 'decisions' })).facts;
      await updateHostCopies(client, workspace, log);
      const isNewCluster = hasBegun && update.facts.log.users.size === 0;
      const held = update.named?.flatMap((name) => facts.store.users.get(name) ?? []);
      const among = hasBegun && !isNewCluster ? held : undefined;
      await logPermissions(site, log, among, isNewCluster ? administrator : unknownAuthor);
    },
  };
}

/** Starts the process for a local etcd. Where nothing runs at an end date, it revokes the roles that are overdue. */
async function enforceEndDates(
  { client, now, signal }: AccessSite,
  { plan, dirState, runtime }: Workspace,
): Promise<void> {
  const enforcer = enforcerOf(plan);
  if (enforcer === 'certificate') await endPassedGrants(client, now, signal);
  else if (enforcer === 'process' && runtime.driver.kind === 'local')
    await runtime.driver.startEndDateProcess(dirState);
}

/**
 * Records the roles' permissions that the history lacks.
 * @param among - The roles to check. Defaults to all roles.
 */
async function logPermissions(
  site: AccessSite,
  log: HistorySummary,
  among: readonly string[] | undefined,
  by: string,
): Promise<void> {
  if (among?.length === 0) return;
  const { roles } = await readAccess(site.client, site.signal, { users: [], roles: among });
  const names = new Set(among ?? [...roles.keys(), ...log.roles.keys()]);
  await logEvents(
    site,
    log,
    [...names].flatMap((role) => unloggedPermissions(log, role, roles.get(role), by)),
  );
}

/**
 * Reads the passwords of the users who will be added from their client kits.
 * @throws {@link WizardError} `files-refused` if a password file is missing.
 */
async function passwordsOfNewUsers(
  { plan, dir }: Workspace,
  { facts, target }: AccessUpdate,
): Promise<ReadonlyMap<string, string | undefined>> {
  const passwords = new Map<string, string | undefined>();
  for (const user of usersOf(plan))
    if (target.users.has(user.name) && !facts.store.users.has(user.name))
      passwords.set(user.name, await passwordOf(user, dir));
  return passwords;
}

async function passwordOf({ name, password }: User, dir: string): Promise<string | undefined> {
  if (!password) return undefined;
  const path = join(dir, kitFiles(name).password);
  const text = await readPassword(path);
  if (text !== undefined) return text;
  const hint = `${command('apply')} creates one`;
  throw new WizardError('files-refused', `the password file of ${name} is missing: ${path}`, { path, hint });
}
