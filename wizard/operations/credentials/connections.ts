// etcd checks a certificate only when a connection opens, and permissions only when a watch starts. Open connections
// and watches therefore survive a revocation until the member restarts.

import type { AccessFacts } from '../../access/desired/facts.js';
import { openHistoryFile } from '../../access/history/file.js';
import { groupByUser } from '../../access/history/grants.js';
import { summarizeHistory } from '../../access/history/log.js';
import { findLossesOf, type Loss } from '../../access/history/losses.js';
import { readAccess } from '../../access/live.js';
import { observeRejections } from '../../access/probes/revocations.js';
import { summarizeVerifications } from '../../access/probes/verification.js';
import { isStillAccepted, type LateRejection, readLateRejections } from '../../dir/late-rejections.js';
import { everyClient, readClosedWatches, readUnloggedLosses, recordClosedWatches } from '../../dir/open-connections.js';
import type { Workspace } from '../../members/workspace.js';
import type { NextStep } from '../../util/errors/hints.js';
import { renderHint } from '../../util/errors/hints.js';
import { quoteIfNeeded } from '../../util/format.js';
import { ignoresCertificateNames } from '../adopt/behaviour.js';
import { type MemberActivity, observeActivity } from './member-activity.js';
import { tryAsRoot } from './observe.js';

/**
 * Connections or watches that a user may still have open after losing access. This is an estimate, because etcd does
 * not report who owns them.
 */
export interface OpenConnections {
  /** `connections` can send any request that the user's roles allow. `watches` only receive events. */
  readonly kind: 'connections' | 'watches';
  readonly user: string;
  /** The members that have not restarted since they last let the user in. */
  readonly members: readonly string[];
  /** Those of them that have not been seen to reject the revoked certificate yet. */
  readonly accepting: readonly string[];
}

export interface ConnectionFacts extends Pick<AccessFacts, 'log'> {
  /** The roles of the store's users. Undefined if they are unknown, or have no effect because auth is disabled. */
  readonly held: AccessFacts['store']['users'] | undefined;
}

export interface ConnectionFilter {
  /** By default all. */
  readonly users?: readonly string[];
  /** Leaves out roles that ended by their date or through single sign-on. No command is there to restart for those. */
  readonly isDeliberate?: boolean;
  /**
   * When the running command began. What has ended since then counts as open without a look at the members' start
   * times, and the members that have no watches are recorded.
   */
  readonly since?: Date;
}

type UserLoss = Loss & { readonly user: string };

/** @param namesCount - False if only passwords sign in, so that a certificate alone gives no access. */
const findLoggedLosses = ({ log, held }: ConnectionFacts, namesCount: boolean, now: Date): UserLoss[] =>
  [...log.users].flatMap(([user, logged]) => {
    const hasAccess = held === undefined || (namesCount && (held.get(user)?.length ?? 0) > 0);
    return findLossesOf(log, logged, hasAccess, now).map((loss) => ({ ...loss, user }));
  });

async function findLosses(workspace: Workspace, facts: ConnectionFacts, filter: ConnectionFilter): Promise<UserLoss[]> {
  const now = workspace.now();
  const hasLogged = findLoggedLosses(facts, true, now).length > 0;
  const logged = hasLogged ? findLoggedLosses(facts, !(await ignoresCertificateNames(workspace)), now) : [];
  const all: UserLoss[] = [...logged, ...(await readUnloggedLosses(workspace.dir))];
  return all.filter(
    ({ user, isUnattended }) => (filter.users?.includes(user) ?? true) && !(filter.isDeliberate && isUnattended),
  );
}

/** A member that got the revocation list late may have accepted connections until then. */
function findLateRejection(late: readonly LateRejection[], loss: UserLoss, member: string): LateRejection | undefined {
  if (loss.kind !== 'connections') return undefined;
  return late.find(
    (each) => each.user === loss.user && each.member === member && Date.parse(each.acceptsUntil) > Date.parse(loss.at),
  );
}

/**
 * Whether a member may still serve what was open at a loss. If it does not tell, that is assumed for the running
 * command's own losses. Assuming it for all earlier ones would never end.
 */
function mayStillServe(
  { startedMs, hasWatches }: MemberActivity,
  { kind, at }: Loss,
  since: Date | undefined,
): boolean {
  if (kind === 'watches' && hasWatches === false) return false;
  if (since !== undefined && Date.parse(at) >= since.getTime()) return true;
  return startedMs !== undefined && Date.parse(at) > startedMs;
}

