// The included store of this build beside that of another build.
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { ask, converse, requestOf } from './client.js';
import { type Cluster, runLoad } from './clusters.js';
import { median, shown, table } from './figures.js';
import { putOf, withMembers } from './probes.js';
import { say, secondsOf } from './processes.js';
import type { Round, Section } from './section.js';
import { accessFor, type Load, largePutLoads, loads } from './serving.js';

const watchSamples = 150;
const watchTimeoutMs = 10_000;

/** From sending the last of several puts until its event arrives from a follower. No later append carries its commit. */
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

async function ratesOf(builds: Builds, load: Load, seconds: number): Promise<number[]> {
  const clusters = await Promise.all(builds.map((cluster) => accessFor(cluster, load)));
  return runLoad({ kind: 'alternating', ...load, clusters, seconds });
}

export async function measureBaseline(
  builds: Builds,
  isChosen: (load: string) => boolean,
  seconds: number,
): Promise<Section> {
  const rows: (string | number)[][] = [];
  const addRow = (name: string, [own = Number.NaN, baseline = Number.NaN]: readonly (number | undefined)[]): void => {
    say(`${name}: ${shown(own)}, baseline ${shown(baseline)}`);
    rows.push([name, own, baseline, own / baseline]);
  };
  // V8 compiles a member's code while it serves its first requests.
  await ratesOf(builds, { work: 'put', clients: 6, connections: 3 }, seconds);
  for (const [name, load] of Object.entries({ ...loads, ...largePutLoads }).filter(([name]) => isChosen(name)))
    addRow(`${name}: requests/s`, await ratesOf(builds, load, seconds));
  const [own, baseline] = builds;
  addRow('put to event on a follower: ms', [(await watchOnFollower(own)).ms, (await watchOnFollower(baseline)).ms]);
  return { table: table(['', 'this build', 'baseline', 'ratio'], rows), data: rows };
}
