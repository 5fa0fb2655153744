// Hosts that are not fresh get the same verdict from `deploy` and from an installer.

import { copyFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { endsBroken } from '../support/final-checks/index.ts';
import { nameEtcd } from '../support/flawed-etcd.ts';
import { shared } from '../support/shared-fixture.ts';
import { adminIn, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, copyInstaller, folderWithPlan, refused, stateOf } from './site.ts';

const writeUnit = (unit: string, lines: string): string =>
  `printf '[Service]\\nType=notify\\n${lines}\\n' >/etc/systemd/system/${unit}.service; systemctl daemon-reload`;

/** The commands that start an etcd from a hand-written unit. */
const startEtcd = (unit: string, flags = ''): string =>
  `${writeUnit(unit, `ExecStart=/root/etcd --data-dir /data/etcd ${flags}`)}; systemctl start ${unit}`;

const stoppedWithKeys = `${startEtcd('etcd')}; ./etcdctl put a 1; systemctl stop etcd`;

const removeEtcd = 'systemctl stop etcd other; rm -rf /data /etc/systemd/system/etcd.service*; systemctl daemon-reload';
const clientsAt = (url: string): string => `--listen-client-urls ${url} --advertise-client-urls ${url}`;
const otherPorts = `${clientsAt('http://127.0.0.1:3379')} --listen-peer-urls http://127.0.0.1:3380`;

type Refusal = readonly [condition: string, commands: string, message: RegExp, undo?: string];

const oldSystemd = `printf '#!/bin/sh\\n[ "$1" != --version ] || exec echo systemd 239\\nexec /usr/bin/systemctl "$@"\\n' |
  install /dev/stdin /usr/local/bin/systemctl`;

const refusals: readonly Refusal[] = [
  ['no tar', 'mv /usr/bin/tar /root', /these commands are missing: tar/, 'mv /root/tar /usr/bin'],
  ['an old systemd', oldSystemd, /its systemd 239 is older than 247/, 'rm /usr/local/bin/systemctl'],
  ['a small disk', 'mount -t tmpfs -o size=100m disk /var/lib', /only 0\.1 GB of disk space/, 'umount /var/lib'],
  ['a read-only /opt', 'mount -t tmpfs -o ro disk /opt', /\/opt\/etcd is on a read-only/, 'umount /opt'],
  ['/opt mounted noexec', 'mount -t tmpfs -o noexec disk /opt', /\/opt is mounted noexec/, 'umount /opt'],
  ['a link as its data folder', 'ln -s /srv /var/lib/etcd', /symbolic link to \/srv/, 'rm /var/lib/etcd'],
  ['data of unknown origin', 'mkdir -p /var/lib/etcd/member', /data of another installation/, 'rm -r /var/lib/etcd'],
  [
    'a unit that it would stop',
    'systemd-run --unit rival sleep 600',
    /rival\.service runs there/,
    'systemctl stop rival',
  ],
  ['another program on the client port', startEtcd('other'), /port 2379 is in use by another program/],
  [
    'another etcd that responds at the health port',
    startEtcd('other', `${otherPorts} --listen-metrics-urls http://127.0.0.1:2381`),
    /port 2381 is in use by another program/,
  ],
  [
    'an etcd.service that has keys',
    `${startEtcd('etcd')}; ./etcdctl put a 1`,
    /keys have been written to it.*adopt.*cluster\.instance/s,
  ],
  [
    'an etcd.service that has keys, on other ports',
    `${startEtcd('etcd', otherPorts)}; ./etcdctl --endpoints 127.0.0.1:3379 put a 1`,
    /keys have been written to it/,
  ],
  [
    'an etcd.service that has keys from before its restart',
    `${startEtcd('etcd')}; ./etcdctl put a 1; systemctl restart etcd`,
    /keys have been written to it/,
  ],
  [
    'a stopped etcd.service that has keys',
    stoppedWithKeys,
    /is stopped; keys have been written to its data in \/data\/etcd/,
  ],
  ...[
    ['an environment file', 'EnvironmentFile=/data/settings\\nExecStart=/root/etcd', 'ETCD_DATA_DIR="/data/etcd"'],
    ['a configuration file', 'ExecStart=/root/etcd --config-file /data/settings', 'data-dir: /data/etcd'],
  ].map(
    ([kind, lines = '', setting]): Refusal => [
      `a stopped etcd.service whose data folder is in ${kind}`,
      `${stoppedWithKeys}; echo '${setting}' >/data/settings; ${writeUnit('etcd', lines)}`,
      /keys have been written to its data in \/data\/etcd/,
    ],
  ),
  [
    'a stopped etcd.service that runs a script',
    writeUnit('etcd', 'ExecStart=/root/start.sh'),
    /is stopped; it may have keys/,
  ],
  [
    'an etcd.service with TLS',
    startEtcd('etcd', `--auto-tls ${clientsAt('https://127.0.0.1:2379')}`),
    /it may have keys/,
  ],
];

const siteOf = shared(async (t) => {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  for (const program of ['etcd', 'etcdctl']) await copyFile(`/usr/bin/${program}`, join(host.disk, 'root', program));
  const admin = await folderWithPlan(t, network, {
    engine: 'etcd',
    ports: ', systemd: { Unit: { Conflicts: rival.service } }',
  });
  await copyInstaller(admin, host, 'install.sh', ...programOf('etcd'));
  return { host, admin, network };
});

for (const [condition, commands, message, undo = removeEtcd] of refusals)
  onServers.serial(`both routes refuse a host with ${condition}, and leave it unchanged`, async (t) => {
    const { host, admin } = await siteOf(t);
    t.teardown(() => host.run(undo));
    await host.run(commands);
    const before = await stateOf(host);
    await t.throwsAsync(host.run('sh install.sh'), { message });
    t.regex(await refused(t, admin, 'deploy', '--yes', ...programOf('etcd')), message);
    t.is(await stateOf(host), before);
    t.is(await host.run('ls /opt'), '');
  });

onServers.serial("every route refuses a new cluster on Debian's etcd, until the plan names it", async (t) => {
  endsBroken(t, 'a teardown uninstalls the member');
  const { host, network } = await siteOf(t);
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  await nameEtcd(admin.dir, undefined);
  const message = /does not enforce all permissions.*--etcd 3\.6.*cluster\.etcdVersion=3\.4\.23/s;
  const given = ['--etcd', '/usr/bin/etcd'];
  for (const words of [['deploy'], ['deploy', '--script', join(admin.dir, 'scripts')]])
    t.regex(await refused(t, admin, ...words, '--yes', ...given), message);
  const empty = await adminIn(t, network);
  const init = ['init', host.address, '--engine', 'etcd', '--yes'];
  t.regex(await refused(t, empty, ...init, '--files-only', '--installers', ...given), message);

  await host.run('cp etcd /usr/local/bin/');
  t.teardown(() => host.run('sh own.sh --uninstall --data; rm -f /usr/local/bin/etcd'));
  const before = await stateOf(host);
  t.regex(await refused(t, empty, ...init), message);
  t.deepEqual(await readdir(empty.dir), []);
  t.regex(await refused(t, admin, 'apply', '--live', '--yes'), message);
  await copyInstaller(admin, host, 'own.sh');
  await t.throwsAsync(host.run('sh own.sh'), { message });
  t.is(await stateOf(host), before);
  await admin.runOk('apply', '--yes', '--set', 'cluster.etcdVersion=3.4.23');
  t.is(await (await clientOf(t, network, admin, 'app'))('put', '/app/a', '1'), 'OK');
  await copyInstaller(admin, host, 'own.sh', ...given);
});

onServers.serial('both routes leave an etcd that has keys alone when they install the included store', async (t) => {
  const { host, network } = await siteOf(t);
  const admin = await folderWithPlan(t, network, { engine: 'included' });
  await copyInstaller(admin, host, 'included.sh');
  t.teardown(() => host.run(removeEtcd));
  await host.run(`${startEtcd('etcd', '--listen-metrics-urls http://127.0.0.1:2381')}; ./etcdctl put a 1`);
  const before = await stateOf(host);
  const message = /port 2379 is in use.*port 2381 is in use/s;
  await t.throwsAsync(host.run('sh included.sh'), { message });
  t.regex(await refused(t, admin, 'deploy', '--yes'), message);
  t.is(await stateOf(host), before);
  t.is(await host.run('./etcdctl get a'), 'a\n1\n');
});

/** The routes share the verdict on a stopped etcd, so each of those rows needs only one of them. */
const replaceable = [
  ['has no keys', startEtcd('etcd'), ['an installer', 'deploy']],
  ['was stopped without keys', `${startEtcd('etcd')}; systemctl stop etcd`, ['an installer']],
  [
    'was stopped and has lost its data folder, as the refusal advises',
    `${stoppedWithKeys}; mv /data/etcd /data/old`,
    ['deploy'],
  ],
] as const;

for (const [condition, commands, routes] of replaceable)
  for (const route of routes)
    onServers.serial(`${route} replaces an etcd that ${condition}, and keeps its unit and data`, async (t) => {
      endsBroken(t, 'a teardown uninstalls the member');
      const { host, network } = await siteOf(t);
      const admin = await folderWithPlan(t, network, { engine: 'etcd' });
      await host.run(commands);
      const unit = await host.run('cat /etc/systemd/system/etcd.service');
      const warning = /warning: .*its data (is|are) kept/;
      if (route === 'deploy') t.regex(await admin.runOk('deploy', '--yes', ...programOf('etcd')), warning);
      await copyInstaller(admin, host, 'replace.sh', ...programOf('etcd'));
      t.teardown(() => host.run(`sh replace.sh --uninstall --data; ${removeEtcd}`));
      if (route !== 'deploy')
        t.regex(await host.run('sh replace.sh 2>&1'), new RegExp(`${warning.source}.*m1 is healthy`, 's'));
      const app = await clientOf(t, network, admin, 'app');
      t.is(await app('put', '/app/a', '1'), 'OK');
      t.is(await host.run('cat /etc/systemd/system/etcd.service.before-quorate'), unit);
      t.is(await host.run('ls /data/*'), 'member\n');
    });
