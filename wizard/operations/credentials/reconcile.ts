import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import { currentUsername } from '#pki';
import { byName } from '../../access/desired/facts.ts';
import { isOfPortal } from '../../access/desired/user.ts';
import type { WritingSiteOptions } from '../../access/dir-writer.ts';
import type { NewAccessEvent } from '../../access/history/events.ts';
import { approvedUsers } from '../../access/history/log.ts';
import { type RemovedUser, readRoster } from '../../access/records/roster.ts';
import { hasPortal, type PortalView, synchronizePortal } from '../../access/records/synchronize.ts';
import { flattenPhases } from '../../access/steps.ts';
import type { AppliedUpdate } from '../../access/sync.ts';
import { readPortalFile } from '../../artifacts/portal.ts';
import type { RevocationResult } from '../../certificates/revoking.ts';
import { withDirLedger } from '../../dir/authority.ts';
import { portalFolder } from '../../dir/layout.ts';
import { withRootClient } from '../../members/client/client.ts';
import { acceptsConnections } from '../../members/client/health.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Plan, PortalSettings } from '../../plan/plan.ts';
import { invitedUsersOf, usersOf } from '../../plan/plan.ts';
import { validUserCertificates } from './certificates.ts';
import { resetInheritedPasswords, syncAccessFromDir } from './grants.ts';
import { revokeCertificatesOfRemovedUsers } from './revoke.ts';

// A restore rolls users and the portal's records back to the snapshot. This module removes any access that a restore
// has reinstated.

export interface UserReconcileResult {
  /** False if the store did not respond; the work may then be incomplete. */
  readonly reached: boolean;
  /** Whether members run, but could not be checked for removed users. */
  readonly unchecked: boolean;
  /** Removed users who were in the store, and were deleted from it. */
  readonly cameBack: readonly string[];
  /** Users who had inherited the roles of a removed user with the same name. Those roles were revoked. */
  readonly inherited: readonly string[];
  /** Users of the plan whom the store lacks. */
  readonly missing: readonly string[];
  /** Invited users whose certificates the portal does not know, and so does not renew. */
  readonly unknownToPortal: readonly string[];
  /** Users who signed in with single sign-on, and whom the store lacks. */
  readonly signedOut: readonly string[];
  /** The serial numbers that were revoked: certificates of removed users that only the portal had recorded. */
  readonly revoked: readonly string[];
  readonly list: Pick<RevocationResult, 'listed' | 'delivered'>;
  /** Single sign-on users whose roles were updated to match their groups. */
  readonly groupRoles: readonly { readonly name: string; readonly roles: readonly string[] }[];
  /** Single sign-on users whose groups are not recorded. They lose only the roles that no group grants. */
  readonly unknownGroups: readonly string[];
  /** Names in `portal.signIn.blocked` that no user is known to have signed in with. */
  readonly unknownBlocked: readonly string[];
  /** Whether the plan has changes to `portal.signIn` that were not applied. */
  readonly signInUnapplied: boolean;
  /** Portal users whose roles were restored from the access history. */
  readonly caughtUp: readonly string[];
  readonly expired: readonly NewAccessEvent[];
  /** Whether the running portal uses other single sign-on settings than the plan. */
  readonly signInOutdated: boolean;
}

const notReached: UserReconcileResult = {
  reached: false,
  unchecked: false,
  cameBack: [],
  inherited: [],
  missing: [],
  unknownToPortal: [],
  signedOut: [],
  revoked: [],
  list: { listed: undefined, delivered: [] },
  groupRoles: [],
  unknownGroups: [],
  unknownBlocked: [],
  signInUnapplied: false,
  caughtUp: [],
  expired: [],
  signInOutdated: false,
};

export type ReconcileOptions = Pick<WritingSiteOptions, 'earlierAccess' | 'recordsEndDates'>;

const connectTimeoutMs = 1_000;
const timeoutMs = 30_000;

/**
 * Deletes the users that DIR records as removed from the store, and makes the portal's records and the history agree
 * with the ledger and the plan. If there is nothing to do, it only reads, and needs neither DIR's lock nor the CA key.
 */
export async function reconcileUsers(
  workspace: Workspace,
  options: ReconcileOptions = {},
): Promise<UserReconcileResult> {
  const { plan, dirState } = workspace;
  const now = workspace.now();
  const reachable = await Promise.all(plan.members.map((member) => acceptsConnections(member, connectTimeoutMs)));
  if (!reachable.includes(true)) return notReached;
  const view = await synchronizePortal(plan, dirState, now);
  const { removed } = await readRoster(plan, dirState, now);
  const failed = { ...notReached, unchecked: removed.length > 0 };
  if (view.store === undefined) return failed;

  const known: KnownToDir = { view, removed, applied: await readAppliedPortal(workspace) };
  const outcome = await reconcileStore(workspace, known, now, options);
  const { result: revoked, ...list } = await revokeCertificatesOfRemovedUsers(workspace, view, now);
  if (outcome === undefined) return { ...failed, revoked, list };

  const missing = findMissingUsers(plan, outcome);
  return {
    ...summarizeChanges(outcome),
    ...summarizeSignIns(plan, known, outcome),
    reached: true,
    unchecked: false,
    missing,
    unknownToPortal: await unknownToPortal(workspace, view, missing, now),
    revoked,
    list,
  };
}

/** The facts from DIR, besides the plan, that the store is compared with. */
interface KnownToDir {
  readonly view: PortalView;
  readonly removed: readonly RemovedUser[];
  /** The portal's settings as they were last applied. The plan may have later edits. */
  readonly applied: PortalSettings | undefined;
}

