// Commands refuse before they stop or remove a member whose host could not start it again.

import type { ExecutionContext } from 'ava';
import { Cluster } from '../edits/cluster.ts';
import { set } from '../edits/edit.ts';
import { checkOneCluster, processIds } from '../edits/observe.ts';
import { applyLive, startCluster } from '../edits/run.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { onServersWith } from './servers.ts';

const { serial: test } = onServersWith('etcd', 'etcdctl');

async function checkRefusals(t: ExecutionContext, cluster: Cluster, says: RegExp, lines: readonly string[]) {
  const before = await processIds(cluster);
  for (const line of lines) {
    t.regex((await cluster.quorate(line.split(' '), 1)).stderr, says, line);
    t.deepEqual(await processIds(cluster), before, line);
  }
}

async function checkPrograms(t: ExecutionContext, cluster: Cluster, restore: string): Promise<void> {
  const spare = cluster.site.servers[3]?.address;
  await cluster.onHost('m4', 'rm /usr/lib/*/libstdc++.so.6*; ldconfig');
  await checkRefusals(t, cluster, /the library libstdc\+\+\.so\.6 is missing/, [
    `member add m4 ${spare} --yes`,
    `member replace m3 ${spare} --yes`,
    `recover --replace m3=${spare} --yes`,
  ]);

  const etcd = '/usr/local/bin/etcd';
  const install = (script: string) =>
    cluster.onHost('m3', `printf '#!/bin/sh\\n${script}\\n' >${etcd}; chmod 755 ${etcd}`);
  await cluster.onHost('m3', `mv ${etcd} ${etcd}.real`);
  await install('exit 127');
  const lines = ['restart --yes', 'member replace m3 --yes'];
  await checkRefusals(t, cluster, /m3 on [\d.]+: etcd does not run/, [...lines, restore]);
  await install('echo etcd Version: 3.11.2');
  await checkRefusals(t, cluster, /m3 on [\d.]+: it would start with etcd, but it can't be upgraded/, lines);
  await cluster.onHost('m3', `mv ${etcd}.real ${etcd}`);
}

async function checkUnmountedDisk(t: ExecutionContext, cluster: Cluster, restore: string): Promise<void> {
  await cluster.onHost('m3', 'systemctl stop etcd; umount /srv/disk');
  const says = /not mounted at \/srv\/disk.*mount \/srv\/disk/s;
  const lines = ['status', 'recover --dry-run', 'recover --yes', 'member replace m3 --yes', 'deploy --yes', restore];
  for (const line of lines) t.regex((await cluster.quorate(line.split(' '), 1)).stderr, says, line);
  await cluster.onHost('m3', 'mount /srv/disk; systemctl restart etcd');
}

test('a broken program, an unmounted disk and a host that is down are reported before a member stops', async (t) => {
  endsBroken(t, "m3's host stays down");
  const cluster = await Cluster.create(t, 'servers', 'etcd', 1);
  await cluster.edit([set('members[m3].dataDir', '/srv/disk/etcd'), set('upkeep', { onHosts: true })]);
  const fstab = '/var/disk /srv/disk none bind,nofail 0 0';
  await cluster.onHost('m3', `mkdir -p /var/disk /srv/disk; echo ${fstab} >>/etc/fstab; mount /srv/disk`);
  await startCluster(cluster);
  const snapshot = cluster.file('saved.db');
  await cluster.quorate(['snapshot', 'save', snapshot]);
  const restore = `snapshot restore ${snapshot} --yes`;

  await checkPrograms(t, cluster, restore);
  await checkOneCluster(cluster);
  await checkUnmountedDisk(t, cluster, restore);
  await checkOneCluster(cluster);

  await cluster.site.servers[2]?.stop();
  const { stdout, stderr } = await cluster.attempt(...applyLive, '--set', 'snapshot-count=40000');
  t.regex(stdout + stderr, /snapshot-count 40000 .*waits until m3 is back/);
});
