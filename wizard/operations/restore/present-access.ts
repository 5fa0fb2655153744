// Finds the access that restored data has to start with: that of the running cluster, or else what DIR knows.

import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { type AccessReplacement, readSnapshotAccess, type SnapshotAccess } from '#cluster/snapshots';
import { byName, planFacts } from '../../access/desired/facts.js';
import {
  type AccessCopy,
  continuedAccess,
  correctedAccess,
  type RestoredAccess,
  type RestoreFacts,
  type SnapshotOrigin,
} from '../../access/desired/restored.js';
import { readDirFacts } from '../../access/dir-site.js';
import { hasApiServerUser } from '../../access/enable-auth.js';
import { readDeclaredAccessWith } from '../../access/ever-declared.js';
import { mergeHistories } from '../../access/history/events.js';
import { findExistingPortalFolder, withExistingPortal } from '../../access/records/existing-portal.js';
import { deriveRecordKey } from '../../access/records/sealed.js';
import { synchronizeHistory } from '../../access/records/synchronize.js';
import { adoptedLogin } from '../../dir/admin-login.js';
import { isAdopted } from '../../dir/adoption.js';
import { expectsAuth } from '../../dir/auth-state.js';
import { kitFiles } from '../../dir/layout.js';
import { readRecordedPasswords } from '../../dir/password-record.js';
import { hashPassword, readPassword } from '../../dir/passwords.js';
import { readRestoreRecord } from '../../dir/restore-record.js';
import { copyStagedData, isReplacingData } from '../../dir/staged-data.js';
import { withRootClient } from '../../members/client/client.js';
import { chooseSnapshotSource, saveSnapshot } from '../../members/client/snapshot-save.js';
import { upkeepPrefix } from '../../members/client/upkeep-reports.js';
import type { Workspace } from '../../members/workspace.js';
import { kitUsersOf, type Member, usersOf } from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import { historyIn, recordsPrefix, toAccessCopy, toReplacement } from './access-copy.js';
import { withScratchFolder, withSnapshotOfData } from './scratch.js';

export interface AccessOptions {
  readonly origin: SnapshotOrigin;
  /** Whether to keep the snapshot's users whom this cluster does not know. */
  readonly keepsUsers: boolean;
  /** The members that may serve the cluster now. */
  readonly serving: readonly Member[];
}

/** What the user is told about the access in restored data. */
export interface AccessOutcome extends Pick<RestoredAccess, 'leftOut' | 'withoutPassword' | 'awaitingPortal'> {
  readonly source: 'cluster' | 'dir';
}

/** Reads the running cluster through a snapshot, because no other request returns the hashes of passwords. */
async function readRunning(workspace: Workspace, members: readonly Member[]): Promise<SnapshotAccess | undefined> {
  const { plan, dir, signal, report } = workspace;
  if (members.length === 0) return undefined;
  try {
    return await withRootClient({ ...plan, members }, dir, async (client) => {
      const { endpoint, hasLeader } = await chooseSnapshotSource(client, signal);
      // A member that is cut off may have missed a revocation.
      if (!hasLeader) return undefined;
      report.progress('reading the users and roles of the running cluster');
      return withScratchFolder(dir, async (folder) => {
        const path = join(folder, 'snapshot.db');
        await saveSnapshot({ client, endpoint, path, force: false, signal, progress: () => {} });
        return readSnapshotAccess(path, recordsPrefix, { signal });
      });
    });
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    report.detail(`the cluster's users and roles can't be read: ${error.message}`);
    return undefined;
  }
}

/** Reads the data of an interrupted restore, which got its access while the cluster may still have run. */
async function readInterrupted(workspace: Workspace): Promise<SnapshotAccess | undefined> {
  const { dir, signal } = workspace;
  if (!(await isReplacingData(dir))) return undefined;
  const copy = (folder: string): Promise<void> => copyStagedData(dir, folder);
  return withSnapshotOfData(workspace, copy, (path) => readSnapshotAccess(path, recordsPrefix, { signal }));
}

