import { ClusterError, type EtcdClient, type LeaseInfo, withTimeout } from '#cluster';
import { openHistoryFile } from '../../access/history/file.js';
import { approvedUsers } from '../../access/history/log.js';
import { deleteUser } from '../../access/reconcile.js';
import { syncPortalRecords } from '../../access/records/administration.js';
import { deletePortalUserRecord } from '../../access/records/people.js';
import { readRoster } from '../../access/records/roster.js';
import { readRolePermissions } from '../../access/rights.js';
import { needsCaImport } from '../../artifacts/missing-ca.js';
import type { RevocationResult } from '../../certificates/revoking.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { usageError } from '../../errors/usage.js';
import { withoutUser } from '../../plan/edit-text.js';
import { type Plan, rootUserAndRole, usersOf } from '../../plan/plan.js';
import { userNameRule } from '../../plan/rules.js';
import { restartMembers, resumeRestart } from '../../rollout/deliver.js';
import { withRootClient } from '../../store/client.js';
import type { PassphraseSource } from '../../workspace/authority.js';
import { withDirLedger } from '../../workspace/authority.js';
import { kitFolder } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import { editPlan, type PlanEdit, previewPlanEdit } from '../../workspace/plan-store.js';
import { moveToRetired } from '../../workspace/set-aside.js';
import type { Workspace } from '../../workspace/workspace.js';
import { applyPlanFiles } from '../apply/files.js';
import { isUnreachable, type PlanEditOptions } from './add.js';
import { certificatesIssuedTo } from './certificates.js';
import { findWritableLeases, type LeaseSearchResult } from './leases.js';
import { deleteRemovalRecord, revokeUsers } from './revoke.js';
import { findMembersAcceptingUser } from './still-admitted.js';

export interface RemoveUserOptions extends PlanEditOptions {
  readonly name: string;
  readonly passphrases: PassphraseSource;
  readonly workspace: Workspace;
}

const timeoutMs = 10_000;

/** The result of removing a user. */
export interface UserRemoval extends Omit<RevocationResult, 'result'> {
  readonly revoked: readonly string[];
  readonly store: 'removed' | 'not-there' | { readonly unreachable: string };
  /** Whether the user has used single sign-on, and may do so again. */
  readonly signedIn: boolean;
  /** False if the portal may have issued certificates that DIR does not know yet. */
  readonly complete: boolean;
  /** With auth disabled, only the revocation list blocks access. */
  readonly authIsOn: boolean;
  /** While auth is disabled: the members that still accept the user's certificates. */
  readonly admittedBy: readonly string[];
  /** Whether open watches were closed: etcd checks permissions only when a watch starts. */
  readonly watchesEnded: boolean;
  /** Leases on keys that the user could write. */
  readonly leases: readonly LeaseInfo[];
  /** The number of leases that were not checked. */
  readonly leasesUnseen: number;
  /** Why the leases could not be listed. */
  readonly leasesError: string | undefined;
  /** Where the client kit was moved. */
  readonly kit: string | undefined;
  readonly plan: Plan;
}

/**
 * Revokes the user's certificates, then removes the user from the store and the plan. A repeated call completes an interrupted one.
 * @throws WizardError `answer-refused` before anything is revoked, `no-such-user`, `busy`, `rotation` · PkiError · ClusterError if a running store rejects it
 */
export const removeUser = (options: RemoveUserOptions, plan: Plan): Promise<UserRemoval> =>
  withLock(options.dir, { signal: options.signal }, () => remove(options, plan));

/** @throws WizardError `usage` */
export function requireRemovableName(name: string): void {
  if (name === rootUserAndRole)
    throw usageError(
      "can't remove root: quorate signs in as this user",
      `to revoke a certificate of root, use ${command('cert revoke')}`,
    );
  // The name is part of a path that is moved.
  const finding = userNameRule(name);
  if (finding !== undefined) throw usageError(finding.what);
}

/** Without the CA, the user is only removed from the store. */
const nothingRevoked = { result: [], later: [], listed: undefined, delivered: [], complete: true } as const;

