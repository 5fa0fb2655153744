import type { Access } from './client.ts';
import { type Cluster, leaderOf, runLoad } from './clusters.ts';
import type { LoadResult } from './load.ts';
import { cpuSeconds, memoryMegabytes } from './processes.ts';
import type { Work } from './requests.ts';
import { type Measured, measure, type Round } from './section.ts';

export interface Load {
  readonly work: Work;
  readonly clients: number;
  readonly connections: number;
  /** Whether the first connection goes to a follower, rather than to the leader. */
  readonly onFollower?: boolean;
}

/** By name. */
export const loads: Readonly<Record<string, Load>> = {
  'put, 1 client': { work: 'put', clients: 1, connections: 1 },
  'put, 1 client on a follower': { work: 'put', clients: 1, connections: 1, onFollower: true },
  'put, 1,000 clients': { work: 'put', clients: 1000, connections: 100 },
  'get, 1 client': { work: 'get', clients: 1, connections: 1 },
  'get, 1,000 clients': { work: 'get', clients: 1000, connections: 100 },
  'serializable-get, 100 clients': { work: 'serializable-get', clients: 100, connections: 10 },
  'txn, 100 clients': { work: 'txn', clients: 100, connections: 10 },
  'keepalive, 100 clients': { work: 'keepalive', clients: 100, connections: 10 },
};

const largePuts: Load = { work: 'large-put', clients: 30, connections: 3 };
const largePutsName = 'put of 16 KB, 30 clients';
export const largePutLoads: Readonly<Record<string, Load>> = { [largePutsName]: largePuts };

/** Orders the endpoints for a load. */
export async function accessFor(cluster: Cluster, load: Load): Promise<Access> {
  const { endpoints } = cluster.access;
  const first = (await leaderOf(cluster)) + (load.onFollower === true ? 1 : 0);
  return { ...cluster.access, endpoints: [...endpoints.slice(first), ...endpoints.slice(0, first)] };
}

async function serve(cluster: Cluster, load: Load, seconds: number): Promise<Round> {
  const { pids } = cluster;
  const access = await accessFor(cluster, load);
  const before = cpuSeconds(pids);
  const result = await runLoad<LoadResult>({ kind: 'requests', ...load, ...access, seconds, keys: 10_000 });
  return {
    'requests/s': result.requests / result.seconds,
    'p50 ms': result.p50Ms,
    'p99 ms': result.p99Ms,
    'CPU-s/1000': ((cpuSeconds(pids) - before) * 1000) / result.requests,
    'load program, % of a core': (100 * result.cpuSeconds) / result.seconds,
    'peak MB per member': memoryMegabytes(pids).peak,
  };
}

/**
 * Sends the same requests to both engines.
 * @param names - of the loads
 */
export const measureServing = (
  clusters: readonly Cluster[],
  names: readonly string[],
  rounds: number,
  seconds: number,
): Promise<Measured> =>
  measure(
    clusters,
    rounds,
    Object.fromEntries(names.map((name) => [name, (cluster: Cluster) => serve(cluster, loads[name] as Load, seconds)])),
  );

/**
 * Each round needs new clusters, because it writes hundreds of MB. A round of small puts comes first, in which V8
 * compiles the code.
 */
export const measureLargePuts = (
  begin: (round: number) => Promise<readonly Cluster[]>,
  rounds: number,
  seconds: number,
): Promise<Measured> =>
  measure(begin, rounds, {
    async [largePutsName](cluster) {
      await serve(cluster, { ...largePuts, work: 'put' }, seconds);
      return serve(cluster, largePuts, seconds);
    },
  });
