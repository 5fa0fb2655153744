import { mkdir, rm } from 'node:fs/promises';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

const { serial: test } = requires('etcd');

test('status quotes the log of an etcd that exited without a fatal message', async (t) => {
  endsBroken(t, 'm1 has exited');
  const cluster = await appliedCluster(t, { engine: 'etcd', count: 3, keyType: 'ecdsa-p256' });
  await mkdir(cluster.at('logs'));
  // With the default logger of etcd 3.4, the preflight would refuse a file.
  const settings = ['--set', 'logger=zap', '--set', `log-outputs=${cluster.at('logs/x.log')}`];
  t.like(await cluster.run(['apply', ...settings, '--live', '--yes']), { code: 0 });
  await cluster.run(['down', 'm1']);
  await rm(cluster.at('logs'), { recursive: true });
  t.like(await cluster.run(['up', '--detach']), { code: 2 });
  const { stdout, stderr } = await cluster.run(['status']);
  t.regex(stdout + stderr, /^m1 +not running.*^m1: .*its log .*\/logs\/x\.log/ms);
});