/** Hashes the passwords that DIR has in clear. A kit whose password file is missing is left out. */
async function hashKitPasswords({ plan, dir }: Workspace): Promise<ReadonlyMap<string, string>> {
  const hashes = new Map(kitUsersOf(plan).flatMap(({ name, password }) => (password ? [] : [[name, '']])));
  await mapConcurrent(
    usersOf(plan).filter(({ password }) => password),
    async ({ name }) => {
      const password = await readPassword(join(dir, kitFiles(name).password));
      if (password) hashes.set(name, await hashPassword(password));
    },
  );
  const login = await adoptedLogin.read(dir);
  if (login !== undefined) hashes.set(login.user, await hashPassword(login.password));
  return hashes;
}

async function readFacts(
  workspace: Workspace,
  snapshot: SnapshotAccess,
  seal: Uint8Array | undefined,
  options: AccessOptions,
): Promise<RestoreFacts> {
  const { plan, dir } = workspace;
  const now = workspace.now();
  const known = await synchronizeHistory(await withExistingPortal(plan, dir), dir);
  // The snapshot may be newer than DIR's last contact with the portal.
  const history = mergeHistories(known.history, historyIn(snapshot, seal));
  return {
    ...(await readDirFacts(workspace, history, now)),
    ...options,
    plan: planFacts(plan.access, await readDeclaredAccessWith(dir, plan.access)),
    isLogCurrent: known.hasJournal,
    history,
    now,
    revision: snapshot.revision,
    keepsDirectGrants: await isAdopted(dir),
    kitPasswords: await hashKitPasswords(workspace),
    recordedPasswords: byName(await readRecordedPasswords(dir)),
  };
}

/** Whether data without auth gets it. Like `canEnableAuth`, this locks out no client that has worked so far. */
async function enablesAuth({ plan, dir }: Workspace, isKubernetes: boolean): Promise<boolean> {
  if (await isAdopted(dir)) return expectsAuth(plan, dir);
  return hasApiServerUser(plan) || !isKubernetes;
}

export interface PresentAccess {
  readonly snapshot: SnapshotAccess;
  readonly replacement: AccessReplacement;
  /** The revision that the running cluster has reached, or 0. */
  readonly runningRevision: number;
  readonly outcome: AccessOutcome;
}

/** Returns the access to write into the data that is restored from `file`. It changes nothing in the cluster. */
export async function findPresentAccess(
  workspace: Workspace,
  file: string,
  isKubernetes: boolean,
  options: AccessOptions,
): Promise<PresentAccess> {
  const { plan, dir, signal } = workspace;
  const portal = await findExistingPortalFolder(plan, dir);
  const seal = portal === undefined ? undefined : await deriveRecordKey(portal);
  const snapshot = await readSnapshotAccess(file, recordsPrefix, { signal });
  const facts = await readFacts(workspace, snapshot, seal, options);
  const running = await readRunning(workspace, options.serving);
  // Without auth, a running cluster has no access to continue: it may have been started only to be restored.
  const stored = running?.enabled === true ? running : await readInterrupted(workspace);
  // The survivor of an interrupted recovery may have missed a revocation.
  const isCurrent = running?.enabled === true && (await readRestoreRecord(dir))?.revisionPending !== true;
  const presentIn = (copy: SnapshotAccess): AccessCopy =>
    isCurrent
      ? toAccessCopy(copy, seal)
      : correctedAccess(
          { ...facts, origin: 'own', keepsDirectGrants: true, revision: copy.revision },
          toAccessCopy(copy, seal),
        );
  const old = toAccessCopy(snapshot, seal);
  const access = stored === undefined ? correctedAccess(facts, old) : continuedAccess(facts, old, presentIn(stored));
  const sources = stored === undefined ? [snapshot] : [snapshot, stored];
  const { users, roles, values } = toReplacement(access, old, sources, seal);
  // With another cluster's reports and backup stamp, this cluster's next backups would count as that one's.
  const reports = [...snapshot.keys.keys()].filter(
    (key) => options.origin === 'foreign' && key.startsWith(upkeepPrefix),
  );
  const { leftOut, withoutPassword, awaitingPortal } = access;
  return {
    snapshot,
    replacement: {
      users,
      roles,
      values: new Map([...values, ...reports.map((key) => [key, undefined] as const)]),
      enabled: sources.some(({ enabled }) => enabled) || (await enablesAuth(workspace, isKubernetes)),
      authRevision: Math.max(...sources.map(({ authRevision }) => authRevision)),
    },
    runningRevision: running?.revision ?? 0,
    outcome: { source: isCurrent ? 'cluster' : 'dir', leftOut, withoutPassword, awaitingPortal },
  };
}
