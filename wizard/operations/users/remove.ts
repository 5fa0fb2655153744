import assert from 'node:assert';
import { ClusterError, type EtcdClient, hasServerResponded, type LeaseInfo, withTimeout } from '#cluster';
import type { Ledger } from '#pki';
import type { AccessDifference } from '../../access/access-difference.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { activeGrants } from '../../access/history/grants.ts';
import { approvedUsers, summarizeHistory } from '../../access/history/log.ts';
import { userRemovedProbe } from '../../access/probes/users.ts';
import type { Verification } from '../../access/probes/verification.ts';
import { syncPortalRecords } from '../../access/records/administration.ts';
import { readRoster } from '../../access/records/roster.ts';
import { synchronizePortal } from '../../access/records/synchronize.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import type { RevocationResult } from '../../certificates/revoking.ts';
import { withDirLedger } from '../../dir/authority.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { kitFolder } from '../../dir/layout.ts';
import { withLock } from '../../dir/lock.ts';
import { findNameRisks } from '../../dir/name-risks.ts';
import { moveToRetired } from '../../dir/set-aside.ts';
import { isUnavailable, withRootClient } from '../../members/client/client.ts';
import { readRolePermissions } from '../../members/client/permissions.ts';
import type { Workspace } from '../../members/workspace.ts';
import { withBlockedUser } from '../../plan/edit-text.ts';
import { type Plan, rootUserAndRole, usersOf } from '../../plan/plan.ts';
import { userNameRule } from '../../plan/rules.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { usageError } from '../../util/errors/usage.ts';
import { leaveStep } from '../../util/errors/work.ts';
import { formatNames, quoteIfNeeded } from '../../util/format.ts';
import { didYouMean } from '../../util/nearest.ts';
import { certificatesIssuedTo } from '../credentials/certificates.ts';
import { endCredentials } from '../credentials/end.ts';
import { acceptedCertificates, type Credential } from '../credentials/list.ts';
import type { StoreDeletion } from '../credentials/store-users.ts';
import { verifyEndedCredentials } from '../credentials/verify.ts';
import { deliverRevocations } from '../deliver-certificates.ts';
import { checkDecision, writeDecision } from './commit.ts';
import { AccessDecision } from './decision.ts';
import { findWritableLeases, type LeaseSearchResult } from './leases.ts';
import { ownRolesOf } from './own-role.ts';
import { type AccessState, holdersOf, isPlanEnough, readOfflineState, readStateOfUsers } from './state.ts';

const timeoutMs = 10_000;

export interface UserRemoval extends Omit<RevocationResult, 'result'> {
  readonly revoked: readonly string[];
  readonly store: 'removed' | 'not-there' | { readonly unreachable: string; readonly isRunning: boolean };
  /** Whether the cluster is new, so that the user never had access. */
  readonly isOnlyPlanned: boolean;
  readonly stillWorks: readonly Credential[];
  readonly verifications: readonly Verification[];
  /** Why the revocation list is not on all hosts. The caller throws this error after reporting the result. */
  readonly uploadFailure: Error | undefined;
  /** Leases on keys that the user could write. */
  readonly leases: readonly LeaseInfo[];
  /** The number of leases that were not checked. */
  readonly leasesUnseen: number;
  /** Why the leases could not be listed. */
  readonly leasesError: string | undefined;
  /** The roles that only this user had, and that were deleted too. */
  readonly removedRoles: readonly string[];
  /** Where the client kit was moved. */
  readonly kit: string | undefined;
  readonly plan: Plan;
  readonly difference: readonly AccessDifference[];
}

/**
 * Revokes the user's certificates, then removes the user from the store and the plan. A repeated call completes an
 * interrupted one.
 * @throws {@link WizardError} `no-such-user` if the user is unknown, or `answer-refused` if the change to the plan is
 * refused. Nothing has been revoked in either case.
 * @throws {@link ClusterError} if a running store rejects the removal.
 */
export function removeUser(workspace: Workspace, name: string): Promise<UserRemoval> {
  const { dir, signal } = workspace;
  const now = workspace.now();
  return withLock(dir, { signal }, () => remove(workspace, name, now));
}

/** Throws `usage` if the name is root, which can't be removed. */
export function requireRemovableName(name: string): void {
  if (name === rootUserAndRole)
    throw usageError(
      "can't remove root: quorate signs in as this user",
      `to revoke a certificate of root, use ${command('cert revoke')}`,
    );
}

