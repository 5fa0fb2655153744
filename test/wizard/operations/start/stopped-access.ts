// Ends a user's access while a local cluster is stopped, and starts it again under a client that never stops trying.

import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { EtcdClient } from '#cluster';
import type { ClusterOptions, TestCluster } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';

/** Uses a copy of the kit, with a new connection for each attempt, so that no backoff hides a short window. */
export function clientOf(cluster: TestCluster, user: string) {
  const read = (file: string): string => readFileSync(cluster.at(`users/${user}/${file}`), 'utf8');
  const tls = { ca: read('ca.crt'), cert: read(`${user}.crt`), key: read(`${user}.key`) };
  const endpoints = cluster.members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`);
  return (request: (client: EtcdClient) => Promise<unknown>): Promise<boolean> => {
    const client = EtcdClient.connect({ endpoints, tls });
    return request(client)
      .then(
        () => true,
        () => false,
      )
      .finally(() => client.close());
  };
}

export const write = (client: EtcdClient) => client.put('/app/key', 'value', { timeoutMs: 3_000 });

/** Counts the attempts that succeed while `work` runs, and right after it. */
export async function countAccepted(attempt: () => Promise<boolean>, work: () => Promise<unknown>): Promise<number> {
  let isOver = false;
  const working = work().finally(() => {
    isOver = true;
  });
  let accepted = 0;
  const retry = async (): Promise<void> => {
    for (let isLast = false; !isLast; await delay(5)) {
      isLast = isOver;
      if (await attempt()) accepted += 1;
    }
  };
  await Promise.all([working, retry()]);
  return accepted;
}

export async function startedCluster(t: ExecutionContext, options: ClusterOptions) {
  const started = await prepared(t, options);
  await started.runOk('up -d');
  return started;
}

export type StartedCluster = Awaited<ReturnType<typeof startedCluster>>;

export async function narrowByEdit({ cluster, runOk }: StartedCluster): Promise<void> {
  cluster.writePlan((text) => text.replace('prefix: /app/', 'prefix: /app/own/'));
  await runOk('apply');
}
