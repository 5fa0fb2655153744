// etcd checks a certificate only when a connection opens, and permissions only when a watch starts. Open connections
// and watches therefore survive a revocation until the member restarts.

import type { AccessFacts } from '../../access/desired/facts.js';
import { openHistoryFile } from '../../access/history/file.js';
import { groupByUser } from '../../access/history/grants.js';
import { summarizeHistory } from '../../access/history/log.js';
import { findLossesOf, type Loss } from '../../access/history/losses.js';
import { readAccess } from '../../access/live.js';
import { locateUnplannedMembers } from '../../client/unplanned-members.js';
import { rootTls } from '../../client/versions.js';
import { isStillAccepted, type LateRejection, readLateRejections } from '../../dir/late-rejections.js';
import { scrapeMetrics } from '../../doctor/metrics.js';
import type { NextStep } from '../../errors/hints.js';
import { renderHint } from '../../errors/hints.js';
import { clientUrl } from '../../plan/plan.js';
import { observeRejections } from '../../probes/revocations.js';
import { summarizeVerifications } from '../../probes/verification.js';
import { quoteIfNeeded } from '../../util/format.js';
import type { Workspace } from '../../workspace.js';
import { ignoresCertificateNames } from '../adopt/behaviour.js';
import { tryAsRoot } from './observe.js';

/** The error in a process's start time. It is computed from the boot time, which Linux rounds down to a second. */
const startTimeErrorSeconds = 1;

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

export interface ConnectionFacts extends Pick<AccessFacts, 'log' | 'store'> {
  readonly authIsOn: boolean;
}

export interface ConnectionFilter {
  /** By default all. */
  readonly users?: readonly string[];
  /** Leaves out roles that ended by their date or through single sign-on. No command is there to restart for those. */
  readonly isDeliberate?: boolean;
  /** Access that has ended since then counts as open, without a look at the members' start times. */
  readonly since?: Date;
}

/** @param namesCount - False if only passwords sign in, so that a certificate alone gives no access. */
const findLosses = (
  { log, store, authIsOn }: ConnectionFacts,
  namesCount: boolean,
): (Loss & { readonly user: string })[] =>
  [...log.users].flatMap(([user, logged]) => {
    const hasAccess = !authIsOn || (namesCount && (store.users.get(user)?.length ?? 0) > 0);
    return findLossesOf(log, logged, hasAccess).map((loss) => ({ ...loss, user }));
  });

/** A member that got the revocation list late may have accepted connections until then. */
function findLateRejection(
  late: readonly LateRejection[],
  loss: Loss & { user: string },
  member: string,
): LateRejection | undefined {
  if (loss.kind !== 'connections') return undefined;
  return late.find(
    (each) => each.user === loss.user && each.member === member && Date.parse(each.acceptsUntil) > Date.parse(loss.at),
  );
}

/**
 * Finds the users who may still have connections or watches from before they lost access. It reads each member's start
 * time and watch count, and skips members that do not respond.
 */
export async function findOpenConnections(
  workspace: Workspace,
  facts: ConnectionFacts,
  only = workspace.plan.members,
  { isDeliberate = false, since }: ConnectionFilter = {},
): Promise<readonly OpenConnections[]> {
  const { dir, signal, engine } = workspace;
  if (engine.closesRevokedConnections || findLosses(facts, true).length === 0) return [];
  const all = findLosses(facts, !(await ignoresCertificateNames(workspace)));
  const losses = all.filter(({ isUnattended }) => !(isDeliberate && isUnattended));
  if (losses.length === 0) return [];
  const tls = await rootTls(dir);
  const lateRejections = await readLateRejections(dir);
  const unplanned = (await locateUnplannedMembers(workspace, only)) ?? [];
  const members = [...only, ...unplanned.flatMap((each) => ('member' in each ? each.member : []))];
  const observed = await Promise.all(
    members.map(async (member) => {
      const metrics = await scrapeMetrics(clientUrl(member), tls, signal);
      if (metrics === undefined) return [];
      const startedMs = ((metrics.get('process_start_time_seconds') ?? 0) + startTimeErrorSeconds) * 1000;
      const hasWatches = Boolean(metrics.get('etcd_debugging_mvcc_watcher_total'));
      return losses.flatMap((loss) => {
        const late = findLateRejection(lateRejections, loss, member.name);
        const isRecent = since !== undefined && Date.parse(loss.at) >= since.getTime();
        const hasRestarted = !isRecent && Date.parse(late?.acceptsUntil ?? loss.at) <= startedMs;
        if (hasRestarted || (loss.kind === 'watches' && !hasWatches)) return [];
        return { ...loss, member: member.name, accepts: late !== undefined && isStillAccepted(late, new Date()) };
      });
    }),
  );
  return [...groupByUser(observed.flat())].map(([user, found]) => ({
    kind: found.some(({ kind }) => kind === 'connections') ? 'connections' : 'watches',
    user,
    members: [...new Set(found.map(({ member }) => member))],
    accepting: found.filter(({ accepts }) => accepts).map(({ member }) => member),
  }));
}

const maxNames = 10;

/** Returns one sentence about open connections and one about open watches, where there are any. */
export function describeOpenConnections(
  open: readonly OpenConnections[],
): ReadonlyMap<OpenConnections['kind'], string> {
  const describe = (kind: OpenConnections['kind']): string => {
    const users = open.filter((each) => each.kind === kind).map(({ user }) => quoteIfNeeded(user));
    const more = users.length > maxNames ? ` and ${users.length - maxNames} more` : '';
    const names = users.slice(0, maxNames).join(', ') + more;
    return kind === 'connections'
      ? `a certificate of ${names} was revoked, but etcd keeps serving connections that were open then`
      : `${names} lost a role, a permission or a password, but etcd keeps serving watches that were open then`;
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

/**
 * Reads the access history and the store, and passes them to `findOpenConnections`.
 * @returns Undefined if the store can't be read.
 */
export async function observeOpenConnections(
  workspace: Workspace,
  filter: ConnectionFilter = {},
): Promise<readonly OpenConnections[] | undefined> {
  if (workspace.engine.closesRevokedConnections) return [];
  const whole = summarizeHistory(await openHistoryFile(workspace.dir).read());
  const log = { ...whole, users: new Map([...whole.users].filter(([name]) => filter.users?.includes(name) ?? true)) };
  if (![...log.users.values()].some((user) => findLossesOf(log, user, true).length > 0)) return [];
  const users = [...log.users].flatMap(([name, { revokedAt }]) => (revokedAt === undefined ? [] : name));
  const facts = await tryAsRoot(workspace, async (client, signal) => ({
    log,
    store: await readAccess(client, signal, { users, roles: [] }),
    authIsOn: (await client.auth.status({ signal })).enabled,
  }));
  return 'unknown' in facts ? undefined : findOpenConnections(workspace, facts, workspace.plan.members, filter);
}