/** Falls back to DIR's state on any error, so that certificates are revoked whatever is wrong with the store. */
const readStateForRemoval = (workspace: Workspace, name: string): Promise<AccessState> =>
  readStateOfUsers(workspace, [name]).catch((error: Error) =>
    workspace.signal.aborted ? Promise.reject(error) : readOfflineState(workspace, error),
  );

/** Throws like {@link removeUser} if the name is unknown, so that a caller can check it before asking to confirm. */
export async function checkUserToRemove(workspace: Workspace, name: string): Promise<void> {
  await requireKnownUser(workspace, await readStateForRemoval(workspace, name), name, workspace.now());
}

/**
 * Checks that the plan, the history, the ledger or the store knows the user. Any valid name passes if the store does
 * not respond, because the store may have that user. It throws `usage` if the name is invalid, or `no-such-user` if it
 * is unknown.
 */
async function requireKnownUser(workspace: Workspace, state: AccessState, name: string, now: Date): Promise<void> {
  const { plan, dir, dirState } = workspace;
  const { facts, history, unreachable } = state;
  if (facts.store.users.has(name) || facts.removals.has(name)) return;
  const finding = userNameRule(name);
  if (finding !== undefined) throw usageError(finding.what);
  const recorded = [...usersOf(plan), ...(await readRoster(plan, dirState, now)).users].map((user) => user.name);
  const known = [...recorded, ...approvedUsers(history).keys(), ...activeGrants(history).map(({ user }) => user)];
  if (unreachable !== undefined || known.includes(name) || facts.store.people?.has(name)) return;
  await synchronizePortal(plan, dirState, now);
  const wasIssued = (ledger: Ledger): boolean => certificatesIssuedTo(ledger, { name, plan }, now).length > 0;
  if (!(await needsCaImport(plan, dirState)) && (await withDirLedger({ dir }, wasIssued))) return;
  const hint = didYouMean(name, known) ?? `${command('user list')} shows all users`;
  throw new WizardError('no-such-user', `there is no user ${name} in the plan, the ledger or the store`, { hint });
}

/**
 * Decides to remove a user and their own roles. The roles are kept if the store is unreachable, because only the store
 * knows all holders of a role. Pure.
 */
export function decideUserRemoval(state: AccessState, name: string): AccessDecision {
  const decision = new AccessDecision(state);
  decision.users.set(name, undefined);
  if (state.unreachable !== undefined && !isPlanEnough(state, { endsAccess: true })) return decision;
  const own = ownRolesOf(state.plan, state.facts, name);
  for (const role of own) decision.deleteRole(role);
  for (const { name: role, owner } of state.plan.access.roles) {
    const others =
      owner === name && !own.includes(role) ? holdersOf(state.facts, role).filter((user) => user !== name) : [];
    if (others.length > 0) decision.notes.push(`the role ${quoteIfNeeded(role)} is kept for ${formatNames(others)}`);
  }
  return decision;
}

/**
 * Ends the user's credentials, and looks for their leases. It runs before the plan changes, so that a repeated call
 * still finds the user in the plan.
 */
async function endAccess(workspace: Workspace, name: string) {
  const ended = await endCredentials(workspace, { kind: 'users', names: [name], fromStore: true });
  const deletion = ended.store;
  assert(deletion);
  const store = storeOutcome(deletion);
  const roles = 'deleted' in deletion ? deletion.deleted.get(name) : undefined;
  const search = roles === undefined ? noLeases : await searchLeases(workspace, name, roles);
  return { ended, store, ...search };
}

/**
 * The account of a single sign-on user stays in their groups, so they could sign in again. Their last claim counts, so
 * that a repeated call completes an interrupted one.
 */
function needsBlocking({ plan, history }: AccessState, name: string): boolean {
  const { signIn } = plan.portal ?? {};
  if (signIn === undefined || signIn.blocked?.includes(name)) return false;
  const before = history.filter(({ user, kind }) => user === name && kind !== 'removed');
  return summarizeHistory(before).users.get(name)?.claim?.owner === 'sign-in';
}

