// Reads from etcd's metrics which process a member is, and whether it serves watches.

import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import type { ProcessMark } from '../../dir/owed-restarts.ts';
import { fetchPage, type TlsCredentials } from '../../members/client/pages.ts';
import { surveyTimeoutMs } from '../../members/client/survey.ts';
import { isDenial } from '../probes/members.ts';

/** Both are undefined if the member does not tell. */
export interface Activity {
  readonly process?: ProcessMark;
  readonly hasWatches?: boolean;
}

const counterNames = ['go_memstats_alloc_bytes_total', 'etcd_network_client_grpc_sent_bytes_total'];

export function parseActivity(metrics: string): Activity {
  const read = (name: string): number | undefined => {
    const value = Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(metrics)?.[1]);
    return Number.isFinite(value) ? value : undefined;
  };
  const [started, watches] = [read('process_start_time_seconds'), read('etcd_debugging_mvcc_watcher_total')];
  const counters = counterNames.flatMap((name) => {
    const value = read(name);
    return value === undefined ? [] : [[name, value] as const];
  });
  return {
    process: { ...(started !== undefined && { started }), counters: Object.fromEntries(counters) },
    ...(watches !== undefined && { hasWatches: watches !== 0 }),
  };
}

export async function readActivity(endpoint: string, tls: TlsCredentials, signal: AbortSignal): Promise<Activity> {
  const fetched = withTimeout(surveyTimeoutMs, signal, (late) => fetchPage(`${endpoint}/metrics`, tls, late));
  const page = await fetched.catch(() => undefined);
  signal.throwIfAborted();
  return page?.status === 200 ? parseActivity(page.body) : {};
}

/**
 * Like `readActivity`, after the member has applied every earlier change. A member that lags behind could still start a
 * watch with the old permissions, so its lack of watches means nothing.
 * @param client - Connected to this member only.
 */
export async function readCurrentActivity(
  client: EtcdClient,
  endpoint: string,
  tls: TlsCredentials,
  signal: AbortSignal,
): Promise<Activity> {
  const read = client.range({ key: Buffer.of(0), countOnly: true }, { signal, timeoutMs: surveyTimeoutMs });
  const isCurrent = await read.then(
    () => true,
    (error: unknown) => (error instanceof ClusterError ? isDenial(error) : Promise.reject(error)),
  );
  const { process, hasWatches } = await readActivity(endpoint, tls, signal);
  return { ...(process && { process }), ...(isCurrent && hasWatches !== undefined && { hasWatches }) };
}
