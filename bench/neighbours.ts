import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { type Cluster, runLoad } from './clusters.ts';
import type { LoadResult } from './load.ts';
import type { NeighbourOptions } from './neighbour-load.ts';
import { memoryMegabytes } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

type Neighbours = Pick<NeighbourOptions, 'badly' | 'connections' | 'calls'>;

const neighbours: Readonly<Record<string, Neighbours | undefined>> = {
  'no other clients': undefined,
  '1000 unfinished handshakes': { badly: 'handshake', connections: 1000, calls: 0 },
  '100 x 50 unfinished calls': { badly: 'half-open', connections: 100, calls: 50 },
  '10,000 idle connections': { badly: 'idle', connections: 10_000, calls: 0 },
  '20 x 20 unfinished requests of 1.4 MB': { badly: 'half-said', connections: 20, calls: 20 },
  '20 x 20 unread lists of 1 MB': { badly: 'unread-list', connections: 20, calls: 20 },
  '20 x 20 unread values of 1 MB': { badly: 'unread-value', connections: 20, calls: 20 },
};

/** Resolves once all misbehaving clients are connected. */
async function begin({ access }: Cluster, which: Neighbours): Promise<ChildProcess> {
  const options: NeighbourOptions = { ...access, ...which };
  const child = spawn(process.execPath, [join(import.meta.dirname, 'neighbour-load.ts'), JSON.stringify(options)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]);
  if (child.exitCode !== null) throw new Error(`the misbehaving clients exited with ${child.exitCode}`);
  return child;
}

async function putBeside(cluster: Cluster, which: Neighbours | undefined, seconds: number): Promise<Round> {
  // All clients use the first member.
  const access = { ...cluster.access, endpoints: cluster.access.endpoints.slice(0, 1) };
  const member = cluster.pids.slice(0, 1);
  const before = memoryMegabytes(member).now;
  const child = which && (await begin(cluster, which));
  try {
    const { p50Ms, p99Ms } = await runLoad<LoadResult>({ kind: 'steady', ...access, seconds });
    const { now, peak } = memoryMegabytes(member);
    return { 'put p50 ms': p50Ms, 'p99 ms': p99Ms, 'growth MB': now - before, 'peak MB': peak };
  } finally {
    if (child?.exitCode === null) {
      child.kill('SIGKILL');
      await once(child, 'exit');
    }
  }
}

/** Measures a client that puts every 20 ms, beside misbehaving clients of the same member. */
export const measureNeighbours = async (clusters: readonly Cluster[], seconds: number): Promise<Section> =>
  sectionOf(
    await measure(
      clusters,
      1,
      Object.fromEntries(
        Object.entries(neighbours).map(([name, which]) => [
          name,
          (cluster: Cluster) => putBeside(cluster, which, seconds),
        ]),
      ),
    ),
  );
