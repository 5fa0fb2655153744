// Finds the access that restored data has to start with: that of the data that it replaces, or what DIR knows if
// that data is lost.

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type AccessReplacement, readSnapshotAccess, type SnapshotAccess } from '#cluster/snapshots';
import { pathExists } from '#pki';
import { byName, planFacts } from '../../access/desired/facts.ts';
import {
  continuedAccess,
  correctedAccess,
  type RestoredAccess,
  type RestoreFacts,
  type SnapshotOrigin,
  stoppedAccess,
} from '../../access/desired/restored.ts';
import { readDirFacts } from '../../access/dir-site.ts';
import { hasApiServerUser } from '../../access/enable-auth.ts';
import { readDeclaredAccessWith } from '../../access/ever-declared.ts';
import { type AccessHistory, mergeHistories } from '../../access/history/events.ts';
import { isIdentityRole, readIdentityRole } from '../../access/identity.ts';
import { findExistingPortalFolder, withExistingPortal } from '../../access/records/existing-portal.ts';
import { invitationsPrefix } from '../../access/records/invitations.ts';
import { deriveRecordKey } from '../../access/records/sealed.ts';
import { synchronizeHistory } from '../../access/records/synchronize.ts';
import { adoptedLogin } from '../../dir/admin-login.ts';
import { isAdopted } from '../../dir/adoption.ts';
import { expectsAuth } from '../../dir/auth-state.ts';
import { kitFiles } from '../../dir/layout.ts';
import { readRecordedPasswords } from '../../dir/password-record.ts';
import { hashPassword, readPassword } from '../../dir/passwords.ts';
import { upkeepPrefix } from '../../members/client/upkeep-reports.ts';
import type { Workspace } from '../../members/workspace.ts';
import { kitUsersOf, usersOf } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { historyIn, recordsPrefix, toAccessCopy, toReplacement } from './access-copy.ts';
import type { PresentData } from './present-data.ts';

export interface AccessOptions {
  readonly origin: SnapshotOrigin;
  /** Whether to keep the snapshot's users whom this cluster does not know. */
  readonly keepsUsers: boolean;
}

/** What the user is told about the access in restored data. */
export interface AccessOutcome extends Pick<RestoredAccess, 'leftOut' | 'withoutPassword' | 'awaitingPortal'> {
  readonly source: PresentData['source'] | 'dir';
  /** The snapshot's users whom the replaced data lacks. */
  readonly added: readonly string[];
}

/** Hashes the passwords that DIR has in clear. A kit whose password file is missing is left out. */
async function hashKitPasswords({ plan, dir, dirState }: Workspace): Promise<ReadonlyMap<string, string>> {
  const hashes = new Map(kitUsersOf(plan).flatMap(({ name, password }) => (password ? [] : [[name, '']])));
  await mapConcurrent(
    usersOf(plan).filter(({ password }) => password),
    async ({ name }) => {
      const password = await readPassword(join(dir, kitFiles(name).password));
      if (password) hashes.set(name, await hashPassword(password));
    },
  );
  const login = await adoptedLogin.read(dirState);
  if (login !== undefined) hashes.set(login.user, await hashPassword(login.password));
  return hashes;
}

async function readFacts(
  workspace: Workspace,
  snapshot: SnapshotAccess,
  histories: readonly AccessHistory[],
  options: AccessOptions,
): Promise<RestoreFacts> {
  const { plan, dir, dirState } = workspace;
  const now = workspace.now();
  const known = await synchronizeHistory(await withExistingPortal(plan, dir), dirState);
  // The snapshot and the present data may be newer than DIR's last contact with the portal.
  const history = histories.reduce((all, each) => mergeHistories(all, each), known.history);
  return {
    ...(await readDirFacts(workspace, history, now)),
    ...options,
    plan: planFacts(plan.access, await readDeclaredAccessWith(dirState, plan.access)),
    isLogCurrent: known.hasJournal,
    history,
    now,
    revision: snapshot.revision,
    keepsDirectGrants: await isAdopted(dirState),
    kitPasswords: await hashKitPasswords(workspace),
    recordedPasswords: byName(await readRecordedPasswords(dirState)),
  };
}

/** Whether data without auth gets it. Like `canEnableAuth`, this locks out no client that has worked so far. */
async function enablesAuth({ plan, dirState }: Workspace, isKubernetes: boolean): Promise<boolean> {
  if (await isAdopted(dirState)) return expectsAuth(plan, dirState);
  return hasApiServerUser(plan) || !isKubernetes;
}

