import { existsSync, readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { asUser, atPort, etcdctlFor } from '../../../support/etcdctl.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { requires } from '../../../support/required-tools.ts';

const grows = (engine: 'included' | 'etcd', commands: readonly string[]) => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine, keyType: 'ecdsa-p256' });
  const rootAt = (port?: number) => etcdctlFor(atPort(port, asUser(cluster, 'root')));
  await cluster.run(['up', '-d']);
  await rootAt(cluster.members[0]?.clientPort)('put', '/kept', 'yes');
  const ports = [await freePort(), await freePort()];
  for (const [at, port] of ports.entries()) {
    const line = `  - { name: m${at + 2}, host: 127.0.0.1, clientPort: ${port}, peerPort: ${await freePort()} }`;
    cluster.writePlan((text) => text.replace(/^access:/m, `${line}\naccess:`));
  }

  for (const words of commands) {
    const { code, stderr } = await cluster.run(words.split(' '));
    t.is(code, 0, stderr);
  }

  for (const port of ports) {
    t.is(await rootAt(port)('get', '/kept', '--print-value-only'), 'yes\n');
    t.is((await rootAt(port)('member', 'list')).match(/started.*false$/gm)?.length, 3);
  }
};

const withEtcd = requires('etcd', 'etcdctl');
withEtcd.test('up joins two members that were added to the plan of a running etcd', grows('etcd', ['up -d --yes']));
withEtcd.test('up joins two members that were added while etcd was stopped', grows('etcd', ['down', 'apply', 'up -d']));
withEtcd.test(
  'members join the included store after a command for users has left them pending',
  grows('included', ['user add ann --role writer', 'apply --yes']),
);

withEtcd.test('an old plan or a renamed member changes nothing, and the hint says how to undo it', async (t) => {
  endsBroken(t, 'the plan lacks m2');
  const cluster = await appliedCluster(t, { engine: 'etcd', count: 2, keyType: 'ecdsa-p256' });
  await cluster.run(['up', '-d']);
  const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  const withoutMember = plan.replace(/.*name: m2.*\n/, '');

  cluster.writePlan(() => plan.replace('name: m2', 'name: two'));
  t.regex((await cluster.run(['apply', '--yes'])).stderr, /\nhint: set it back to m2/);

  cluster.writePlan(() => withoutMember.replace(/users: .*/, 'users: []'));
  t.is((await cluster.run(['apply', '--yes'])).code, 1);
  t.true(existsSync(cluster.at('users/app/app.crt')));

  cluster.writePlan(() => withoutMember);
  const { code, stderr } = await cluster.run(['apply', '--yes']);
  t.is(code, 1);
  t.regex(stderr, /the cluster has the member m2, which the plan lacks\nhint: put its entry back/);
});
