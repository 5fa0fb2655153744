// What a planned change of the leader costs clients that write to the followers without pauses or retries.
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { readMemberPid } from '../wizard/dir/pid-files.ts';
import { ask, connectAll, type Request, requestOf } from './client.ts';
import { type Cluster, leaderOf, up } from './clusters.ts';
import { median, table } from './figures.ts';
import { put, range } from './requests.ts';
import { measure, type Round, type Section } from './section.ts';
import { UnaryConnection } from './unary-connection.ts';

const clients = 10;
/** Of writing, before and after the change. */
const marginMs = 400;
const exitTimeoutMs = 30_000;
const value = Buffer.alloc(256);

let runs = 0;

async function askMember({ access }: Cluster, member: number, request: Request): Promise<Buffer> {
  const endpoints = access.endpoints.slice(member % access.endpoints.length);
  const [session] = await connectAll({ ...access, endpoints }, 1);
  if (session === undefined) throw new Error('no connection');
  return ask(session, request).finally(() => session.destroy());
}

async function stopLeader({ dir, pids }: Cluster, leader: number): Promise<void> {
  process.kill(pids[leader] as number, 'SIGTERM');
  const deadline = performance.now() + exitTimeoutMs;
  while ((await readMemberPid(dir, `m${leader + 1}`)) !== undefined) {
    if (performance.now() > deadline) throw new Error('the leader has not exited');
    await sleep(50);
  }
}

async function moveLeader(cluster: Cluster, leader: number): Promise<void> {
  const status = requestOf('Maintenance/Status', etcdserverpb.StatusRequest.encode({}));
  const { header } = etcdserverpb.StatusResponse.decode(await askMember(cluster, leader + 1, status));
  const request = etcdserverpb.MoveLeaderRequest.encode({ targetID: header?.memberId ?? 0 });
  await askMember(cluster, leader, requestOf('Maintenance/MoveLeader', request));
}

/** Each put has a new key, whose version therefore shows how often it was applied. */
async function auditPuts(
  cluster: Cluster,
  member: number,
  prefix: string,
  acknowledged: readonly string[],
): Promise<Round> {
  const request = range({ key: Buffer.from(`${prefix}/`), rangeEnd: Buffer.from(`${prefix}0`), keysOnly: true });
  const { kvs } = etcdserverpb.RangeResponse.decode(await askMember(cluster, member, request));
  const stored = new Set(kvs.map(({ key }) => Buffer.from(key ?? []).toString()));
  return {
    lost: acknowledged.filter((key) => !stored.has(key)).length,
    'applied twice': kvs.filter(({ version }) => Number(version) > 1).length,
  };
}

async function writeDuring(cluster: Cluster, change: typeof moveLeader): Promise<Round> {
  const leader = await leaderOf(cluster);
  const connections = await Promise.all(
    Array.from({ length: clients }, (_, n) => UnaryConnection.open(cluster.access, leader + 1 + (n % 2))),
  );
  const prefix = `handover/${runs++}`;
  const acknowledged: string[] = [];
  let puts = 0;
  let isOver = false;
  let pauseMs = 0;
  let lastAcknowledgedAt = performance.now();
  const endPause = (): void => {
    pauseMs = Math.max(pauseMs, performance.now() - lastAcknowledgedAt);
    lastAcknowledgedAt = performance.now();
  };
  const writers = connections.map(async (connection) => {
    while (!isOver) {
      const key = `${prefix}/${puts++}`;
      const succeeded = await connection.call(put(Buffer.from(key), value)).then(
        () => true,
        () => false,
      );
      if (!succeeded) continue;
      acknowledged.push(key);
      endPause();
    }
    connection.close();
  });
  try {
    await sleep(marginMs);
    pauseMs = 0;
    await change(cluster, leader);
    await sleep(marginMs);
    endPause();
  } finally {
    isOver = true;
    await Promise.all(writers);
  }
  const audit = await auditPuts(cluster, leader + 1, prefix, acknowledged);
  return { puts, failed: puts - acknowledged.length, ...audit, pauseMs };
}

const counts = ['puts', 'failed', 'lost', 'applied twice'];

function summarize(rounds: readonly Round[]): number[] {
  const figures = (name: string): number[] => rounds.map((round) => round[name] ?? Number.NaN);
  const sums = counts.map((name) => figures(name).reduce((sum, count) => sum + count, 0));
  return [...sums, median(figures('pauseMs')), Math.max(...figures('pauseMs'))];
}

export async function measureHandover(clusters: readonly Cluster[], rounds: number): Promise<Section> {
  const data = await measure(clusters, rounds, {
    'move-leader': (cluster) => writeDuring(cluster, moveLeader),
    'leader stopped': (cluster) => writeDuring(cluster, stopLeader).finally(() => up(cluster.dir)),
  });
  const rows = Object.entries(data).flatMap(([change, byEngine]) =>
    clusters.map(({ engine }) => [`${change}: ${engine}`, ...summarize(byEngine[engine])]),
  );
  return { table: table(['', ...counts, 'median pause, ms', 'longest pause, ms'], rows), data };
}