/** Finds the users who may still have connections or watches from before they lost access. */
export async function findOpenConnections(
  workspace: Workspace,
  facts: ConnectionFacts,
  only = workspace.plan.members,
  filter: ConnectionFilter = {},
): Promise<readonly OpenConnections[]> {
  const { dir, engine } = workspace;
  const losses = engine.closesRevokedConnections ? [] : await findLosses(workspace, facts, filter);
  if (losses.length === 0) return [];
  const [lateRejections, closed] = [await readLateRejections(dir), await readClosedWatches(dir)];
  const members = await observeActivity(workspace, only);
  const open = members.flatMap((activity) =>
    losses.flatMap((loss) => {
      const { member } = activity;
      const late = findLateRejection(lateRejections, loss, member);
      if (loss.kind === 'watches' && loss.at <= (closed[member] ?? '')) return [];
      if (!mayStillServe(activity, { ...loss, at: late?.acceptsUntil ?? loss.at }, filter.since)) return [];
      return { ...loss, member, accepts: late !== undefined && isStillAccepted(late, new Date()) };
    }),
  );
  if (filter.since !== undefined) {
    const latest =
      losses
        .map(({ at }) => at)
        .sort()
        .at(-1) ?? '';
    const withoutWatches = members.flatMap(({ member, hasWatches }) => (hasWatches === false ? member : []));
    await recordClosedWatches(dir, withoutWatches, latest);
  }
  return [...groupByUser(open)].map(([user, found]) => ({
    kind: found.some(({ kind }) => kind === 'connections') ? 'connections' : 'watches',
    user,
    members: [...new Set(found.map(({ member }) => member))],
    accepting: found.filter(({ accepts }) => accepts).map(({ member }) => member),
  }));
}

const maxNames = 10;

export function formatHolders(open: readonly Pick<OpenConnections, 'user'>[]): string {
  const users = open
    .map(({ user }) => (user === everyClient ? 'clients from before auth' : quoteIfNeeded(user)))
    .sort();
  return users.slice(0, maxNames).join(', ') + (users.length > maxNames ? ` and ${users.length - maxNames} more` : '');
}

/** Returns one sentence about open connections and one about open watches, where there are any. */
export function describeOpenConnections(
  open: readonly Pick<OpenConnections, 'kind' | 'user'>[],
): ReadonlyMap<OpenConnections['kind'], string> {
  const describe = (kind: OpenConnections['kind']): string => {
    const own = open.filter((each) => each.kind === kind);
    if (kind === 'connections')
      return `a certificate of ${formatHolders(own)} was revoked, but etcd keeps serving connections that were open then`;
    const users = own.filter(({ user }) => user !== everyClient);
    const causes = [
      ...(users.length < own.length ? ['auth was enabled'] : []),
      ...(users.length > 0 ? [`${formatHolders(users)} lost a role, a permission or a password`] : []),
    ];
    return `${causes.join(' and ')}, but etcd keeps serving watches that were open then`;
  };
  return new Map([...new Set(open.map(({ kind }) => kind))].map((kind) => [kind, describe(kind)]));
}

export function restartSteps(open: readonly OpenConnections[]): readonly NextStep[] {
  const names = [...new Set(open.flatMap(({ members }) => members))];
  const accepting = [...new Set(open.flatMap(({ accepting }) => accepting))];
  const first = accepting.length === 0 ? '' : `first get the revocation list to ${accepting.join(', ')}, and then `;
  return [{ text: `to close them, ${first}restart ${names.join(', ')}`, command: ['restart'] }];
}

/**
 * Tries the revoked certificates at the members that have accepted one. Call it before a restart, which counts only if
 * the member was seen to reject them before.
 */
export async function confirmRejectionsBeforeRestart(workspace: Workspace): Promise<void> {
  const late = await readLateRejections(workspace.dir);
  if (!late.some((each) => isStillAccepted(each, workspace.now()))) return;
  const results = await observeRejections(workspace);
  for (const { text, hint } of summarizeVerifications(results).filter((each) => each.outcome === 'refuted'))
    workspace.report.warnOnce(`${text}, and a restart alone does not end that; ${renderHint(hint)}`);
}

/** Returns a warning for each kind (connections or watches), with the command that closes them. */
export const openConnectionWarnings = (open: readonly OpenConnections[]): readonly string[] =>
  [...describeOpenConnections(open).values()].map((what) => `${what}; ${renderHint(restartSteps(open))}`);

/** Reads the access history and the store, and passes them to `findOpenConnections`. */
export async function observeOpenConnections(
  workspace: Workspace,
  filter: ConnectionFilter = {},
): Promise<readonly OpenConnections[]> {
  if (workspace.engine.closesRevokedConnections) return [];
  const log = summarizeHistory(await openHistoryFile(workspace.dir).read());
  const users = [...log.users].flatMap(([name, { revokedAt }]) =>
    revokedAt !== undefined && (filter.users?.includes(name) ?? true) ? name : [],
  );
  const read = users.length === 0 ? undefined : await readRolesInEffect(workspace, users);
  return findOpenConnections(workspace, { log, held: read }, workspace.plan.members, filter);
}

async function readRolesInEffect(workspace: Workspace, users: readonly string[]): Promise<ConnectionFacts['held']> {
  const found = await tryAsRoot(workspace, async (client, signal) => ({
    store: await readAccess(client, signal, { users, roles: [] }),
    authIsOn: (await client.auth.status({ signal })).enabled,
  }));
  return 'unknown' in found || !found.authIsOn ? undefined : found.store.users;
}
