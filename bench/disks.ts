// Slow and hung disks. strace delays the members' syncs, which needs permission to trace them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { ask, requestOf } from './client.ts';
import type { Cluster } from './clusters.ts';
import { percentile } from './figures.ts';
import { type Connected, type Members, probe, putOf, withMembers } from './probes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const hangMs = 25_000;
const leaseCount = 20;

export async function withDelayedSyncs<Result>(
  members: readonly Connected[],
  delayMs: number,
  work: () => Promise<Result>,
): Promise<Result> {
  const inject = `inject=fdatasync,fsync:delay_enter=${delayMs * 1000}`;
  const args = ['-f', '-o', '/dev/null', '-e', 'trace=fdatasync,fsync', '-e', inject];
  const tracers = members.map(({ pid }) => spawn('strace', [...args, '-p', String(pid)]));
  const exits = Promise.allSettled(tracers.map((tracer) => once(tracer, 'exit')));
  try {
    const signal = AbortSignal.timeout(10_000);
    const firstLines = await Promise.all(tracers.map(({ stderr }) => once(stderr, 'data', { signal }))).catch(() => [
      'is it installed?',
    ]);
    const failure = firstLines.map(String).find((line) => !line.includes('attached'));
    if (failure !== undefined) throw new Error(`strace did not attach: ${failure}`);
    return await work();
  } finally {
    for (const tracer of tracers) tracer.kill();
    await exits;
  }
}

async function putAtRates(members: Members, leaderRate: number, followerRate: number, seconds: number): Promise<Round> {
  const end = sleep(seconds * 1000);
  const results = await Promise.all(
    members.map(({ session }, n) =>
      probe(session, putOf(`/disks/${n}`, 256), 1000 / (n === 0 ? leaderRate : followerRate), end),
    ),
  );
  const slowest = (share: number) => Math.max(...results.map(({ latenciesMs }) => percentile(latenciesMs, share)));
  return {
    'p50 ms': slowest(0.5),
    'p99 ms': slowest(0.99),
    failed: results.reduce((sum, { failed }) => sum + failed, 0),
  };
}

async function hangLeader([leader, { session }]: Members): Promise<Round> {
  const grant = requestOf('Lease/LeaseGrant', etcdserverpb.LeaseGrantRequest.encode({ TTL: 10 }));
  const granted = await Promise.all(Array.from({ length: leaseCount }, () => ask(session, grant)));
  const ids = granted.map((response) => etcdserverpb.LeaseGrantResponse.decode(response).ID);
  const puts = withDelayedSyncs([leader], hangMs, () => probe(session, putOf('/disks/hung', 5000), 100, sleep(hangMs)));
  const end = puts.then(() => sleep(3000));
  const remaining = await Promise.all(
    ids.map(async (id) => {
      const renew = requestOf('Lease/LeaseKeepAlive', etcdserverpb.LeaseKeepAliveRequest.encode({ ID: id }));
      await probe(session, renew, 3000, end);
      return Number(etcdserverpb.LeaseKeepAliveResponse.decode(await ask(session, renew)).TTL);
    }),
  );
  const { maxGapMs, failed } = await puts;
  return {
    'longest pause ms': maxGapMs,
    'failed puts': failed,
    'lost leases': remaining.filter((ttl) => ttl <= 0).length,
  };
}

export async function measureDisks(clusters: readonly Cluster[], rounds: number, seconds: number): Promise<Section> {
  const load = (syncMs: number, leaderRate: number, followerRate: number) => (cluster: Cluster) =>
    withMembers(cluster, (members) =>
      withDelayedSyncs(members, syncMs, () => putAtRates(members, leaderRate, followerRate, seconds)),
    );
  const loads = [2, 10, 30].flatMap((syncMs) => [
    [`${syncMs} ms, even load`, load(syncMs, 50, 50)] as const,
    [`${syncMs} ms, uneven load`, load(syncMs, 5, 100)] as const,
  ]);
  return sectionOf(
    await measure(clusters, rounds, Object.fromEntries(loads)),
    await measure(clusters, 1, { "the leader's disk hangs": (cluster) => withMembers(cluster, hangLeader) }),
  );
}
