import assert from 'node:assert';
import { ClusterError, type EtcdClient, hasServerResponded, type LeaseInfo, withTimeout } from '#cluster';
import type { Ledger } from '#pki';
import type { AccessDifference } from '../../access/access-difference.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { activeGrants } from '../../access/history/grants.ts';
import { approvedUsers, summarizeHistory } from '../../access/history/log.ts';
import type { Probe } from '../../access/probes/members.ts';
import { userRemovedProbe } from '../../access/probes/users.ts';
import type { Verification } from '../../access/probes/verification.ts';
import { syncPortalRecords } from '../../access/records/administration.ts';
import { readRoster } from '../../access/records/roster.ts';
import { synchronizePortal } from '../../access/records/synchronize.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import type { RevocationResult } from '../../certificates/revoking.ts';
import { withDirLedger } from '../../dir/authority.ts';
import { kitFolder } from '../../dir/layout.ts';
import { withLock } from '../../dir/lock.ts';
import { findNameRisks } from '../../dir/name-risks.ts';
import { moveToRetired } from '../../dir/set-aside.ts';
import { isUnavailable, withRootClient } from '../../members/client/client.ts';
import { readRolePermissions } from '../../members/client/permissions.ts';
import type { Workspace } from '../../members/workspace.ts';
import { withBlockedUsers } from '../../plan/edit-text.ts';
import { type Plan, rootUserAndRole, usersOf } from '../../plan/plan.ts';
import { userNameRule } from '../../plan/rules.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { checkEach } from '../../util/errors/check-each.ts';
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
import { divideRevocation, readOwners } from './divided-revocation.ts';
import { type LeaseSearchResult, readLeases, selectWritableLeases } from './leases.ts';
import { ownRolesOf } from './own-role.ts';
import { type AccessState, holdersOf, isPlanEnough, readOfflineState, readStateOfUsers } from './state.ts';

const timeoutMs = 10_000;

