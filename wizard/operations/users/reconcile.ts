import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import { deleteUser } from '../../access/reconcile.js';
import { deletePortalUserRecord } from '../../access/signed-in.js';
import type { RevocationResult } from '../../certificates/revoking.js';
import { invitedUsersOf, usersOf } from '../../plan/plan.js';
import { isFromAccessRequest } from '../../portal/records/people.js';
import { predatesRemoval } from '../../portal/records/revocations.js';
import { type RemovedUser, readRoster } from '../../portal/records/roster.js';
import { type PortalView, synchronizePortal } from '../../portal/records/synchronize.js';
import { withRootClient } from '../../store/client.js';
import { acceptsConnections } from '../../store/health.js';
import { withDirLedger } from '../../workspace/authority.js';
import { validUserCertificates } from './certificates.js';
import { type GrantsOutcome, updateGrants } from './grants.js';
import { applyGroupRoles, emptyGroupRoleSync, type GroupRoleSyncResult } from './group-roles.js';
import { revokeInheritedRoles } from './inherited.js';
import { revokeCertificatesOfRemovedUsers, type UserJob } from './revoke.js';

// A restore rolls users and the portal's records back to the snapshot. This removes any access that it has reinstated.

export interface ReconcileJob extends UserJob {
  readonly signal: AbortSignal;
}

export interface UserReconcileResult {
  /** False if the store did not respond; the work may then be incomplete. */
  readonly reached: boolean;
  /** Whether members run, but could not be checked for removed users. */
  readonly unchecked: boolean;
  /** Removed users who were in the store, and were deleted from it. */
  readonly cameBack: readonly string[];
  /** Users who had roles of a removed user of the same name, which were revoked. */
  readonly inherited: readonly string[];
  /** Users of the plan whom the store lacks. */
  readonly missing: readonly string[];
  /** Invited users whose certificates the portal does not know, and so does not renew. */
  readonly unknownToPortal: readonly string[];
  /** Users who signed in with single sign-on, and whom the store lacks. */
  readonly signedOut: readonly string[];
  /** Serial numbers of certificates of removed users that only the portal knew. */
  readonly revoked: readonly string[];
  readonly list: Pick<RevocationResult, 'listed' | 'delivered'>;
  readonly groupRoles: GroupRoleSyncResult;
  readonly grants: GrantsOutcome;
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
  groupRoles: emptyGroupRoleSync,
  grants: { expired: [], reconciled: [] },
  signInOutdated: false,
};

const connectTimeoutMs = 1_000;
const timeoutMs = 30_000;

/**
 * Deletes from the store the users whom DIR has removed, and makes the portal's records and the history agree with ledger and plan.
 * With nothing to do it only reads, and needs neither DIR's lock nor the CA key.
 * @throws WizardError `files-refused`, `busy` · PkiError
 */
export async function reconcileUsers(job: ReconcileJob): Promise<UserReconcileResult> {
  const { plan, dir, now, signal } = job;
  const reachable = await Promise.all(plan.members.map((member) => acceptsConnections(member, connectTimeoutMs)));
  if (!reachable.includes(true)) return notReached;
  const view = await synchronizePortal(plan, dir, now);
  const { removed } = await readRoster(plan, dir, now);
  const failed = { ...notReached, unchecked: removed.length > 0 };
  if (view.store === undefined) return failed;
  const planned = new Set(usersOf(plan).map(({ name }) => name));
  const people = view.store.people.filter(
    (each) => !planned.has(each.name) && !predatesRemoval(each, view.revocations),
  );
  const inStore = await withRootClient(plan, dir, async (client) => {
    const users = await withTimeout(timeoutMs, signal, (late) =>
      reconcileStore(client, { ...job, signal: late }, removed, view),
    );
    const groupRoles = await applyGroupRoles(
      plan,
      dir,
      people.filter((each) => !isFromAccessRequest(each)),
    );
    const grants = await withTimeout(timeoutMs, signal, (late) => updateGrants(client, { ...job, signal: late }));
    return { ...users, groupRoles, grants };
  }).catch((error: unknown) => {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return undefined;
  });
  const { result: revoked, ...list } = await revokeCertificatesOfRemovedUsers(job, view);
  if (inStore === undefined) return { ...failed, revoked, list };
  const known = new Set([...planned, ...people.map(({ name }) => name)]);
  const signedOut = view.renewable.filter(({ name, account }) => account !== undefined && !known.has(name));
  return {
    ...inStore,
    reached: true,
    unchecked: false,
    unknownToPortal: await unknownToPortal(job, view, inStore.missing),
    signedOut: [...new Set(signedOut.map(({ name }) => name))],
    revoked,
    list,
    signInOutdated: view.signInOutdated,
  };
}

async function reconcileStore(
  client: EtcdClient,
  job: ReconcileJob,
  removed: readonly RemovedUser[],
  view: PortalView,
) {
  const { plan, dir, signal } = job;
  const { auth } = client;
  const present = new Set(await auth.userList({ signal }));
  const planned = new Map(usersOf(plan).map((user) => [user.name, user]));
  const [cameBack, inherited]: [string[], string[]] = [[], []];
  for (const former of removed.filter(({ name }) => present.has(name))) {
    const { name } = former;
    const user = planned.get(name);
    if (user !== undefined) {
      if ((await revokeInheritedRoles(client, user, former, dir, signal)).length > 0) inherited.push(name);
    } else if (former.fromStore && !(await isReadmitted(job, former, view))) {
      await deletePortalUserRecord(client, name);
      await deleteUser(auth, name, signal);
      cameBack.push(name);
    }
  }
  // A store without users is waiting for `quorate bootstrap`.
  const missing = present.size === 0 ? [] : [...planned.keys()].filter((name) => !present.has(name));
  return { cameBack, inherited, missing };
}

/** Whether a name that is not in the plan was given access again: by a new sign-in, or by `quorate cert issue`. */
async function isReadmitted(job: UserJob, { name, at }: RemovedUser, { store, issued }: PortalView): Promise<boolean> {
  const person = store?.people.find((each) => each.name === name);
  if (person !== undefined) return person.at > at;
  const ofPortal = new Set(issued.map(({ serial }) => serial));
  const valid = await withDirLedger(job, (ledger) => validUserCertificates(ledger, { name, plan: job.plan }, job.now));
  return valid.some((entry) => entry.at > at && !ofPortal.has(entry.serial));
}

async function unknownToPortal(job: UserJob, view: PortalView, missing: readonly string[]): Promise<string[]> {
  const { plan, now } = job;
  const open = (view.store?.invitations ?? []).filter(({ state }) => state !== 'joined');
  const known = new Set([...view.renewable, ...open].map(({ name }) => name));
  const names = invitedUsersOf(plan).flatMap(({ name }) => (known.has(name) ? [] : [name]));
  if (names.length === 0 || !view.journalRead) return [];
  return withDirLedger(job, (ledger) =>
    names.filter((name) => missing.includes(name) || validUserCertificates(ledger, { name, plan }, now).length > 0),
  );
}
