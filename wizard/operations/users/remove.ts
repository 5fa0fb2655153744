import assert from 'node:assert';
import { ClusterError, type EtcdClient, type LeaseInfo, withTimeout } from '#cluster';
import { openHistoryFile } from '../../access/history/file.js';
import { activeGrants } from '../../access/history/grants.js';
import { accessLog, approvedUsers } from '../../access/history/log.js';
import { syncPortalRecords } from '../../access/records/administration.js';
import { readRoster } from '../../access/records/roster.js';
import { needsCaImport } from '../../artifacts/missing-ca.js';
import type { RevocationResult } from '../../certificates/revoking.js';
import { withRootClient } from '../../client/client.js';
import { readRolePermissions } from '../../client/permissions.js';
import { withDirLedger } from '../../dir/authority.js';
import { kitFolder } from '../../dir/layout.js';
import { withLock } from '../../dir/lock.js';
import { findNameRisks } from '../../dir/name-risks.js';
import { editPlan, type PlanEdit, previewPlanEdit } from '../../dir/plan-store.js';
import { moveToRetired } from '../../dir/set-aside.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { usageError } from '../../errors/usage.js';
import { withoutUser } from '../../plan/edit-text.js';
import { type Plan, rootUserAndRole, usersOf } from '../../plan/plan.js';
import { userNameRule } from '../../plan/rules.js';
import { userRemovedProbe } from '../../probes/users.js';
import type { Verification } from '../../probes/verification.js';
import { didYouMean } from '../../util/nearest.js';
import { openWorkspace, reopenWorkspace, type Workspace } from '../../workspace.js';
import { certificatesIssuedTo } from '../credentials/certificates.js';
import { closeConnections } from '../credentials/connections.js';
import { endCredentials } from '../credentials/end.js';
import { acceptedCertificates, type Credential, isOpenConnection } from '../credentials/list.js';
import { deleteRemovalRecord } from '../credentials/revoke.js';
import type { StoreDeletion } from '../credentials/store-users.js';
import { verifyEndedCredentials } from '../credentials/verify.js';
import { deliverRevocations } from '../deliver-certificates.js';
import { applyPlanFiles } from '../plan-files.js';
import { isUnreachable } from './add.js';
import { findWritableLeases, type LeaseSearchResult } from './leases.js';
import { removeOwnRoles } from './roles.js';

const timeoutMs = 10_000;