export interface UserRemoval extends Omit<RevocationResult, 'result'> {
  readonly name: string;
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
 * Revokes the users' certificates, then removes the users from the store and the plan. Each step is taken once for all
 * of them. A repeated call completes an interrupted one.
 * @returns A result for each name, in their order.
 * @throws {@link WizardError} `no-such-user` if a user is unknown, or `answer-refused` if the change to the plan is
 * refused. Nothing has been revoked in either case.
 * @throws {@link ClusterError} if a running store rejects the removal.
 */
export function removeUsers(workspace: Workspace, names: readonly string[]): Promise<readonly UserRemoval[]> {
  const { dir, signal } = workspace;
  const now = workspace.now();
  return withLock(dir, { signal }, () => remove(workspace, names, now));
}

/** Like {@link removeUsers}, for one user. */
export async function removeUser(workspace: Workspace, name: string): Promise<UserRemoval> {
  const [removal] = await removeUsers(workspace, [name]);
  assert(removal);
  return removal;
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
const readStateForRemoval = (workspace: Workspace, names: readonly string[]): Promise<AccessState> =>
  readStateOfUsers(workspace, names).catch((error: Error) =>
    workspace.signal.aborted ? Promise.reject(error) : readOfflineState(workspace, error),
  );

/** Throws like {@link removeUsers} if names are unknown, so that a caller can check them before asking to confirm. */
export async function checkUsersToRemove(workspace: Workspace, names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  const state = await readStateForRemoval(workspace, names);
  await checkEach(names, (name) => requireKnownUser(workspace, state, name, workspace.now()));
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
 * Decides to remove users and their own roles, as if one after another. The roles are kept if the store is
 * unreachable, because only the store knows all holders of a role. Pure.
 * @returns The decision, and the deleted roles by user.
 */
export function decideRemovals(
  state: AccessState,
  names: readonly string[],
): { readonly decision: AccessDecision; readonly ownRoles: ReadonlyMap<string, readonly string[]> } {
  const decision = new AccessDecision(state);
  const ownRoles = new Map<string, readonly string[]>();
  const gone = new Set<string>();
  for (const name of names) {
    decision.users.set(name, undefined);
    if (state.unreachable !== undefined && !isPlanEnough(state, { endsAccess: true })) continue;
    const own = ownRolesOf(state.plan, state.facts, name, gone);
    ownRoles.set(name, own);
    gone.add(name);
    for (const role of own) decision.deleteRole(role);
    for (const { name: role, owner } of state.plan.access.roles) {
      if (owner !== name || own.includes(role)) continue;
      const others = holdersOf(state.facts, role).filter((user) => !names.includes(user));
      if (others.length > 0) decision.notes.push(`the role ${quoteIfNeeded(role)} is kept for ${formatNames(others)}`);
    }
  }
  return { decision, ownRoles };
}

/**
 * Ends the users' credentials, and looks for their leases. It runs before the plan changes, so that a repeated call
 * still finds the users in the plan.
 */
async function endAccess(workspace: Workspace, names: readonly string[]) {
  const ended = await endCredentials(workspace, { kind: 'users', names, fromStore: true });
  const deletion = ended.store;
  assert(deletion);
  if ('failure' in deletion && !isUnavailable(deletion.failure)) throw deletion.failure;
  const searches = await searchLeases(workspace, 'deleted' in deletion ? deletion.deleted : new Map());
  return { ended, deletion, searches };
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

async function confirmBlocked({ plan, dirState, now, report }: Workspace, names: readonly string[]): Promise<void> {
  const who = formatNames(names);
  report.say(
    `added ${who} to portal.signIn.blocked; to let them sign in again, delete that, and run ${command('apply')}`,
  );
  if ((await synchronizePortal(plan, dirState, now())).signInOutdated)
    leaveStep(report, `${who} can sign in again until the portal has its new settings: ${command('apply')}`);
}

async function remove(workspace: Workspace, names: readonly string[], now: Date): Promise<readonly UserRemoval[]> {
  const { dir, dirState } = workspace;
  names.forEach(requireRemovableName);
  const state = await readStateForRemoval(workspace, names);
  for (const name of names) await requireKnownUser(workspace, state, name, now);
  const blocked = names.filter((name) => needsBlocking(state, name));
  const { decision, ownRoles } = decideRemovals(state, names);
  const change = await checkDecision(workspace, decision, {
    endsAccess: true,
    ...(blocked.length > 0 && { portal: true, edit: (text) => withBlockedUsers(text, blocked) }),
  });
  const { ended, deletion, searches } = await endAccess(workspace, names);
  const { workspace: edited, difference, isOnlyPlanned } = await writeDecision(change);
  const kits = new Map<string, string | undefined>();
  // An invalid user name has no kit, and is not safe to use in a path.
  for (const name of names.filter((each) => userNameRule(each) === undefined))
    kits.set(name, await moveToRetired(dir, kitFolder(name), now));
  await syncPortalRecords(edited.plan, dirState, now);
  const uploadFailure = await deliverRevocations(edited);
  if (blocked.length > 0) await confirmBlocked(edited, blocked);
  const all = isOnlyPlanned
    ? []
    : await verifyEndedCredentials(edited, ended, await removalProbes(workspace, names, now));
  const shareOf = divideRevocation(await readOwners(dir, ended, all), ended, all);
  return names.map((name, at) => {
    const { revoked, verifications } = shareOf(name);
    const isOwn = (user: string): boolean => user === name || (at === 0 && !names.includes(user));
    const left = (isOnlyPlanned ? [] : ended.stillWorks).filter(
      ({ kind, user }) => isOwn(user) && !(kind === 'sign-in' && blocked.includes(name)),
    );
    const { leases, unseen, leasesError } = searches.get(name) ?? noLeases;
    return {
      name,
      revoked,
      listed: ended.listed,
      delivered: ended.delivered,
      verifications,
      uploadFailure,
      store: isOnlyPlanned ? 'not-there' : storeOutcome(deletion, name),
      isOnlyPlanned,
      stillWorks: [...left, ...acceptedCertificates(verifications)],
      leases,
      leasesUnseen: unseen,
      leasesError,
      removedRoles: ownRoles.get(name) ?? [],
      kit: kits.get(name),
      plan: edited.plan,
      difference: difference.filter(({ user }) => isOwn(user)),
    };
  });
}

/**
 * A user may still have a certificate from before the adoption. Such a certificate is revoked only if it was found and
 * no member presents it.
 */
async function removalProbes({ plan, dirState }: Workspace, names: readonly string[], now: Date): Promise<Probe[]> {
  if (await needsCaImport(plan, dirState)) return names.map((name) => userRemovedProbe(name, true));
  const risks = (await findNameRisks(dirState, names, now)).filter((risk) => risk.hasUnknownCertificate);
  const withUnknown = new Set(risks.map(({ name }) => name));
  return names.map((name) => userRemovedProbe(name, withUnknown.has(name)));
}

type LeaseSearch = LeaseSearchResult & Pick<UserRemoval, 'leasesError'>;

const noLeases: LeaseSearch = { leases: [], unseen: 0, leasesError: undefined };

/**
 * Finds the leases on keys that each user could write. A failure is returned as `leasesError`, so that the users are
 * still removed.
 * @param deleted - The roles that each user had.
 */
async function searchLeases(
  { plan, dir, dirState, signal }: Workspace,
  deleted: ReadonlyMap<string, readonly string[]>,
): Promise<ReadonlyMap<string, LeaseSearch>> {
  if (deleted.size === 0) return new Map();
  const { users } = summarizeHistory(await openHistoryFile(dir).read());
  const search = async (client: EtcdClient, late: AbortSignal): Promise<[string, LeaseSearch][]> => {
    const { leases, unseen } = await readLeases(client, late);
    if (leases.length + unseen === 0) return [];
    const existing = await client.auth.roleList({ signal: late });
    return mapConcurrent([...deleted], async ([name, roles]) => {
      // Include the user's former roles, because a lease outlasts the role with which it was created.
      const ended = existing.filter((role) => users.get(name)?.ended.has(role));
      const permissions = await readRolePermissions(client, [...new Set([...roles, ...ended])], late);
      return [name, { leases: selectWritableLeases(leases, permissions), unseen, leasesError: undefined }];
    });
  };
  try {
    return new Map(
      await withRootClient(plan, dirState, (client) => withTimeout(timeoutMs, signal, (late) => search(client, late))),
    );
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return new Map(deleted.keys().map((name) => [name, { ...noLeases, leasesError: error.message }]));
  }
}

/** Summarizes what happened to the user in the store. */
function storeOutcome(deletion: StoreDeletion, name: string): UserRemoval['store'] {
  if ('deleted' in deletion) return deletion.deleted.has(name) ? 'removed' : 'not-there';
  return { unreachable: deletion.failure.message, isRunning: hasServerResponded(deletion.failure) };
}
