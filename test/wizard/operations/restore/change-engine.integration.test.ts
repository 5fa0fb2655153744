import { readFileSync } from 'node:fs';
import test from 'ava';
import { EtcdClient } from '#cluster';
import { runDoctor } from '../../../support/final-checks/doctor.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

const text = (value: Uint8Array | undefined): string => Buffer.from(value ?? []).toString();

requires('etcd', 'etcdctl').test('a snapshot migrates keys and access to the other engine and back', async (t) => {
  const cluster = await appliedCluster(t);
  const run = async (...words: string[]): Promise<string> => {
    const { code, stderr } = await cluster.run(words);
    t.is(code, 0, `${words.join(' ')}: ${stderr}`);
    return stderr;
  };
  const asApp = async (work: (client: EtcdClient) => Promise<unknown>): Promise<void> => {
    const file = (name: string): string => readFileSync(cluster.at(`users/app/${name}`), 'utf8');
    const endpoints = [`https://127.0.0.1:${cluster.members[0]?.clientPort}`];
    const tls = { ca: file('ca.crt'), cert: file('app.crt'), key: file('app.key') };
    const client = EtcdClient.connect({ endpoints, tls });
    await work(client).finally(() => client.close());
  };
  await run('up', '-d');
  await run('user', 'add', 'web', '--role', 'writer', '--password');
  await asApp((client) => client.put('/app/hello', 'world'));
  for (const [from, to] of [
    ['included', 'etcd'],
    ['etcd', 'included'],
  ] as const) {
    const file = cluster.at(`${from}.db`);
    await run('snapshot', 'save', file);
    await run('down');
    cluster.writePlan((plan) => plan.replace(`engine: ${from}`, `engine: ${to}`));
    const refused = await cluster.run(['plan']);
    t.regex(refused.stdout, /cluster\.engine +can't be changed, because the cluster was started with engine/);
    t.is(refused.code, 1);
    t.notRegex(await run('snapshot', 'restore', file, '--yes'), /sign in with a password/);
    await run('up', '-d');
    await asApp(async (client) => {
      t.is(text((await client.get('/app/hello'))?.value), 'world');
      await client.put(`/app/${to}`, 'here');
      await t.throwsAsync(client.put('/elsewhere', 'x'), { code: 'permission-denied' });
    });
    await run('access', 'plan', '--prune');
    t.like(await runDoctor(cluster.run), { code: 0 });
  }
});

test('a restore for another engine lets no member leave, because its certificates would stay valid', async (t) => {
  const cluster = await appliedCluster(t, { count: 2, keyType: 'ecdsa-p256' });
  const file = cluster.at('backup.db');
  for (const words of [['up', '-d'], ['snapshot', 'save', file], ['down']])
    t.like(await cluster.run(words), { code: 0 });
  const applied = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  const moved = applied.replace('engine: included', 'engine: etcd');
  for (const plan of [
    moved.replace(/.*name: m2.*\n/, ''),
    moved.replace('name: m2,', '$& removed: true,'),
    moved.replace('m2, host: 127.0.0.1', 'm2, host: 127.0.0.2, replaces: 127.0.0.1'),
  ]) {
    cluster.writePlan(() => plan);
    for (const words of [
      ['snapshot', 'restore'],
      ['recover', '--backup'],
    ]) {
      const { code, stderr } = await cluster.run([...words, file, '--yes']);
      t.regex(stderr, /a restore can't remove or replace m2/);
      t.is(code, 1);
    }
  }
  cluster.writePlan(() => applied);
});