async function remove(options: RemoveUserOptions, plan: Plan): Promise<UserRemoval> {
  const { dir, name, now, passphrases, session, workspace } = options;
  requireRemovableName(name);
  const edit: PlanEdit = (text) => withoutUser(text, name);
  await previewPlanEdit(dir, edit);
  const isDeclared = usersOf(plan).some((user) => user.name === name);
  const job = { dir, passphrases, plan, now };
  const hasCa = !(await needsCaImport(plan, dir));
  const { users, removed } = await readRoster(plan, dir, now);
  const wasRequested = approvedUsers(await openHistoryFile(dir).read()).has(name);
  const wasKnown = isDeclared || wasRequested || [...users, ...removed].some((user) => user.name === name);
  const {
    result: revoked,
    later,
    listed,
    delivered,
    complete,
  } = hasCa ? await revokeUsers(job, [name], true) : nothingRevoked;
  const {
    store,
    signedIn = false,
    authIsOn = true,
    leases,
    unseen,
    leasesError,
  } = await removeFromStore(options, plan, wasRequested);
  if (hasCa && store === 'not-there' && !wasKnown && revoked.length === 0) await deleteRemovalRecord(job, name);
  // After an interrupted removal the user may be gone from the store, but still have open watches.
  const mayWatch = store === 'removed' || (store === 'not-there' && isDeclared);
  const watchesEnded = workspace.engine.closesRevokedConnections || (mayWatch && (await closeConnections(workspace)));
  const admittedBy = authIsOn ? [] : await findMembersAcceptingUser(name, plan, dir, options.signal);
  const next = await editPlan(dir, edit);
  const kit = await moveToRetired(dir, kitFolder(name), now);
  await applyPlanFiles(session, next, { users: [name] });
  await syncPortalRecords(next, dir, now);
  const wasIssued = async () =>
    hasCa && withDirLedger({ dir }, (ledger) => certificatesIssuedTo(ledger, { name, plan }, now).length > 0);
  if (store === 'not-there' && !isDeclared && !(await wasIssued())) {
    const what = `there is no user ${name} in the plan, the ledger or the store`;
    throw new WizardError('no-such-user', what, { hint: `${command('user list')} shows all users` });
  }
  return {
    revoked,
    later,
    listed,
    delivered,
    complete,
    authIsOn,
    admittedBy,
    store,
    signedIn,
    watchesEnded,
    leases,
    leasesUnseen: unseen,
    leasesError,
    kit,
    plan: next,
  };
}

/** Restarts local members. On servers that needs a separate confirmation. @returns whether it did */
async function closeConnections(workspace: Workspace): Promise<boolean> {
  const { dir, runtime } = workspace;
  if (runtime.driver.control !== 'processes') return false;
  await resumeRestart(workspace);
  return (await runtime.driver.stoppedMembers(dir)).length === 0 && restartMembers(workspace);
}

const noLeases: LeaseSearchResult = { leases: [], unseen: 0 };

function failedLeaseSearch(error: unknown): LeaseSearchResult & Pick<UserRemoval, 'leasesError'> {
  if (error instanceof ClusterError) return { ...noLeases, leasesError: error.message };
  throw error;
}

type FromStore = Pick<UserRemoval, 'store'> &
  Partial<Pick<UserRemoval, 'signedIn' | 'authIsOn' | 'leasesError'>> &
  LeaseSearchResult;

/** Removes the user from the store, which invalidates their tokens. */
async function removeFromStore(
  { dir, name, signal }: RemoveUserOptions,
  plan: Plan,
  wasRequested: boolean,
): Promise<FromStore> {
  const work = async (client: EtcdClient, late: AbortSignal): Promise<FromStore> => {
    const { enabled: authIsOn } = await client.auth.status({ signal: late });
    // Delete the record first: without it the portal treats the user as a plan user, and grants no access.
    const signedIn = (await deletePortalUserRecord(client, name)) && !wasRequested;
    if (!(await client.auth.userList({ signal: late })).includes(name))
      return { store: 'not-there', authIsOn, ...noLeases };
    const roles = await client.auth.userGet(name, { signal: late });
    const rights = await readRolePermissions(client, roles, late);
    await deleteUser(client.auth, name, late);
    // The user is removed even if the leases can't be listed.
    const found = await findWritableLeases(client, rights, late).catch(failedLeaseSearch);
    return { store: 'removed', signedIn, authIsOn, ...found };
  };
  try {
    return await withRootClient(plan, dir, (client) => withTimeout(timeoutMs, signal, (late) => work(client, late)));
  } catch (error) {
    if (signal.aborted) throw error;
    if (error instanceof ClusterError && error.code === 'user-not-found') return { store: 'not-there', ...noLeases };
    if (isUnreachable(error)) return { store: { unreachable: error.message }, ...noLeases };
    throw error;
  }
}
