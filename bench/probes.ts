// Requests at a fixed rate, which show how a cluster serves its clients during a fault or beside other load.
import type { ClientHttp2Session } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { ask, connectAll, type Request, requestOf } from './client.ts';
import { type Cluster, leaderOf } from './clusters.ts';
import type { Round } from './section.ts';

const timeoutMs = 30_000;

export const putOf = (key: string, valueBytes: number): Request =>
  requestOf(
    'KV/Put',
    etcdserverpb.PutRequest.encode({ key: Buffer.from(key), value: Buffer.alloc(valueBytes, 'v'), prevKv: true }),
  );

export interface Probed {
  readonly latenciesMs: readonly number[];
  readonly failed: number;
  /** The longest time without a successful response. */
  readonly maxGapMs: number;
}

/** Sends the request at an interval, without waiting for responses, until `end` settles. */
export async function probe(
  session: ClientHttp2Session,
  request: Request,
  intervalMs: number,
  end: Promise<unknown>,
): Promise<Probed> {
  const latenciesMs: number[] = [];
  const sent: Promise<unknown>[] = [];
  let lastSuccess = performance.now();
  let maxGapMs = 0;
  const send = async (): Promise<void> => {
    const began = performance.now();
    await ask(session, request);
    maxGapMs = Math.max(maxGapMs, performance.now() - lastSuccess);
    lastSuccess = performance.now();
    latenciesMs.push(lastSuccess - began);
  };
  const timer = setInterval(() => sent.push(send().catch(() => {})), intervalMs);
  await end.finally(() => clearInterval(timer));
  maxGapMs = Math.max(maxGapMs, performance.now() - lastSuccess);
  await Promise.race([Promise.all(sent), sleep(timeoutMs, undefined, { ref: false })]);
  return { latenciesMs, failed: sent.length - latenciesMs.length, maxGapMs };
}

export interface Connected {
  readonly session: ClientHttp2Session;
  readonly endpoint: string;
  readonly pid: number;
}

/** The leader comes first. */
export type Members = readonly [Connected, Connected, Connected];

/** Runs a measurement with a connection to each member, and adds the number of elections during it. */
export async function withMembers(cluster: Cluster, work: (members: Members) => Promise<Round>): Promise<Round> {
  const leader = await leaderOf(cluster);
  const sessions = await connectAll(cluster.access, 3);
  const memberAt = (offset: number): Connected => {
    const n = (leader + offset) % 3;
    const session = sessions[n];
    const endpoint = cluster.access.endpoints[n];
    const pid = cluster.pids[n];
    if (session === undefined || endpoint === undefined || pid === undefined) throw new Error('there is no leader');
    return { session, endpoint, pid };
  };
  const status = requestOf('Maintenance/Status', etcdserverpb.StatusRequest.encode({}));
  const term = async () => Number(etcdserverpb.StatusResponse.decode(await ask(memberAt(2).session, status)).raftTerm);
  try {
    const before = await term();
    const figures = await work([memberAt(0), memberAt(1), memberAt(2)]);
    return { ...figures, elections: (await term()) - before };
  } finally {
    for (const session of sessions) session.destroy();
  }
}
