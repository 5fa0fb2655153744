// Hosts that are not fresh get the same verdict from `deploy` and from an installer.

import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shared } from '../support/shared-fixture.js';
import { programOf, withCommandHost } from './quorate.js';
import { bootServers, onServers } from './servers.js';
import { copyInstaller, folderWithPlan, refused, stateOf } from './site.js';

/** The commands that start an etcd from a hand-written unit. */
const startEtcd = (unit: string, flags = ''): string => `
  printf '[Service]\\nType=notify\\nExecStart=/root/etcd --data-dir /data/etcd ${flags}\\n' >/etc/systemd/system/${unit}.service
  systemctl daemon-reload
  systemctl start ${unit}`;

const removeEtcd = 'systemctl stop etcd other; rm -rf /data /etc/systemd/system/etcd.service*; systemctl daemon-reload';
const clientsAt = (url: string): string => `--listen-client-urls ${url} --advertise-client-urls ${url}`;
const otherPorts = `${clientsAt('http://127.0.0.1:3379')} --listen-peer-urls http://127.0.0.1:3380`;

const refusals: readonly (readonly [condition: string, commands: string, message: RegExp])[] = [
  ['another program on the client port', startEtcd('other'), /port 2379 is in use by another program/],
  [
    'another etcd that responds at the health port',
    startEtcd('other', `${otherPorts} --listen-metrics-urls http://127.0.0.1:2381`),
    /port 2381 is in use by another program/,
  ],
];

const siteOf = shared(async (t) => {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  for (const program of ['etcd', 'etcdctl']) await copyFile(`/usr/bin/${program}`, join(host.disk, 'root', program));
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  await copyInstaller(admin, host, 'install.sh', ...programOf('etcd'));
  return { host, admin };
});

for (const [condition, commands, message] of refusals)
  onServers.serial(`both routes refuse a host with ${condition}, and leave it unchanged`, async (t) => {
    const { host, admin } = await siteOf(t);
    t.teardown(() => host.run(removeEtcd));
    await host.run(commands);
    const before = await stateOf(host);
    await t.throwsAsync(host.run('sh install.sh'), { message });
    t.regex(await refused(t, admin, 'deploy', '--yes', ...programOf('etcd')), message);
    t.is(await stateOf(host), before);
    t.is(await host.run('ls /opt'), '');
  });
