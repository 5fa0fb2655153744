import { readFile } from 'node:fs/promises';
import test, { type ExecutionContext } from 'ava';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { load, RetryingClient } from '../../../support/retrying-client.ts';

const underLoad = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine, count: 3 });
  const up = await cluster.run(['up', '-d']);
  t.is(up.code, 0, up.stderr);
  const endpoints = cluster.members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`);
  const client = new RetryingClient(cluster.at('users/app'), 'app', endpoints);
  t.teardown(() => client.close());
  const over = new AbortController();
  const loaded = load(client, over.signal);
  try {
    const first = await cluster.run(['cert', 'rotate-ca']);
    t.is(first.code, 0, first.stderr);
    t.is((await cluster.run(['plan'])).code, 0);
    const second = await cluster.run(['cert', 'rotate-ca', '--finish']);
    t.is(second.code, 0, second.stderr);
  } finally {
    over.abort();
  }
  const { requests, retried, failures } = await loaded;
  t.deepEqual(failures, []);
  t.true(requests > 20, `${requests} requests`);
  t.log(`${requests} requests, ${retried} of them sent again, none failed`);
  t.is((await cluster.run(['status'])).code, 0);
  if (engine === 'etcd') return;
  // A write that is forwarded on such a connection times out, and not every client retries.
  for (const { name } of cluster.members)
    t.notRegex(await readFile(cluster.at(`run/${name}.log`), 'utf8'), /lost connection to peer/, name);
};

test('the CA is rotated while three included members serve, without a failed request', underLoad('included'));
requires('etcd').test('the CA is rotated while three etcd members serve, without a failed request', underLoad('etcd'));
