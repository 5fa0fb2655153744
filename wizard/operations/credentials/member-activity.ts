// Reads from etcd's metrics when a member has started, and whether it serves watches.

import { scrapeMetrics } from '../../doctor/metrics.js';
import { acceptsConnections } from '../../members/client/health.js';
import type { TlsCredentials } from '../../members/client/pages.js';
import { locateUnplannedMembers } from '../../members/client/unplanned-members.js';
import { rootTls } from '../../members/client/versions.js';
import type { Workspace } from '../../members/workspace.js';
import { clientUrl, type Member } from '../../plan/plan.js';

/** The error in a process's start time. It is computed from the boot time, which Linux rounds down to a second. */
const startTimeErrorSeconds = 1;

/** Both are undefined if the member does not tell. */
export interface Activity {
  readonly startedMs?: number;
  readonly hasWatches?: boolean;
}

export interface MemberActivity extends Activity {
  readonly member: string;
}

export async function readActivity(endpoint: string, tls: TlsCredentials, signal: AbortSignal): Promise<Activity> {
  const metrics = await scrapeMetrics(endpoint, tls, signal);
  if (metrics === undefined) return {};
  return {
    startedMs: ((metrics.get('process_start_time_seconds') ?? 0) + startTimeErrorSeconds) * 1000,
    hasWatches: Boolean(metrics.get('etcd_debugging_mvcc_watcher_total')),
  };
}

/**
 * Observes the members that may run, including those that the plan lacks. A member that this machine does not reach may
 * still serve others, unless it is known to be stopped or none is reachable.
 */
export async function observeActivity(workspace: Workspace, planned: readonly Member[]): Promise<MemberActivity[]> {
  const { dir, signal, runtime } = workspace;
  if (!(await Promise.all(planned.map((member) => acceptsConnections(member)))).includes(true)) return [];
  const tls = await rootTls(dir);
  const stopped = await runtime.driver.stoppedMembers(dir);
  const unplanned = (await locateUnplannedMembers(workspace, planned)) ?? [];
  const members = [...planned, ...unplanned.flatMap((each) => ('member' in each ? each.member : []))];
  const observed = await Promise.all(
    members.map(async (member) => ({ member: member.name, ...(await readActivity(clientUrl(member), tls, signal)) })),
  );
  return observed.filter(({ member, startedMs }) => startedMs !== undefined || !stopped.includes(member));
}
