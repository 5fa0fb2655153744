import { spawn } from 'node:child_process';
import type { ExecutionContext } from 'ava';
import { etcdctlAs, kitFlags } from '../../../support/etcdctl.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';
import { runOk } from '../../portal/kits.ts';

/**
 * Starts a watch.
 * @returns a function that writes a value until the watch has received it
 */
function watchAs(t: ExecutionContext, cluster: TestCluster, user: string): (value: string) => Promise<true> {
  const watcher = spawn('etcdctl', [...kitFlags(cluster, user), 'watch', '/app/key'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  t.teardown(() => void watcher.kill());
  const root = etcdctlAs(cluster, 'root');
  let events = '';
  watcher.stdout.on('data', (chunk) => {
    events += chunk;
  });
  return (value) =>
    eventually(`${user} receives ${value}`, async () => {
      await root('put', '/app/key', value);
      return events.includes(value) || undefined;
    });
}

requires('etcd', 'etcdctl').test('status names the restart that closes a watch which outlives its role', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd' });
  await runOk(t, cluster, 'up', '--detach');
  const started = Date.now();
  const receives = watchAs(t, cluster, 'app');
  await receives('first');
  await eventually("a later second than etcd's start time", () => Date.now() > started + 1_000 || undefined);
  await runOk(t, cluster, 'user', 'grant', 'app', 'writer', '--until', '2099-01-31');
  t.notRegex(await runOk(t, cluster, 'status'), /watches/);

  cluster.writePlan((plan) => plan.replace('2099-01-31', '2020-01-31'));
  await runOk(t, cluster, 'access', 'apply', '--no-restart');
  await receives('second');
  t.regex(
    await runOk(t, cluster, 'status'),
    /warning: the cluster: app lost a role, .* watches .*\nhint: .* restart m1: quorate restart /,
  );

  await runOk(t, cluster, 'down');
  await runOk(t, cluster, 'up', '--detach');
  await watchAs(t, cluster, 'root')('third');
  t.notRegex(await runOk(t, cluster, 'status'), /watches/);
});
