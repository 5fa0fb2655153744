// A starting member of etcd 3.6 can hang until the next write.

import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { roundsOnIdleCluster } from '../support/aged-cluster.ts';
import { execute } from '../support/programs.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, folderWithPlan } from './site.ts';

const loseData = 'systemctl stop etcd; rm -r /var/lib/etcd/*';

onServers.serial('a member of etcd joins a restored, idle cluster over SSH', async (t) => {
  const network = withCommandHost(t, await bootInstalledServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  const [, , h3] = network.servers;
  const snapshot = join(admin.dir, 'saved.db');
  await admin.runOk('deploy', '--yes', ...programOf('etcd'));
  await admin.runOk('snapshot', 'save', snapshot);
  await admin.runOk('snapshot', 'restore', snapshot, '--yes');
  const app = await clientOf(t, { ...network, servers: [h3] }, admin, 'app');
  for (const _ of await roundsOnIdleCluster(3)) {
    await h3.run(loseData);
    await admin.runOk('member', 'replace', 'm3', '--yes');
    t.is(await app('get', '/app/a'), '');
  }
});

onServers.serial('a member of etcd joins a restored, idle cluster without SSH', async (t) => {
  const network = withCommandHost(t, await bootServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine: 'etcd', run: 'systemd, filesOnly: true' });
  const { servers } = network;
  const [, , h3] = servers;
  const install = async (...options: readonly string[]): Promise<void> => {
    await admin.runOk('deploy', '--script', join(admin.dir, 'scripts'), ...options);
    for (const [at, host] of servers.entries()) {
      await copyFile(join(admin.dir, `scripts/install-m${at + 1}.sh`), join(host.disk, 'root/install.sh'));
      const output = await host.run('sh install.sh');
      if (host === h3) t.log(output.trim().split('\n').at(-1));
    }
  };
  await install(...programOf('etcd'));
  await admin.runOk('bootstrap', '--yes');
  const snapshot = join(admin.dir, 'saved.db');
  await admin.runOk('snapshot', 'save', snapshot);
  for (const host of servers) await host.run(loseData);
  await admin.quorate('snapshot', 'restore', snapshot, '--yes');
  for (const [at, host] of servers.entries()) {
    await execute('cp', ['-r', join(admin.dir, `restored/m${at + 1}`), join(host.disk, 'root/restored')]);
    await host.run(
      'cp -r restored/* /var/lib/etcd; chown -R --reference=/var/lib/etcd /var/lib/etcd; systemctl start etcd',
    );
  }
  await admin.runOk('bootstrap', '--yes');

  const others = await clientOf(t, network, admin, 'app');
  const app = await clientOf(t, { ...network, servers: [h3] }, admin, 'app');
  const replace = ['member', 'replace', 'm3', h3.address, '--yes'];
  for (const _ of await roundsOnIdleCluster(3)) {
    await h3.run(loseData);
    await until('the others have a leader', async () => (await others('get', '/app/a')) === '');
    t.like(await admin.quorate(...replace), { code: 2 });
    await install();
    t.regex(await admin.runOk(...replace), /m3 has joined the cluster as a voter/);
    t.regex(await admin.runOk(...replace), /nothing changed/);
    t.is(await app('get', '/app/a'), '');
  }
});