/** The users who still have a password file, although the plan has taken their password away. */
async function findDroppedPasswords({ plan, dir }: Workspace): Promise<readonly string[]> {
  const names = kitUsersOf(plan).flatMap(({ name, password }) => (password ? [] : name));
  return (
    await mapConcurrent(names, async (name) => ((await pathExists(join(dir, kitFiles(name).password))) ? [name] : []))
  ).flat();
}

/**
 * Returns the present data, unless the snapshot and DIR know more about access. That is so if the data has no auth, or
 * if it lags behind a snapshot of its own cluster.
 */
export function usableFor(
  snapshot: SnapshotAccess,
  origin: SnapshotOrigin,
  present?: PresentData,
): PresentData | undefined {
  if (present === undefined || !(present.access.enabled || present.source === 'interrupted')) return undefined;
  const isOlder = origin === 'own' && present.access.authRevision < snapshot.authRevision;
  return present.source === 'lagging' && isOlder ? undefined : present;
}

/** Returns the access in the present data, with what DIR knows and the data may lack. */
async function accessIn(
  workspace: Workspace,
  facts: RestoreFacts,
  { source, access }: PresentData,
  seal: Uint8Array | undefined,
): Promise<RestoredAccess> {
  const copy = toAccessCopy(access, seal);
  if (source === 'running') return { ...copy, leftOut: [], withoutPassword: [], awaitingPortal: [] };
  const own = { ...facts, origin: 'own', revision: access.revision } as const;
  if (source === 'lagging') return correctedAccess({ ...own, keepsDirectGrants: true }, copy);
  return stoppedAccess(own, copy, await findDroppedPasswords(workspace));
}

/** Returns the changes to the snapshot's own keys of Quorate, besides the portal's user records. */
export function recordChanges(
  snapshot: SnapshotAccess,
  origin: SnapshotOrigin,
  present?: PresentData,
): AccessReplacement['values'] {
  const changes = new Map<string, Uint8Array | undefined>();
  // With another cluster's reports and backup stamp, this cluster's next backups would count as that one's.
  for (const key of snapshot.keys.keys())
    if (origin === 'foreign' && key.startsWith(upkeepPrefix)) changes.set(key, undefined);
  // A member that lags may have an invitation that has been used or withdrawn since.
  if (present === undefined || present.source === 'lagging') return changes;
  for (const [key, { value }] of present.access.keys)
    if (key.startsWith(invitationsPrefix) && !isDeepStrictEqual(value, snapshot.keys.get(key)?.value))
      changes.set(key, value);
  return changes;
}

export interface PresentAccess {
  readonly snapshot: SnapshotAccess;
  readonly replacement: AccessReplacement;
  readonly outcome: AccessOutcome;
}

/**
 * Returns the access to write into the data that is restored from `file`.
 * @param found - The data that the restore replaces. Undefined if it is lost.
 */
export async function findPresentAccess(
  workspace: Workspace,
  file: string,
  found: PresentData | undefined,
  { isKubernetes, ...options }: AccessOptions & { readonly isKubernetes: boolean },
): Promise<PresentAccess> {
  const { plan, dir, dirState, signal } = workspace;
  const portal = await findExistingPortalFolder(plan, dir);
  const seal = portal === undefined ? undefined : await deriveRecordKey(portal);
  const snapshot = await readSnapshotAccess(file, recordsPrefix, { signal });
  const present = usableFor(snapshot, options.origin, found);
  const sources = present === undefined ? [snapshot] : [snapshot, present.access];
  const histories = sources.map((each) => historyIn(each, seal));
  const facts = await readFacts(workspace, snapshot, histories, options);
  const old = toAccessCopy(snapshot, seal);
  const current = present && (await accessIn(workspace, facts, present, seal));
  const access = current === undefined ? correctedAccess(facts, old) : continuedAccess(facts, old, current);
  const { users, roles, values } = toReplacement(access, old, sources, seal);
  const identity =
    (await readIdentityRole(dirState)) ?? found?.access.roles.find(({ name }) => isIdentityRole(name))?.name;
  return {
    snapshot,
    replacement: {
      users,
      roles: identity === undefined ? roles : [...roles, { name: identity, permissions: [] }],
      values: new Map([...values, ...recordChanges(snapshot, options.origin, present)]),
      enabled: sources.some(({ enabled }) => enabled) || (await enablesAuth(workspace, isKubernetes)),
      authRevision: Math.max(snapshot.authRevision, found?.access.authRevision ?? 0),
    },
    outcome: {
      source: present?.source ?? 'dir',
      leftOut: access.leftOut,
      added: current === undefined ? [] : [...access.users.keys()].filter((name) => !current.users.has(name)),
      withoutPassword: [...(current?.withoutPassword ?? []), ...access.withoutPassword],
      awaitingPortal: [...(current?.awaitingPortal ?? []), ...access.awaitingPortal],
    },
  };
}
