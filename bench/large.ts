import { type Cluster, fileMegabytes, restart, runLoad } from './clusters.ts';
import type { LoadResult, RequestOptions } from './load.ts';
import { cpuSeconds, memoryMegabytes } from './processes.ts';
import type { Work } from './requests.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const maxCompactionSeconds = 600;

/**
 * Measures a large store: filling it key by key, its memory and files, a restart, listing, and a compaction of all old
 * revisions under load.
 */
export async function measureLarge(clusters: readonly Cluster[], keys: number, rounds: number): Promise<Section> {
  const load = ({ access }: Cluster, work: Work, options: Partial<RequestOptions>): Promise<LoadResult> =>
    runLoad({ kind: 'requests', ...access, work, keys, clients: 1, connections: 10, seconds: 3600, ...options });
  const fill = (cluster: Cluster): Promise<LoadResult> => load(cluster, 'fill', { clients: 400, requests: keys });
  const count = keys.toLocaleString('en');

  const filled = await measure(clusters, 1, {
    [`${count} keys of 256 bytes`]: async (cluster) => {
      const { seconds } = await fill(cluster);
      const { now, peak } = memoryMegabytes(cluster.pids);
      const { state, log } = fileMegabytes(cluster);
      return {
        'filled in s': seconds,
        'member MB': now,
        'peak MB': peak,
        'state file MB': state,
        'log MB': log,
        'restart s': await restart(cluster),
        'MB after restart': memoryMegabytes(cluster.pids).now,
      };
    },
  });

  /** Uses only the first member, whose CPU is measured. */
  const look =
    (work: Work, requests: number) =>
    async (cluster: Cluster): Promise<Round> => {
      const first = cluster.pids.slice(0, 1);
      const before = cpuSeconds(first);
      const endpoints = cluster.access.endpoints.slice(0, 1);
      const { p50Ms, p99Ms } = await load(cluster, work, { endpoints, connections: 1, requests });
      return { 'p50 ms': p50Ms, 'p99 ms': p99Ms, 'CPU ms each': ((cpuSeconds(first) - before) * 1000) / requests };
    };
  const looked = await measure(clusters, rounds, {
    'prefix, limit 10,000': look('list', 10),
    'count of all': look('count', 5),
  });

  const compacted = await measure(clusters, 1, {
    [`compaction of ${count} revisions, 100 clients`]: async (cluster) => {
      const listedMegabytes = memoryMegabytes(cluster.pids).now;
      await fill(cluster);
      const before = await load(cluster, 'put', { clients: 100, seconds: 5 });
      const during = await load(cluster, 'put', { clients: 100, seconds: maxCompactionSeconds, compacting: true });
      return {
        'MB after listing': listedMegabytes,
        'compacted in s': during.seconds,
        'put p99 ms before': before.p99Ms,
        'put p99 ms during': during.p99Ms,
        factor: during.p99Ms / before.p99Ms,
        'puts/s before': before.requests / before.seconds,
        'puts/s during': during.requests / during.seconds,
        'peak MB': memoryMegabytes(cluster.pids).peak,
        'state file MB': fileMegabytes(cluster).state,
      };
    },
  });
  return sectionOf(filled, looked, compacted);
}
