// Transactions of 100 puts at the leader's limit, and how other clients are served meanwhile.
import { setTimeout as sleep } from 'node:timers/promises';
import { type Access, ask, connectAll } from './client.ts';
import { type Cluster, runLoad } from './clusters.ts';
import { median } from './figures.ts';
import type { LoadResult } from './load.ts';
import { probe, withMembers } from './probes.ts';
import { putsPerBatch, range } from './requests.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const newClients = 50;
const warmUpMs = 2000;
const connectTimeoutMs = 10_000;
const getEveryMs = 100;
const get = range({ key: Buffer.from('bench/none') });

async function connectAndRead(access: Access): Promise<boolean> {
  for (const session of await connectAll(access, 1)) await ask(session, get).finally(() => session.destroy());
  return true;
}

async function countServedClients(access: Access): Promise<number> {
  const timeout = sleep(connectTimeoutMs, false, { ref: false });
  const attempt = (): Promise<boolean> => Promise.race([connectAndRead(access).catch(() => false), timeout]);
  const outcomes = await Promise.all(Array.from({ length: newClients }, attempt));
  return outcomes.filter((isServed) => isServed).length;
}

const saturate = (cluster: Cluster, clients: number): Promise<Round> =>
  withMembers(cluster, async ([leader, follower]) => {
    const access = { ...cluster.access, endpoints: [leader.endpoint] };
    // The load outlasts the new clients' timeout.
    const seconds = (warmUpMs + connectTimeoutMs) / 1000;
    const load = { kind: 'requests', work: 'batch', keys: 10_000, connections: 4, mayFail: true } as const;
    const writing = runLoad<LoadResult>({ ...load, ...access, clients, seconds });
    await Promise.race([sleep(warmUpMs), writing]);
    const [written, gets, served] = await Promise.all([
      writing,
      probe(follower.session, get, getEveryMs, writing),
      countServedClients(access),
    ]);
    return {
      'changes/s': (written.requests * putsPerBatch) / written.seconds,
      'failed writes': written.failed ?? 0,
      'follower get ms': median(gets.latenciesMs),
      'failed gets': gets.failed,
      [`served of ${newClients} new clients`]: served,
    };
  });

export const measureSaturated = async (begin: () => Promise<readonly Cluster[]>, rounds: number): Promise<Section> =>
  sectionOf(
    await measure(begin, rounds, {
      '32 writers': (cluster) => saturate(cluster, 32),
      '200 writers': (cluster) => saturate(cluster, 200),
    }),
  );
