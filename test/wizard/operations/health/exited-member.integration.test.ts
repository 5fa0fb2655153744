import { endsBroken } from '../../../support/final-checks/index.js';
import { appliedCluster } from '../../../support/local-cluster.js';
import { requires } from '../../../support/required-tools.js';

const { serial: test } = requires('etcd');

test('status quotes the log of an etcd that exited without a fatal message', async (t) => {
  endsBroken(t, 'm1 has exited');
  const cluster = await appliedCluster(t, { engine: 'etcd', count: 3, keyType: 'ecdsa-p256' });
  await cluster.run(['up', '--detach']);
  // With the default logger of etcd 3.4, the preflight would refuse a file.
  const settings = ['--set', 'logger=zap', '--set', 'log-outputs=/nonexistent/x.log'];
  t.like(await cluster.run(['apply', ...settings, '--yes']), { code: 1 });
  const { stdout, stderr } = await cluster.run(['status']);
  t.regex(stdout + stderr, /not running.*its log .*\/nonexistent\/x\.log/);
});