async function confirmBlocked({ plan, dirState, now, report }: Workspace, name: string): Promise<void> {
  report.say(
    `added ${name} to portal.signIn.blocked; to let them sign in again, delete that, and run ${command('apply')}`,
  );
  if ((await synchronizePortal(plan, dirState, now())).signInOutdated)
    leaveStep(report, `${name} can sign in again until the portal has its new settings: ${command('apply')}`);
}

async function remove(workspace: Workspace, name: string, now: Date): Promise<UserRemoval> {
  const { plan, dir, dirState } = workspace;
  requireRemovableName(name);
  const state = await readStateForRemoval(workspace, name);
  await requireKnownUser(workspace, state, name, now);
  const blocks = needsBlocking(state, name);
  const change = await checkDecision(workspace, decideUserRemoval(state, name), {
    endsAccess: true,
    ...(blocks && { portal: true, edit: (text) => withBlockedUser(text, name) }),
  });
  const { ended, store, leases, unseen, leasesError } = await endAccess(workspace, name);
  const { workspace: edited, difference, isOnlyPlanned } = await writeDecision(change);
  const { result: revoked, listed, delivered } = ended;
  const hasCa = !(await needsCaImport(plan, dirState));
  // An invalid user name has no kit, and is not safe to use in a path.
  const kit = userNameRule(name) === undefined ? await moveToRetired(dir, kitFolder(name), now) : undefined;
  await syncPortalRecords(edited.plan, dirState, now);
  const uploadFailure = await deliverRevocations(edited);
  if (blocks) await confirmBlocked(edited, name);
  const isGone = userRemovedProbe(name, !hasCa || (await hasUnrevokedCertificates(dirState, name, now)));
  const verifications = isOnlyPlanned ? [] : await verifyEndedCredentials(edited, ended, [isGone]);
  const left = isOnlyPlanned ? [] : ended.stillWorks;
  return {
    revoked,
    listed,
    delivered,
    verifications,
    uploadFailure,
    store: isOnlyPlanned ? 'not-there' : store,
    isOnlyPlanned,
    stillWorks: [...left.filter(({ kind }) => !(blocks && kind === 'sign-in')), ...acceptedCertificates(verifications)],
    leases,
    leasesUnseen: unseen,
    leasesError,
    removedRoles: [...change.decision.storedRoles.keys()],
    kit,
    plan: edited.plan,
    difference,
  };
}

/**
 * Whether the user may still have a certificate from before the adoption. Such a certificate is revoked only if it was
 * found and no member presents it.
 */
async function hasUnrevokedCertificates(dirState: DirState, name: string, now: Date): Promise<boolean> {
  return (await findNameRisks(dirState, [name], now)).some(({ hasUnknownCertificate }) => hasUnknownCertificate);
}

type LeaseSearch = LeaseSearchResult & Pick<UserRemoval, 'leasesError'>;

const noLeases: LeaseSearch = { leases: [], unseen: 0, leasesError: undefined };

/**
 * Finds the leases on keys that the user could write. A failure is returned as `leasesError`, so that the user is still
 * removed.
 */
async function searchLeases(
  { plan, dir, dirState, signal }: Workspace,
  name: string,
  roles: readonly string[],
): Promise<LeaseSearch> {
  // Include the user's former roles, because a lease outlasts the role with which it was created.
  const former = summarizeHistory(await openHistoryFile(dir).read()).users.get(name)?.ended;
  const search = async (client: EtcdClient, late: AbortSignal): Promise<LeaseSearch> => {
    const ended = (await client.auth.roleList({ signal: late })).filter((role) => former?.has(role));
    const permissions = await readRolePermissions(client, [...new Set([...roles, ...ended])], late);
    return { ...(await findWritableLeases(client, permissions, late)), leasesError: undefined };
  };
  try {
    return await withRootClient(plan, dirState, (client) =>
      withTimeout(timeoutMs, signal, (late) => search(client, late)),
    );
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return { ...noLeases, leasesError: error.message };
  }
}

/** Summarizes what happened to the user in the store. It rethrows the failure unless the store was unreachable. */
function storeOutcome(deletion: StoreDeletion): UserRemoval['store'] {
  if ('deleted' in deletion) return deletion.deleted.size > 0 ? 'removed' : 'not-there';
  if (isUnavailable(deletion.failure))
    return { unreachable: deletion.failure.message, isRunning: hasServerResponded(deletion.failure) };
  throw deletion.failure;
}
