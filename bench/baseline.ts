// The included store of this build beside that of another build, or beside itself with other data.
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import type { Throughput } from './alternating-load.ts';
import { ask, converse, requestOf } from './client.ts';
import { type Cluster, runLoad } from './clusters.ts';
import { median, shown, table } from './figures.ts';
import { putOf, withMembers } from './probes.ts';
import { say, secondsOf } from './processes.ts';
import type { Round, Section } from './section.ts';
import { accessFor, type Load, largePutLoads, loads } from './serving.ts';

const watchSamples = 150;
const watchTimeoutMs = 10_000;

/**
 * From sending the last of several puts until its event arrives from a follower. No later append carries its commit.
 */
const watchOnFollower = (cluster: Cluster): Promise<Round> =>
  withMembers(cluster, async ([leader, follower]) => {
    const createRequest = { key: Buffer.from('watched') };
    const { path, frame } = requestOf('Watch/Watch', etcdserverpb.WatchRequest.encode({ createRequest }));
    const responses = new EventEmitter();
    const stream = converse(
      follower.session,
      path,
      () => responses.emit('response'),
      () => stream.destroy(),
    );
    const nextResponse = (): Promise<unknown> =>
      once(responses, 'response', { signal: AbortSignal.timeout(watchTimeoutMs) });
    const put = (key: string): Promise<unknown> => ask(leader.session, putOf(key, 256));
    stream.write(frame);
    await nextResponse();
    const seconds: number[] = [];
    while (seconds.length < watchSamples) {
      for (const key of ['a', 'b', 'c']) await put(key);
      seconds.push(await secondsOf(() => Promise.all([nextResponse(), put('watched')])));
      await sleep(5);
    }
    return { ms: 1000 * median(seconds) };
  });

export type Builds = readonly [own: Cluster, baseline: Cluster];

async function slicesOf(builds: Builds, load: Load, seconds: number): Promise<Throughput[][]> {
  const clusters = await Promise.all(
    builds.map(async (cluster) => ({ access: await accessFor(cluster, load), pids: cluster.pids })),
  );
  return runLoad({ kind: 'alternating', ...load, clusters, seconds });
}

const mean = (samples: readonly number[]): number => samples.reduce((sum, sample) => sum + sample, 0) / samples.length;

/** The means, their ratio, and its standard error, which is estimated from the differences of neighbouring slices. */
function compare([own = [], baseline = []]: readonly (readonly number[])[]): number[] {
  const ratio = mean(own) / mean(baseline);
  const squares = own.map((sample, n) => (sample - ratio * (baseline[n] as number)) ** 2);
  return [mean(own), mean(baseline), ratio, Math.sqrt(mean(squares) / (own.length - 1)) / mean(baseline)];
}

export async function measureBaseline(
  builds: Builds,
  isChosen: (load: string) => boolean,
  seconds: number,
  titles = ['this build', 'baseline'],
): Promise<Section> {
  const rows: (string | number)[][] = [];
  const addRow = (name: string, figures: readonly number[]): void => {
    say(`${name}: ${figures.map((figure) => shown(figure)).join(', ')}`);
    rows.push([name, ...figures]);
  };
  // V8 compiles a member's code while it serves its first requests.
  await slicesOf(builds, { work: 'put', clients: 6, connections: 3 }, seconds);
  for (const [name, load] of Object.entries({ ...loads, ...largePutLoads }).filter(([name]) => isChosen(name))) {
    const sides = await slicesOf(builds, load, seconds);
    const samples = (figure: keyof Throughput): number[][] =>
      sides.map((slices) => slices.map((slice) => slice[figure]));
    addRow(`${name}: requests/s`, compare(samples('requestsPerSecond')));
    addRow(`${name}: CPU ms/request`, compare(samples('cpuMsPerRequest')));
  }
  const { ms: own = Number.NaN } = await watchOnFollower(builds[0]);
  const { ms: baseline = Number.NaN } = await watchOnFollower(builds[1]);
  addRow('put to event on a follower: ms', [own, baseline, own / baseline, Number.NaN]);
  return { table: table(['', ...titles, 'ratio', 'standard error'], rows), data: rows };
}
