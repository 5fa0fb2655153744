import { readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { putOperation } from '#cluster';
import { readWorkspace, runAs } from '../../../../wizard/library/session.ts';
import { planKeyRestore, restoreKeys } from '../../../../wizard/operations/recovery/missing-keys.ts';
import { bothEngines } from '../../../support/engines.ts';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { succeed } from '../../../support/filled-clusters.ts';
import { appliedCluster, rootClient } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

requires('etcd', 'etcdctl').test(
  "deleted keys are put back from either engine's snapshot, and nothing else changes",
  async (t) => {
    const binary = Buffer.from('/app/\xff\x00', 'latin1');
    const clusters = await Promise.all(bothEngines.map((engine) => appliedCluster(t, { engine })));
    for (const cluster of clusters) {
      await succeed(t, cluster.run(['up', '--detach']));
      const etcdctl = etcdctlAs(cluster, 'root');
      const client = rootClient(t, cluster);
      await client.put('/app/a', 'outdated');
      for (const key of ['/app/a', '/app/b', '/app/gone', '/quorate/record', 'other']) await client.put(key, 'saved');
      await client.put(binary, binary);
      await etcdctl('del', '/app/gone');
      const [, lease] = (await etcdctl('lease', 'grant', '600')).split(' ');
      await etcdctl('put', '/app/lock', 'held', `--lease=${lease}`);
      await etcdctl('snapshot', 'save', cluster.at('../saved.db'));
    }
    for (const cluster of clusters)
      for (const source of clusters) {
        const etcdctl = etcdctlAs(cluster, 'root');
        const pid = cluster.pid('m1');
        await etcdctl('del', '--from-key', '/');
        await etcdctl('put', '/app/b', 'later');
        const words = ['snapshot', 'restore', source.at('../saved.db'), '--prefix', '/', '--yes', '--json'];
        if (source !== cluster) words.push('--other-cluster');
        const { stdout, stderr } = await cluster.run(words);
        t.like(
          JSON.parse(stdout || '{}'),
          { restoredKeys: 2, skipped: { existing: 1, leased: 1, internal: 1 } },
          stderr,
        );
        t.is(await etcdctl('get', '--from-key', '/'), `/app/a\nsaved\n/app/b\nlater\n${binary}\n${binary}\n`);
        t.deepEqual(Buffer.from((await rootClient(t, cluster).get(binary))?.value ?? ''), binary);
        t.is(cluster.pid('m1'), pid);
      }
  },
);

test('a listed backup is restored by its name, after mistakes and an interruption', async (t) => {
  const cluster = await appliedCluster(t);
  await succeed(t, cluster.run(['up', '--detach']));
  const client = rootClient(t, cluster);
  const keys = Array.from({ length: 600 }, (_, at) => `/app/${at}`);
  for (const key of keys) await client.put(key, key);
  const read = () => client.range({ key: Buffer.from('/app/'), end: Buffer.from('/app0') });
  const { revision } = (await read()).header;
  await succeed(t, cluster.run(['upkeep']));
  await succeed(t, cluster.run(['kv', 'del', '/app/', '--prefix', '--as', 'root']));
  const [{ name, path }] = JSON.parse((await cluster.run(['snapshot', 'list', '--json'])).stdout).backups;
  const damaged = 'demo-20200101T000000Z.db';
  writeFileSync(cluster.at(`backups/${damaged}`), readFileSync(path).fill(1, 9000, 9010));
  const foreign = cluster.at('../other.db');
  const other = await appliedCluster(t);
  await succeed(t, other.run(['up', '--detach']));
  await rootClient(t, other).put('/app/theirs', '');
  await succeed(t, other.run(['snapshot', 'save', foreign]));
  t.regex(
    await succeed(t, cluster.run(['snapshot', 'list'])),
    new RegExp(`${name} .* ${revision} .*\n${damaged} .* damaged`),
  );

  const mistakes: readonly (readonly [words: readonly string[], code: number, says: RegExp])[] = [
    [[damaged, '--prefix', '/app/', '--yes'], 1, /20200101T000000Z\.db is damaged/],
    [[foreign, '--prefix', '/app/', '--yes'], 1, /a snapshot of another cluster/],
    [[name, '--prefix', '/ap/', '--yes'], 1, /no key that begins with \/ap\//],
    [[name, '--prefix', '/app/', '--keep-revision', '--yes'], 64, /writes to the running store/],
    [[name, '--prefix', '/app/'], 64, /600 to restore[\s\S]*--yes/],
  ];
  for (const [words, expected, says] of mistakes) {
    const { code, stderr } = await cluster.run(['snapshot', 'restore', ...words]);
    t.regex(stderr, says);
    t.is(code, expected);
  }
  t.is((await read()).kvs.length, 0);

  await runAs('status', { dir: cluster.dir }, {}, async (session) => {
    const workspace = await readWorkspace(session);
    const { missing } = await planKeyRestore(workspace, client, { file: path, prefix: '/app/', skipHashCheck: false });
    t.is(await restoreKeys(workspace, client, path, missing.slice(0, 1)), 1);
    // That key now exists although it was planned as missing, as if a client had created it.
    t.is(await restoreKeys(workspace, client, path, missing.slice(0, 100)), 99);
  });
  t.regex(await succeed(t, cluster.run(['snapshot', 'restore', name, '--prefix', '', '--yes'])), /restored 500 keys/);
  t.deepEqual(
    (await read()).kvs.map(({ value }) => Buffer.from(value).toString()),
    keys.sort(),
  );
});

test('existing keys are recognised beyond the first page of 10,000', async (t) => {
  const cluster = await appliedCluster(t);
  await succeed(t, cluster.run(['up', '--detach']));
  const client = rootClient(t, cluster);
  for (let batch = 0; batch < 101; batch += 1) {
    const success = Array.from({ length: 100 }, (_, number) => putOperation(`/app/${batch}/${number}`, 'v'));
    await client.txn({ compare: [], success, failure: [] });
  }
  const file = cluster.at('../saved.db');
  await succeed(t, cluster.run(['snapshot', 'save', file]));
  const { stdout, stderr } = await cluster.run(['snapshot', 'restore', file, '--prefix', '/app/', '--yes', '--json']);
  t.like(JSON.parse(stdout || '{}'), { restoredKeys: 0, skipped: { existing: 10_100 } }, stderr);
  t.notRegex(stderr, /created them meanwhile/);
});
