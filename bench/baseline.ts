// The included store of this build beside that of another build, in alternating rounds.
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { ask, converse, requestOf } from './client.js';
import type { Cluster } from './clusters.js';
import { median, shown, table } from './figures.js';
import { putOf, withMembers } from './probes.js';
import { say, secondsOf } from './processes.js';
import type { Round, Section } from './section.js';
import { largePutLoads, loads, serve } from './serving.js';

const watchSamples = 30;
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

/** The medians of both builds and of their ratios. The first round is not counted, since V8 compiles the code in it. */
async function compare(
  builds: Builds,
  rounds: number,
  figure: string,
  load: (cluster: Cluster) => Promise<Round>,
): Promise<number[]> {
  const own: number[] = [];
  const baseline: number[] = [];
  for (const cluster of builds) await load(cluster);
  for (let round = 0; round < rounds; round++)
    for (const cluster of round % 2 === 0 ? builds : [...builds].reverse())
      (cluster === builds[0] ? own : baseline).push((await load(cluster))[figure] ?? Number.NaN);
  const ratios = own.map((value, round) => value / (baseline[round] ?? Number.NaN));
  say(`ratios of ${figure}: ${ratios.map(shown).join(', ')}`);
  return [own, baseline, ratios].map(median);
}

export async function measureBaseline(
  builds: Builds,
  isChosen: (load: string) => boolean,
  rounds: number,
  seconds: number,
): Promise<Section> {
  const rows: (string | number)[][] = [];
  for (const cluster of builds) await serve(cluster, { work: 'put', clients: 6, connections: 3 }, 3 * seconds);
  for (const [name, load] of Object.entries({ ...loads, ...largePutLoads }).filter(([name]) => isChosen(name))) {
    const figures = await compare(builds, rounds, 'requests/s', (cluster) => serve(cluster, load, seconds));
    rows.push([`${name}: requests/s`, ...figures]);
  }
  rows.push(['put to event on a follower: ms', ...(await compare(builds, rounds, 'ms', watchOnFollower))]);
  return { table: table(['', 'this build', 'baseline', 'ratio'], rows), data: rows };
}
