// Finds who may still have connections or watches from before they lost access, from the restarts that DIR and the store
// record as owed.

import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import { adoptedLogin } from '../../dir/admin-login.ts';
import { connectedNames, type OwedRestart } from '../../dir/owed-restarts.ts';
import { withRootClient } from '../../members/client/client.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { groupByUser } from '../history/grants.ts';
import { readAccess } from '../live.ts';
import { probeMembers } from '../probes/members.ts';
import { rootSignInProbe } from '../probes/root-sign-in.ts';
import { isRefuted, type Verification } from '../probes/verification.ts';
import { readRoster } from '../records/roster.ts';
import { synchronizePortal } from '../records/synchronize.ts';
import { keepsConnections, readOwedRestarts, saveOwedRestarts } from './in-dir.ts';
import { readStoredRestarts, saveStoredRestart } from './in-store.ts';
import { findReachableMembers, observeAdmissions, observeMembers } from './observe.ts';
import { type Admission, owingMembers, settleEntry } from './settle.ts';

/** Connections or watches that a user may still have open after losing access. etcd does not report who owns them. */
export interface OpenConnections {
  /** `connections` can send any request that the user's roles allow. `watches` only receive events. */
  readonly kind: 'connections' | 'watches';
  readonly user: string;
  /** The members that have not restarted since they last let the user in. */
  readonly members: readonly string[];
  /** Those of them that still accept the revoked certificate. */
  readonly accepting: readonly string[];
}

export interface ObserveOptions {
  /** The plan's members to ask. By default all. */
  readonly only?: readonly Member[];
  /** Whether to record what is observed. */
  readonly saves?: boolean;
  /** Users who are about to get a role, so that their revoked certificates count even if they have none yet. */
  readonly gaining?: readonly string[];
  /** The members that the caller has restarted, and the IDs of the entries from before that. */
  readonly restarted?: { readonly members: readonly string[]; readonly ids: readonly string[] };
}

export interface OwedRestarts {
  readonly open: readonly OpenConnections[];
  /** The IDs of the entries that are left, including those that wait. */
  readonly ids: readonly string[];
  /** The entries that are left of changes without an administrator. */
  readonly unattended: readonly OwedRestart[];
  /** The tests of the revoked certificates. */
  readonly admissions: readonly Verification[];
  /** Whether any member accepts connections. */
  readonly isReachable: boolean;
}

const timeoutMs = 60_000;

/** Returns undefined if the store does not respond. */
async function askStore<Result>(
  { plan, dirState, signal }: Workspace,
  members: readonly Member[],
  ask: (client: EtcdClient, late: AbortSignal) => Promise<Result>,
): Promise<Result | undefined> {
  if (members.length === 0) return undefined;
  try {
    return await withRootClient({ ...plan, members }, dirState, (client) =>
      withTimeout(timeoutMs, signal, (late) => ask(client, late)),
    );
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return undefined;
  }
}

/**
 * Selects the names with which a connection can do nothing, so that closing it can wait for the next grant. The portal
 * can't restart members, so where there is one, only the names of removed users wait: it does not give those out.
 */
async function findPowerlessNames(
  workspace: Workspace,
  reachable: readonly Member[],
  { names, gaining }: { readonly names: readonly string[]; readonly gaining: readonly string[] },
): Promise<readonly string[]> {
  const { plan, dirState } = workspace;
  if (names.length === 0) return [];
  const held = await askStore(workspace, reachable, async (client, signal) =>
    (await client.auth.status({ signal })).enabled
      ? (await readAccess(client, signal, { users: names, roles: [] })).users
      : undefined,
  );
  if (held === undefined) return [];
  // An adopted etcd may ignore the names in certificates.
  const signIns = (await adoptedLogin.read(dirState)) && (await probeMembers(workspace, [rootSignInProbe], reachable));
  if (signIns?.every(isRefuted)) return names;
  const removed =
    plan.portal && new Set((await readRoster(plan, dirState, workspace.now())).removed.map(({ name }) => name));
  return names.filter((name) => !gaining.includes(name) && isPowerless(name, held, removed));
}

/**
 * Whether a connection with this name can do nothing, and can't gain anything from the portal.
 * @param held - The roles of the store's users.
 * @param removed - The names of removed users. Undefined if there is no portal.
 */
