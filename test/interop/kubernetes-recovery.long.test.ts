// A real API server keeps running while its store is recovered from a member that lags.

import { execFile, spawn } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { ExecutionContext } from 'ava';
import { engineNames } from '../../wizard/plan/values.js';
import { stopMembers } from '../../wizard/runtime/local/member-process.js';
import { temporaryFolder } from '../certificates.js';
import { judge } from '../judges.js';
import { freePort } from '../ports.js';
import type { TestCluster } from '../wizard/run/cluster.js';
import { prepared } from '../wizard/run/prepared.js';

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
async function startApiServer(
  t: ExecutionContext,
  { at, members }: TestCluster,
): Promise<(...args: string[]) => Promise<string>> {
  const [folder, port, token] = [await temporaryFolder(t), await freePort(), randomUUID()];
  const [key, tokens] = [join(folder, 'accounts.key'), join(folder, 'tokens.csv')];
  writeFileSync(
    key,
    generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs1', format: 'pem' }),
  );
  writeFileSync(tokens, `${token},admin,1,system:masters\n`);
  const flags = {
    'etcd-servers': members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`).join(),
    'etcd-cafile': at('users/root/ca.crt'),
    'etcd-certfile': at('users/root/root.crt'),
    'etcd-keyfile': at('users/root/root.key'),
    'cert-dir': folder,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'endpoint-reconciler-type': 'none',
    'secure-port': port,
    'token-auth-file': tokens,
    'service-account-key-file': key,
    'service-account-signing-key-file': key,
    'service-account-issuer': 'https://localhost',
  };
  const server = spawn(
    'kube-apiserver',
    Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
    { stdio: 'ignore' },
  );
  const ended = once(server, 'exit');
  t.teardown(() => server.kill('SIGKILL') && ended);
  const connection = [
    `--server=https://127.0.0.1:${port}`,
    `--certificate-authority=${folder}/apiserver.crt`,
    `--token=${token}`,
    `--cache-dir=${folder}`,
  ];
  return async (...args) =>
    (await promisify(execFile)('kubectl', [...connection, ...args], { timeout: 30_000 })).stdout;
}

for (const engine of engineNames)
  judge('kube-apiserver', 'kubectl', 'etcd').serial(
    `the API server lists and watches the data of a lagging survivor: ${engine}`,
    async (t) => {
      t.timeout(600_000);
      const { cluster, done } = await prepared(t, { engine, count: 3 });
      await done('up -d');
      const kubectl = await startApiServer(t, cluster);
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
      await done('status');
      await stopMembers(cluster.dir, ['m3']);
      await retry(() => kubectl('create', 'configmap', 'lost'));
      await kubectl('delete', 'configmap', 'old');
      const seen = await retry(() => expectNames('resourceVersion=0', 'lost'));
      await stopMembers(cluster.dir, ['m1', 'm2']);
      for (const name of ['m1', 'm2']) rmSync(cluster.at(`data/${name}`), { recursive: true });

      t.regex(await done('recover --yes'), /raised the revision/);
      const cached = await retry(() => expectNames('resourceVersion=0', 'old'));
      t.true(cached > seen + 1_000_000);
      await kubectl('create', 'configmap', 'new');
      await expectNames('', 'new,old');
      const watch = (from: number) =>
        kubectl('get', '--raw', `${maps}?watch=1&timeoutSeconds=2&resourceVersion=${from}`);
      t.like(JSON.parse(await watch(cached)), { type: 'ADDED', object: { metadata: { name: 'new' } } });
      t.like(JSON.parse(await watch(seen)), { type: 'ERROR', object: { reason: 'Expired' } });
    },
  );
