import test from 'ava';
import { exits } from '../../support/kit-copies.ts';
import { appliedCluster } from '../../support/local-cluster.ts';

test('a certificate that was revoked on purpose stays one note during and after rotations', async (t) => {
  const cluster = await appliedCluster(t);
  await exits(t, cluster, 0, 'cert', 'issue', 'client', 'tool');
  for (const name of ['app', 'tool']) await exits(t, cluster, 0, 'cert', 'revoke', name, '--yes');
  for (const options of [[], ['--finish'], [], ['--finish']]) {
    await exits(t, cluster, 0, 'cert', 'rotate-ca', '--yes', ...options);
    const { stdout } = await exits(t, cluster, 0, 'doctor');
    t.deepEqual(stdout.match(/^\w+(?= \S+\/(app|tool)\.crt: )/gm), ['note', 'note'], stdout);
    t.regex(stdout, /if its access is to end: quorate user remove app/);
  }
});
