// etcd checks permissions only when a watch starts, so a watch outlives the role that allowed it.

import type { AccessLog } from '../../access/history/log.js';
import { scrapeMetrics } from '../../doctor/metrics.js';
import { engineFor } from '../../engine/engines.js';
import { clientUrl, type Plan } from '../../plan/plan.js';
import { rootTls } from '../../store/versions.js';
import type { Session } from '../../workspace/session.js';

/** A process's start time is relative to the boot time, which Linux rounds down to a second. */
const startTimeErrorSeconds = 1;

export interface OpenWatches {
  /** Those that have watches, and have run since before one of the users lost a role. */
  readonly members: readonly string[];
  /** etcd does not report whose watches they are. */
  readonly users: readonly string[];
}

/** @returns undefined unless a member that responds may still send events to a user who has lost a role */
export async function findOpenWatches(
  plan: Plan,
  { dir, signal }: Pick<Session, 'dir' | 'signal'>,
  log: AccessLog,
): Promise<OpenWatches | undefined> {
  const losses = [...log.users].flatMap(([user, { lastLost }]) =>
    lastLost?.to === undefined ? [] : { user, seconds: Date.parse(lastLost.to) / 1000 },
  );
  if (engineFor(plan).closesRevokedConnections || losses.length === 0) return undefined;
  const tls = await rootTls(dir);
  const observed = await Promise.all(
    plan.members.map(async (member) => {
      const metrics = await scrapeMetrics(clientUrl(member), tls, signal);
      if (!metrics?.get('etcd_debugging_mvcc_watcher_total')) return [];
      const started = (metrics.get('process_start_time_seconds') ?? 0) + startTimeErrorSeconds;
      return losses.flatMap(({ user, seconds }) => (seconds > started ? { member: member.name, user } : []));
    }),
  );
  const found = observed.flat();
  if (found.length === 0) return undefined;
  return {
    members: [...new Set(found.map(({ member }) => member))],
    users: [...new Set(found.map(({ user }) => user))],
  };
}
