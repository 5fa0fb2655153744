import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import type { AccessFacts } from '../../access/desired/facts.js';
import { reportAccess, type UserReport } from '../../access/desired/report.js';
import { openDirSite, readAuthorities } from '../../access/dir-site.js';
import type { AccessHistory } from '../../access/history/events.js';
import { type AccessScope, readAccess } from '../../access/live.js';
import { readPortalRecords } from '../../access/records/people.js';
import { openPortalStore } from '../../access/records/synchronize.js';
import { type AccessOfUsers, readResultingAccess } from '../../access/resulting.js';
import type { UsersAndRoles } from '../../access/users-and-roles.js';
import { withRootClient } from '../../client/client.js';
import { acceptsConnections } from '../../client/health.js';
import type { Plan } from '../../plan/plan.js';
import { hasAdminFiles } from '../../workspace/admin-files.js';
import type { Session } from '../../workspace/session.js';

const connectTimeoutMs = 1_000;
const timeoutMs = 60_000;

export interface UsersReport {
  readonly users: readonly UserReport[];
  /** Those of the store, or else of the plan. */
  readonly roles: UsersAndRoles['roles'];
  readonly held: UsersAndRoles['users'];
  /** Why the store could not be read. */
  readonly unknown?: string;
}

type ReportSession = Pick<Session, 'dir' | 'signal' | 'now'>;

/** What the store has, or why that is unknown. */
export type ObservedStore = Pick<AccessFacts, 'store' | 'records'> | { readonly unknown: string };

/** Sends requests to the store as root, or says why it can't. */
export async function tryAsRoot<Result>(
  plan: Plan,
  { dir, signal }: Pick<Session, 'dir' | 'signal'>,
  read: (client: EtcdClient, late: AbortSignal) => Promise<Result>,
): Promise<Result | { readonly unknown: string }> {
  const reachable = await Promise.all(plan.members.map((member) => acceptsConnections(member, connectTimeoutMs)));
  if (!reachable.includes(true)) return { unknown: 'no member is reachable' };
  if (!(await hasAdminFiles(dir))) return { unknown: 'root has no certificate yet' };
  try {
    return await withRootClient(plan, dir, (client) => withTimeout(timeoutMs, signal, (late) => read(client, late)));
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return { unknown: error.message };
  }
}

export const observeStore = (plan: Plan, session: ReportSession, scope: AccessScope): Promise<ObservedStore> =>
  tryAsRoot(plan, session, async (client, late) => {
    const portal = await openPortalStore(client, plan, session.dir);
    const [store, stored] = await Promise.all([
      readAccess(client, late, scope),
      portal && readPortalRecords(portal, scope.users),
    ]);
    return { store, records: stored?.records };
  });

/** What these users can do now; undefined if the store can't be read. @throws WizardError `files-refused` */
export async function observeUserAccess(
  session: ReportSession,
  plan: Plan,
  names: readonly string[],
): Promise<AccessOfUsers | undefined> {
  const found = await tryAsRoot(plan, session, async (client, signal) => {
    const site = await openDirSite(client, { plan, dir: session.dir, now: session.now(), signal, copies: 'store' });
    return readResultingAccess(site, names);
  });
  return 'unknown' in found ? undefined : found;
}

/** The access that is in effect, for these users or all. @throws WizardError `files-refused` */
export async function reportUsers(
  plan: Plan,
  session: ReportSession,
  history: AccessHistory,
  observed: ObservedStore,
  names?: readonly string[],
): Promise<UsersReport> {
  const now = session.now();
  const known = await readAuthorities(plan, session.dir, history, now);
  const intended = { store: { roles: known.plan?.roles ?? new Map(), users: new Map() }, records: undefined };
  const facts = { ...known, ...('unknown' in observed ? intended : observed), now };
  const users = reportAccess(facts, !('unknown' in observed), names);
  return { users, roles: facts.store.roles, held: facts.store.users, ...('unknown' in observed && observed) };
}
