// A real API server keeps running while its store is recovered from a member that lags.

import { rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { stopMembers } from '../../wizard/members/runtime/local/member-process.ts';
import { testEngine } from '../support/engines.ts';
import { temporaryFolder } from '../support/folders.ts';
import type { TestCluster } from '../support/local-cluster.ts';
import { prepared } from '../support/prepared-cluster.ts';
import { execute } from '../support/programs.ts';
import { requires } from '../support/required-tools.ts';
import { startApiServer } from './api-server.ts';

const engine = testEngine();

const maps = '/api/v1/namespaces/default/configmaps';

/** Its client for the store waits up to two minutes before it connects again. */
async function retry<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (const deadline = performance.now() + 180_000; ; await delay(1000)) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}

/** @returns kubectl for it */
async function startKubernetes(
  t: ExecutionContext,
  { at, members }: TestCluster,
): Promise<(...args: string[]) => Promise<string>> {
  const folder = temporaryFolder(t);
  const { url, token, caFile, stop } = await startApiServer(folder, {
    endpoints: members.map(({ clientPort }) => `127.0.0.1:${clientPort}`),
    ca: at('users/root/ca.crt'),
    cert: at('users/root/root.crt'),
    key: at('users/root/root.key'),
  });
  t.teardown(stop);
  const connection = [
    `--server=${url}`,
    `--certificate-authority=${caFile}`,
    `--token=${token}`,
    `--cache-dir=${folder}`,
  ];
  return async (...args) => (await execute('kubectl', [...connection, ...args], { timeout: 30_000 })).stdout;
}

requires('kube-apiserver', 'kubectl', 'etcd').serial(
  `the API server lists and watches the data of a lagging survivor: ${engine}`,
  async (t) => {
    const { cluster, runOk } = await prepared(t, { engine, count: 3 });
    await runOk('up -d');
    const kubectl = await startKubernetes(t, cluster);
    /** `resourceVersion=0` reads the API server's cache. */
    const expectNames = async (query: string, expected: string): Promise<number> => {
      const { items, metadata } = JSON.parse(await kubectl('get', '--raw', `${maps}?${query}`));
      const names = items
        .map((item: { metadata: { name: string } }) => item.metadata.name)
        .sort()
        .join();
      if (names !== expected) throw new Error(`it lists ${names}, and not ${expected}`);
      return Number(metadata.resourceVersion);
    };
    await retry(() => kubectl('get', '--raw', '/readyz'));
    await retry(() => kubectl('create', 'configmap', 'old'));
    await runOk('status');
    await stopMembers(cluster.dir, ['m3']);
    await retry(() => kubectl('create', 'configmap', 'lost'));
    await kubectl('delete', 'configmap', 'old');
    const seen = await retry(() => expectNames('resourceVersion=0', 'lost'));
    await stopMembers(cluster.dir, ['m1', 'm2']);
    for (const name of ['m1', 'm2']) rmSync(cluster.at(`data/${name}`), { recursive: true });

    t.regex(await runOk('recover --yes'), /raised the revision/);
    const cached = await retry(() => expectNames('resourceVersion=0', 'old'));
    t.true(cached > seen + 1_000_000);
    await kubectl('create', 'configmap', 'new');
    await expectNames('', 'new,old');
    const watch = (from: number) => kubectl('get', '--raw', `${maps}?watch=1&timeoutSeconds=2&resourceVersion=${from}`);
    t.like(JSON.parse(await watch(cached)), { type: 'ADDED', object: { metadata: { name: 'new' } } });
    t.like(JSON.parse(await watch(seen)), { type: 'ERROR', object: { reason: 'Expired' } });
  },
);