export const isPowerless = (
  name: string,
  held: ReadonlyMap<string, readonly string[]>,
  removed: ReadonlySet<string> | undefined,
): boolean => !held.get(name)?.length && (removed === undefined || (removed.has(name) && !held.has(name)));

/** Compares the owed restarts with the members. */
export async function observeOwedRestarts(workspace: Workspace, options: ObserveOptions = {}): Promise<OwedRestarts> {
  const { plan, dirState } = workspace;
  const { only = plan.members, saves = false, gaining = [], restarted } = options;
  const reachable = keepsConnections(plan) ? await findReachableMembers(workspace, only) : [];
  const own = await readOwedRestarts(workspace);
  const stored = (await askStore(workspace, reachable, readStoredRestarts)) ?? [];
  const entries = [...own, ...stored.map(({ entry }) => entry)];
  const isReachable = reachable.length > 0;
  if (entries.length === 0) return { open: [], ids: [], unattended: [], admissions: [], isReachable };

  // The certificates come first: a process that starts between the two observations has the revocation list too.
  const admissions = await observeAdmissions(workspace, own, reachable);
  const { members, isComplete } = await observeMembers(workspace, reachable);
  const settle = (entry: OwedRestart): OwedRestart | undefined => {
    const names = restarted?.ids.includes(entry.id) ? restarted.members : [];
    const observed = members.map((each) => ({ ...each, wasRestarted: names.includes(each.member) }));
    return settleEntry(entry, { members: observed, isComplete }, (member) => admissions.of(entry, member));
  };
  const settled = new Map(entries.map((entry) => [entry, settle(entry)]));
  const left = [...settled.values()].filter((entry) => entry !== undefined);
  if (saves) {
    await saveOwedRestarts(workspace, new Map(own.map((entry) => [entry, settled.get(entry)])));
    await askStore(workspace, stored.length === 0 ? [] : reachable, (client, signal) =>
      mapConcurrent(stored, (each) => saveStoredRestart(client, each, settled.get(each.entry), signal)),
    );
    const releasesNames = plan.portal !== undefined && connectedNames(left).size < connectedNames(own).size;
    if (releasesNames) await synchronizePortal(plan, dirState, workspace.now());
  }

  const names = [...connectedNames(left.filter(({ needsRole }) => needsRole))];
  const powerless = new Set(await findPowerlessNames(workspace, reachable, { names, gaining }));
  const all = members.flatMap(({ member, isStopped }) => (isStopped ? [] : member));
  return {
    open: listOpenConnections(left, all, powerless, admissions.of),
    ids: left.map(({ id }) => id),
    unattended: stored.flatMap(({ entry }) => settled.get(entry) ?? []),
    admissions: admissions.results,
    isReachable,
  };
}

/**
 * Returns what each user may still have open. The function is pure.
 * @param owed - The entries that are left after an observation.
 * @param all - The names of the members that may be running.
 */
export function listOpenConnections(
  owed: readonly OwedRestart[],
  all: readonly string[],
  powerless: ReadonlySet<string>,
  admissionOf: (entry: OwedRestart, member: string) => Admission,
): readonly OpenConnections[] {
  const due = owed.flatMap((entry) => {
    const owing = owingMembers(entry, all);
    const accepting = owing.filter((member) => admissionOf(entry, member) === 'accepts');
    const users = entry.users.filter((user) => !(entry.needsRole && powerless.has(user)));
    return users.map((user) => ({ kind: entry.kind, user, members: owing, accepting }));
  });
  return mergeByUser(due);
}

const mergeByUser = (open: readonly OpenConnections[]): OpenConnections[] =>
  [...groupByUser(open)].map(([user, found]) => ({
    kind: found.some(({ kind }) => kind === 'connections') ? 'connections' : 'watches',
    user,
    members: [...new Set(found.flatMap(({ members }) => members))],
    accepting: [...new Set(found.flatMap(({ accepting }) => accepting))],
  }));

/** Lists what these users may still have open, and changes nothing. */
export const findOpenConnections = async (
  workspace: Workspace,
  users: readonly string[],
): Promise<readonly OpenConnections[]> =>
  (await observeOwedRestarts(workspace)).open.filter(({ user }) => users.includes(user));
