import { endsBroken } from '../../../support/final-checks/index.js';
import { appliedCluster } from '../../../support/local-cluster.js';
import { requires } from '../../../support/required-tools.js';

const { serial: test } = requires('etcd');

test('status quotes the log of an etcd that exited without a fatal message', async (t) => {
  endsBroken(t, 'm1 has exited');
  const cluster = await appliedCluster(t, { engine: 'etcd', count: 3, keyType: 'ecdsa-p256' });
  await cluster.run(['up', '--detach']);
  t.like(await cluster.run(['apply', '--set', 'log-outputs=/nonexistent/x.log', '--yes']), { code: 1 });
  const { stdout, stderr } = await cluster.run(['status']);
  // etcd 3.4 refuses any file here, and later versions fail to open this one.
  t.regex(stdout + stderr, /not running.*its log .*\/nonexistent\/x\.log/);
});
