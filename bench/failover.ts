import { setTimeout as delay } from 'node:timers/promises';
import { type Cluster, leaderOf, up } from './clusters.ts';
import { put } from './requests.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';
import { UnaryConnection } from './unary-connection.ts';

const putEveryMs = 10;
const timeoutMs = 30_000;
/** For the restarted member's connections, and its comparison of the data. */
const settleMs = 2000;

/**
 * Kills the leader, and sends puts to the others without waiting for answers, so that no client's timeout is measured.
 */
async function killLeader(cluster: Cluster): Promise<Round> {
  await delay(settleMs);
  const leader = await leaderOf(cluster);
  const followers = await Promise.all([1, 2].map((n) => UnaryConnection.open(cluster.access, leader + n)));
  const request = put(Buffer.from('bench/failover'), Buffer.from('value'));
  await Promise.all(followers.map((follower) => follower.call(request)));
  process.kill(cluster.pids[leader] as number, 'SIGKILL');
  const began = performance.now();
  let tookMs: number | undefined;
  const succeeded = (): void => {
    tookMs ??= performance.now() - began;
  };
  for (let n = 0; tookMs === undefined && performance.now() - began < timeoutMs; n += 1) {
    await delay(putEveryMs);
    followers[n % followers.length]?.call(request).then(succeeded, () => {});
  }
  for (const follower of followers) follower.close();
  await up(cluster.dir);
  if (tookMs === undefined) throw new Error(`no put has succeeded within ${timeoutMs} ms`);
  return { ms: tookMs };
}

export const measureFailover = async (clusters: readonly Cluster[], rounds: number): Promise<Section> =>
  sectionOf(await measure(clusters, rounds, { 'leader killed, until a put succeeds': killLeader }));
