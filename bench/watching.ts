import { type Cluster, runLoad } from './clusters.ts';
import { cpuSeconds } from './processes.ts';
import { type Measured, measure, type Section, sectionOf } from './section.ts';
import { loads, measureServing } from './serving.ts';
import type { WatchOptions, WatchResult } from './watch-load.ts';

const watch = ({ access, pids }: Cluster, options: Pick<WatchOptions, 'keys' | 'seconds'>): Promise<WatchResult> =>
  runLoad({ kind: 'watch', ...access, ...options, pid: pids[0] ?? 0 });

/** 10,000 watchers on one member. Uses new clusters for each round, since it measures memory. */
export const measureCrowd = async (
  beginFresh: (round: number) => Promise<readonly Cluster[]>,
  rounds: number,
  seconds: number,
): Promise<Section> =>
  sectionOf(
    await measure(beginFresh, rounds, {
      '10,000 watchers on one member': async (cluster) => {
        const access = { ...cluster.access, endpoints: cluster.access.endpoints.slice(0, 1) };
        const result = await watch({ ...cluster, access }, { keys: 'own', seconds });
        const { restMegabytes, watchedMegabytes, toldMegabytes } = result;
        return {
          'at rest MB': restMegabytes,
          'with watchers MB': watchedMegabytes,
          'after events MB': toldMegabytes,
          'growth MB': Math.max(watchedMegabytes, toldMegabytes) - restMegabytes,
          'p50 ms': result.p50Ms,
          'p99 ms': result.p99Ms,
        };
      },
    }),
  );

/** Measures new members, and the same members again after all loads of `serving`. */
export async function measureDelivery(clusters: readonly Cluster[], rounds: number, seconds: number): Promise<Section> {
  const deliveries = (when: string): Promise<Measured> =>
    measure(clusters, rounds, {
      [`100 watchers x 100 events/s, put to event, ${when}`]: async (cluster) => {
        const before = cpuSeconds(cluster.pids);
        const { p50Ms, p99Ms, deliveries } = await watch(cluster, { keys: 'shared', seconds });
        const cpu = ((cpuSeconds(cluster.pids) - before) * 1000) / deliveries;
        return { 'p50 ms': p50Ms, 'p99 ms': p99Ms, 'CPU-s/1000 events': cpu };
      },
    });
  const begun = await deliveries('new members');
  await measureServing(clusters, Object.keys(loads), 1, seconds);
  return sectionOf({ ...begun, ...(await deliveries('after other loads')) });
}
