// Writers at the leader's limit for minutes, and whether the work that they create keeps up with them.
import type { ClientHttp2Session } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { ask, converse, type Request, requestOf } from './client.ts';
import { type Cluster, runLoad } from './clusters.ts';
import { median } from './figures.ts';
import type { LoadResult } from './load.ts';
import { type Members, withMembers } from './probes.ts';
import { anonymousMegabytes, say, secondsOf } from './processes.ts';
import { putsPerBatch, range, type Work } from './requests.ts';
import { measureEachAfresh, type Round, type Section } from './section.ts';

interface Load {
  readonly work: Work;
  readonly clients: number;
  readonly connections: number;
  readonly changesPerRequest: number;
}

const loads: Readonly<Record<string, Load>> = {
  'single puts': { work: 'put', clients: 1000, connections: 100, changesPerRequest: 1 },
  'transactions of 100': { work: 'batch', clients: 32, connections: 4, changesPerRequest: putsPerBatch },
};

const keys = 10_000;
const backlogChanges = 100_000;
const compactionMs = 1000;
const oneKey = { key: Buffer.from('bench/none') };
const allKeys = { key: Buffer.from('bench/'), rangeEnd: Buffer.from('bench0') };
const statusRequest = requestOf('Maintenance/Status', etcdserverpb.StatusRequest.encode({}));

interface Sample {
  readonly 'in use MB': number;
  readonly 'follower get ms': number;
  readonly 'memory MB': number;
}

async function statusOf(session: ClientHttp2Session): Promise<{ revision: number; megabytes: number }> {
  const { header, dbSizeInUse } = etcdserverpb.StatusResponse.decode(await ask(session, statusRequest));
  return { revision: Number(header?.revision), megabytes: Number(dbSizeInUse) / 2 ** 20 };
}

/** Watches all written keys from a revision. Returns the seconds until the watch is current, or Infinity at `end`. */
async function catchUp(session: ClientHttp2Session, from: number, end: number): Promise<number> {
  const began = performance.now();
  const createRequest = { startRevision: from, ...allKeys };
  const { path, frame } = requestOf('Watch/Watch', etcdserverpb.WatchRequest.encode({ createRequest }));
  let received = 0;
  let failure: Error | undefined;
  const onResponse = (message: Buffer): void => {
    received = Number(etcdserverpb.WatchResponse.decode(message).events.at(-1)?.kv?.modRevision ?? received);
  };
  const stream = converse(session, path, onResponse, (error) => {
    failure = error;
  });
  stream.write(frame);
  try {
    while (performance.now() < end) {
      // Current means that it has what the member had one request ago.
      const { revision } = await statusOf(session);
      await Promise.all([statusOf(session), sleep(100)]);
      if (failure !== undefined) throw failure;
      if (received >= revision) return (performance.now() - began) / 1000;
    }
    return Number.POSITIVE_INFINITY;
  } finally {
    stream.destroy();
  }
}

/** Compacts without waiting for the removal, as Kubernetes does, and samples all members after each compaction. */
async function compactUntil(members: Members, end: number): Promise<readonly Sample[]> {
  const [leader, follower] = members;
  const samples: Sample[] = [];
  // On an overloaded machine, either engine lets some requests time out.
  const attempt = (session: ClientHttp2Session, request: Request): Promise<unknown> =>
    ask(session, request).catch((error: unknown) => say(String(error)));
  while (performance.now() < end) {
    const pause = sleep(compactionMs);
    const { revision } = await statusOf(leader.session);
    await attempt(leader.session, requestOf('KV/Compact', etcdserverpb.CompactionRequest.encode({ revision })));
    const statuses = await Promise.all(members.map(({ session }) => statusOf(session)));
    samples.push({
      'in use MB': Math.max(...statuses.map(({ megabytes }) => megabytes)),
      'follower get ms': 1000 * (await secondsOf(() => attempt(follower.session, range(oneKey)))),
      'memory MB': anonymousMegabytes(members.map(({ pid }) => pid)),
    });
    await pause;
  }
  return samples;
}

/** The median of each figure in the second and in the last quarter: they are about equal if it levels off. */
function levelsOf(samples: readonly Sample[]): Round {
  const quarter = (n: number): readonly Sample[] =>
    samples.slice(Math.floor(((n - 1) * samples.length) / 4), Math.floor((n * samples.length) / 4));
  const levels: Record<string, number> = {};
  for (const figure of ['in use MB', 'follower get ms', 'memory MB'] as const) {
    const medians = [1, 2, 3, 4].map((n) => median(quarter(n).map((sample) => sample[figure])));
    say(`${figure} by quarter: ${medians.map(Math.round).join(', ')}`);
    for (const n of [2, 4]) levels[`${figure}, Q${n}`] = medians[n - 1] ?? Number.NaN;
  }
  return levels;
}

/** The watch comes first, because a compaction would cancel it. It gets at most half of the time. */
async function observe(members: Members, seconds: number): Promise<Round> {
  const [{ session }] = members;
  const end = performance.now() + seconds * 1000;
  const watchEnd = end - (seconds * 1000) / 2;
  const { revision: filled } = await statusOf(session);
  while ((await statusOf(session)).revision === filled && performance.now() < watchEnd) await sleep(100);
  const caughtUp = await catchUp(session, 1, watchEnd);
  return { 'watch catches up, s': caughtUp, ...levelsOf(await compactUntil(members, end)) };
}

const sustain = (cluster: Cluster, load: Load, seconds: number): Promise<Round> =>
  withMembers(cluster, async (members) => {
    const common = { kind: 'requests', keys, seconds, ...cluster.access, endpoints: [members[0].endpoint] } as const;
    await runLoad({ ...common, work: 'batch', clients: 8, connections: 1, requests: backlogChanges / putsPerBatch });
    const [written, observed] = await Promise.all([
      runLoad<LoadResult>({ ...common, ...load, mayFail: true }),
      observe(members, seconds),
    ]);
    const rate = (written.requests * load.changesPerRequest) / written.seconds;
    return { 'changes/s': rate, 'failed writes': written.failed ?? 0, ...observed };
  });

export async function measureSustained(
  begin: () => Promise<readonly Cluster[]>,
  isChosen: (load: string) => boolean,
  seconds: number,
): Promise<Section> {
  return measureEachAfresh(begin, loads, isChosen, (cluster, load) => sustain(cluster, load, seconds));
}