/** The result of removing a user. */
export interface UserRemoval extends Omit<RevocationResult, 'result'> {
  readonly revoked: readonly string[];
  readonly store: 'removed' | 'not-there' | { readonly unreachable: string };
  readonly stillWorks: readonly Credential[];
  /** False if the portal may have issued certificates that DIR does not know yet. */
  readonly complete: boolean;
  readonly verifications: readonly Verification[];
  /** Why the revocation list is not on all hosts. The caller throws it after its report. */
  readonly uploadFailure: Error | undefined;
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
export function removeUser(workspace: Workspace, name: string): Promise<UserRemoval> {
  const { dir, signal } = workspace;
  const now = workspace.now();
  return withLock(dir, { signal }, () => remove(workspace, name, now));
}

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

async function remove(workspace: Workspace, name: string, now: Date): Promise<UserRemoval> {
  const { plan, dir } = workspace;
  requireRemovableName(name);
  const edit: PlanEdit = (text) => withoutUser(text, name);
  await previewPlanEdit(dir, edit);
  const isDeclared = usersOf(plan).some((user) => user.name === name);
  const hasCa = !(await needsCaImport(plan, dir));
  const { users, removed } = await readRoster(plan, dir, now);
  const wasRequested = approvedUsers(await openHistoryFile(dir).read()).has(name);
  const wasKnown = isDeclared || wasRequested || [...users, ...removed].some((user) => user.name === name);
  const ended = await endCredentials(workspace, { kind: 'users', names: [name], fromStore: true });
  const { result: revoked, later, listed, delivered, complete } = ended;
  const deletion = ended.store;
  assert(deletion);
  const store = storeOutcome(deletion);
  const roles = 'deleted' in deletion ? deletion.deleted.get(name) : undefined;
  const { leases, unseen, leasesError } = roles === undefined ? noLeases : await searchLeases(workspace, name, roles);
  if (store === 'not-there' && !wasKnown && revoked.length === 0) await deleteRemovalRecord(workspace, name, now);
  const wasIssued = async () =>
    hasCa && withDirLedger({ dir }, (ledger) => certificatesIssuedTo(ledger, { name, plan }, now).length > 0);
  if (store === 'not-there' && !isDeclared && !(await wasIssued())) {
    const what = `there is no user ${name} in the plan, the ledger or the store`;
    const logged = activeGrants(await openHistoryFile(dir).read()).map(({ user }) => user);
    const meant = didYouMean(name, [...usersOf(plan).map((user) => user.name), ...logged]);
    throw new WizardError('no-such-user', what, { hint: meant ?? `${command('user list')} shows all users` });
  }
  // After an interrupted removal the user may be gone from the store, but still have open watches.
  const mayWatch = store === 'removed' || (store === 'not-there' && isDeclared);
  // On servers, a restart needs a separate confirmation.
  const restarts = mayWatch && workspace.runtime.driver.control === 'processes';
  const watchesEnded = workspace.engine.closesRevokedConnections || (restarts && (await closeConnections(workspace)));
  const edited = openWorkspace(workspace, await editPlan(dir, edit));
  const kit = await moveToRetired(dir, kitFolder(name), now);
  await applyPlanFiles(edited, { users: [name] });
  await syncPortalRecords(edited.plan, dir, now);
  if (typeof store === 'string') await removeOwnRoles(edited, name);
  const uploadFailure = await deliverRevocations(edited);
  const isGone = userRemovedProbe(name, !hasCa || (await hasUnrevokedCertificates(dir, name, now)));
  const verifications = await verifyEndedCredentials(edited, ended, [isGone]);
  const left = ended.stillWorks.filter((each) => !(watchesEnded && isOpenConnection(each)));
  return {
    revoked,
    later,
    listed,
    delivered,
    complete,
    verifications,
    uploadFailure,
    store,
    stillWorks: [...left, ...acceptedCertificates(verifications)],
    watchesEnded,
    leases,
    leasesUnseen: unseen,
    leasesError,
    kit,
    plan: (await reopenWorkspace(edited)).plan,
  };
}

/** Certificates from before an adoption are revoked only if they were found, and no member presents them. */
async function hasUnrevokedCertificates(dir: string, name: string, now: Date): Promise<boolean> {
  return (await findNameRisks(dir, [name], now)).some(({ hasUnknownCertificate }) => hasUnknownCertificate);
}

type LeaseSearch = LeaseSearchResult & Pick<UserRemoval, 'leasesError'>;

const noLeases: LeaseSearch = { leases: [], unseen: 0, leasesError: undefined };

/** The user is removed even if the leases can't be listed. */
async function searchLeases(
  { plan, dir, signal }: Workspace,
  name: string,
  roles: readonly string[],
): Promise<LeaseSearch> {
  // A lease outlasts the role with which it was created.
  const former = accessLog(await openHistoryFile(dir).read()).users.get(name)?.ended;
  const search = async (client: EtcdClient, late: AbortSignal): Promise<LeaseSearch> => {
    const ended = (await client.auth.roleList({ signal: late })).filter((role) => former?.has(role));
    const permissions = await readRolePermissions(client, [...new Set([...roles, ...ended])], late);
    return { ...(await findWritableLeases(client, permissions, late)), leasesError: undefined };
  };
  try {
    return await withRootClient(plan, dir, (client) => withTimeout(timeoutMs, signal, (late) => search(client, late)));
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return { ...noLeases, leasesError: error.message };
  }
}

/** @throws the failure of a store that responds */
function storeOutcome(deletion: StoreDeletion): UserRemoval['store'] {
  if ('deleted' in deletion) return deletion.deleted.size > 0 ? 'removed' : 'not-there';
  if (isUnreachable(deletion.failure)) return { unreachable: deletion.failure.message };
  throw deletion.failure;
}
