// Gives a cluster the history of one in production, where a new member receives a Raft snapshot instead of the log.

import type { ExecutionContext } from 'ava';
import { mapConcurrent } from '../../wizard/util/concurrent.ts';
import { succeed } from './filled-clusters.ts';
import { appliedCluster, type ClusterOptions, rootClient, type TestCluster } from './local-cluster.ts';
import { execute } from './programs.ts';
import { etcdPath } from './required-tools.ts';

/** etcd 3.6 saves a Raft snapshot after 10,000 entries, and keeps the last 5,000. */
const writeCount = 10_500;

/** Writes through the first member. */
export async function writePastSnapshot(t: ExecutionContext, cluster: TestCluster): Promise<void> {
  const client = rootClient(t, cluster, cluster.members.slice(0, 1));
  const values = Array.from({ length: writeCount }, (_, index) => Buffer.from(String(index)));
  await mapConcurrent(values, (value) => client.put(Buffer.from('/filler'), value), 100);
}

/** Starts a cluster that was restored, and has had many writes since. It is then idle. */
export async function startAgedCluster(t: ExecutionContext, options: ClusterOptions): Promise<TestCluster> {
  const cluster = await appliedCluster(t, options);
  const snapshot = cluster.at('../aged.db');
  await succeed(t, cluster.run(['up', '-d']));
  await succeed(t, cluster.run(['snapshot', 'save', snapshot]));
  await succeed(t, cluster.run(['snapshot', 'restore', snapshot, '--yes']));
  await writePastSnapshot(t, cluster);
  return cluster;
}

/**
 * The numbers of the attempts at a route into an idle cluster. From 3.6 on, a starting member of etcd can hang until the next write.
 * That depends on a race, so these versions get several attempts.
 */
export async function roundsOnIdleCluster(count: number): Promise<number[]> {
  const { stdout } = await execute(etcdPath, ['--version']);
  const length = /^etcd Version: 3\.[45]\./.test(stdout) ? 1 : count;
  return Array.from({ length }, (_, at) => at + 1);
}
