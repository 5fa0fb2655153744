// The loads of go-load/, which uses etcd's Go client: the updates and lists of Kubernetes, and new connections.
import { compileGoProgram } from '../test/interop/go-programs.ts';
import { type Cluster, quorate } from './clusters.ts';
import { cpuSeconds, memoryMegabytes, run } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

interface GoLoad {
  readonly load: 'create' | 'update' | 'list' | 'connect';
  readonly workers: number;
}

interface GoLoadResult {
  readonly operations: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** By name. */
export const goLoads: Readonly<Record<string, GoLoad>> = {
  'update, 16 writers': { load: 'update', workers: 16 },
  'update, 1 writer': { load: 'update', workers: 1 },
  'page of 500 objects': { load: 'list', workers: 1 },
  'new connection': { load: 'connect', workers: 4 },
};

async function runGoLoad(program: string, { access }: Cluster, load: GoLoad, seconds: number): Promise<GoLoadResult> {
  const flags = { ...access, endpoints: access.endpoints.join(','), ...load, duration: `${seconds}s` };
  const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
  return JSON.parse(await run(program, args)) as GoLoadResult;
}

async function measureLoad(program: string, cluster: Cluster, load: GoLoad, seconds: number): Promise<Round> {
  const { pids } = cluster;
  const before = cpuSeconds(pids);
  const result = await runGoLoad(program, cluster, load, seconds);
  return {
    'per second': result.operations / result.seconds,
    'p50 ms': result.p50Ms,
    'p99 ms': result.p99Ms,
    'CPU ms each': (1000 * (cpuSeconds(pids) - before)) / result.operations,
    'peak MB per member': memoryMegabytes(pids).peak,
  };
}

/** A handshake costs more once the members' revocation list has an entry. */
const revokeCertificate = ({ dir }: Cluster): Promise<string> =>
  run(process.execPath, [quorate, 'user', 'remove', 'backup', '--yes', '--dir', dir]);

/** Needs `go-with-etcd` in PATH. */
export async function measureGoClient(
  clusters: readonly Cluster[],
  isChosen: (name: string) => boolean,
  rounds: number,
  seconds: number,
): Promise<Section> {
  const program = await compileGoProgram('bench/go-load');
  for (const cluster of clusters) {
    await revokeCertificate(cluster);
    await runGoLoad(program, cluster, { load: 'create', workers: 1 }, seconds);
  }
  const chosen = Object.entries(goLoads).filter(([name]) => isChosen(name));
  const loads = Object.fromEntries(
    chosen.map(([name, load]) => [name, (cluster: Cluster) => measureLoad(program, cluster, load, seconds)]),
  );
  // V8 compiles a member's code while it serves its first requests.
  await measure(clusters, 1, loads);
  return sectionOf(await measure(clusters, rounds, loads));
}