async function readAppliedPortal({ plan, dir }: Workspace): Promise<PortalSettings | undefined> {
  if (!(await hasPortal(plan, dir))) return undefined;
  return readPortalFile(join(dir, portalFolder(plan.portal?.member)));
}

/** Applies the recorded removals and group roles to the store. Returns undefined if a request to the store fails. */
async function reconcileStore(
  workspace: Workspace,
  { view, removed, applied }: KnownToDir,
  now: Date,
  options: ReconcileOptions,
): Promise<AppliedUpdate | undefined> {
  const { plan, dirState, signal } = workspace;
  const override = {
    removals: byName(await withoutReadmitted(workspace, removed, view, now)),
    groupRoles: applied && (applied.signIn ?? { roles: {} }),
    groupRolesAuthor: currentUsername(),
  };
  const reconcile = async (client: EtcdClient, late: AbortSignal): Promise<AppliedUpdate> => {
    const limited = { ...workspace, signal: late };
    const filter = { level: 'decisions', removals: true } as const;
    const outcome = await syncAccessFromDir(client, limited, filter, { ...options, now, override });
    await resetInheritedPasswords(client, limited, outcome.update, removed);
    return outcome;
  };
  try {
    return await withRootClient(plan, dirState, (client) =>
      withTimeout(timeoutMs, signal, (late) => reconcile(client, late)),
    );
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return undefined;
  }
}

const namesOf = (named: readonly { readonly name: string }[]): string[] => [...new Set(named.map(({ name }) => name))];

function findMissingUsers(plan: Plan, { facts: { store } }: AppliedUpdate): readonly string[] {
  // A store without users is waiting for `quorate bootstrap`.
  if (store.users.size === 0) return [];
  return namesOf(usersOf(plan)).filter((name) => !store.users.has(name));
}

const signInRules = (portal: PortalSettings | undefined) => [portal?.signIn?.roles, portal?.signIn?.blocked];

function summarizeSignIns(plan: Plan, { view, removed, applied }: KnownToDir, { update, facts }: AppliedUpdate) {
  const planned = new Set(namesOf(usersOf(plan)));
  const signedIn = update.users.filter(({ claim, record }) => claim?.owner === 'sign-in' && record !== undefined);
  const signedOut = view.renewable.filter(
    ({ name, account }) => account !== undefined && !planned.has(name) && !facts.records?.has(name),
  );
  const known = new Set(namesOf([...signedIn, ...signedOut, ...removed]));
  return {
    signedOut: namesOf(signedOut),
    unknownBlocked: plan.portal?.signIn?.blocked?.filter((name) => !known.has(name)) ?? [],
    signInUnapplied: signedIn.length > 0 && !isDeepStrictEqual(signInRules(applied), signInRules(plan.portal)),
    signInOutdated: view.signInOutdated,
  };
}

function summarizeChanges({ update, facts, expired }: AppliedUpdate) {
  const steps = flattenPhases(update.phases);
  const changed = new Set(steps.flatMap((step) => ('user' in step ? step.user : [])));
  const regrouped = new Set(update.decisions.map(({ user }) => user));
  const overdue = new Set(expired.map(({ user }) => user));
  const others = update.users.filter(({ name }) => changed.has(name) && !overdue.has(name));
  const signedIn = update.users.flatMap(
    ({ name, claim }) => (claim?.owner === 'sign-in' && facts.records?.get(name)) || [],
  );
  return {
    expired,
    cameBack: steps.flatMap((step) => (step.does === 'delete-user' ? step.user : [])),
    inherited: others.flatMap(({ name, claim, removal }) =>
      claim?.owner === 'plan' && removal !== undefined ? name : [],
    ),
    caughtUp: others.flatMap((user) => (isOfPortal(user) && user.isBehind ? user.name : [])),
    groupRoles: signedIn.filter(({ name }) => regrouped.has(name)),
    unknownGroups: signedIn.flatMap(({ name, groups, isStale }) =>
      groups === undefined && isStale !== true ? name : [],
    ),
  };
}

/**
 * Clears `fromStore` for removed users who have since got a certificate from `quorate cert issue`, so that they stay in
 * the store.
 */
async function withoutReadmitted(
  workspace: Workspace,
  removed: readonly RemovedUser[],
  { issued }: PortalView,
  now: Date,
): Promise<readonly RemovedUser[]> {
  if (!removed.some(({ fromStore }) => fromStore)) return removed;
  const ofPortal = new Set(issued.map(({ serial }) => serial));
  return withDirLedger(workspace, (ledger) =>
    removed.map((user) => {
      const valid = user.fromStore ? validUserCertificates(ledger, { name: user.name, plan: workspace.plan }, now) : [];
      return valid.some(({ at, serial, foundAt }) => at > user.at && foundAt === undefined && !ofPortal.has(serial))
        ? { ...user, fromStore: false }
        : user;
    }),
  );
}

async function unknownToPortal(
  workspace: Workspace,
  view: PortalView,
  missing: readonly string[],
  now: Date,
): Promise<string[]> {
  const { plan } = workspace;
  const open = (view.store?.invitations ?? []).filter(({ state }) => state !== 'joined');
  const known = new Set([...view.renewable, ...open].map(({ name }) => name));
  const invited = [...invitedUsersOf(plan).map(({ name }) => name), ...approvedUsers(view.history).keys()];
  const names = invited.filter((name) => !known.has(name));
  if (names.length === 0 || !view.journalRead) return [];
  return withDirLedger(workspace, (ledger) =>
    names.filter((name) => missing.includes(name) || validUserCertificates(ledger, { name, plan }, now).length > 0),
  );
}
