import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '../edits/cluster.ts';
import { set } from '../edits/edit.ts';
import { checkOneCluster, processIds } from '../edits/observe.ts';
import { onServersWith } from '../servers/servers.ts';
import { binaryOf, withVersions } from '../support/etcd-releases.ts';
import { until } from '../support/wait.ts';
import { replaceBinary, testUnfinishedChanges } from './unfinished.ts';
import { expectNoPanic, expectVersion, startWith } from './versions.ts';

const tools = onServersWith('etcdctl', 'curl');
const { serial: test } = withVersions(['3.5', '3.6', '3.7'], tools);

testUnfinishedChanges(tools, 'servers');

async function runInstaller(cluster: Cluster, at: number): Promise<string> {
  const name = `m${at + 1}`;
  const disk = cluster.site.servers[at]?.disk ?? '';
  await copyFile(cluster.file(`installers/install-${name}.sh`), join(disk, 'root/install.sh'));
  return cluster.onHost(name, 'sh /root/install.sh 2>&1; echo "exit $?"');
}

test('installers upgrade only members that were prepared when they were written', async (t) => {
  const cluster = await startWith(t, 'servers', '3.5', { 'snapshot-count': 2000 });
  const write = ['deploy', '--etcd', binaryOf('3.6'), '--script', cluster.file('installers'), '--yes'];
  await cluster.atEveryMember(({ name }) => cluster.onHost(name, 'systemctl stop etcd'));
  await cluster.quorate(write);
  await cluster.quorate(['restart']);
  const before = await processIds(cluster);
  t.regex(await runInstaller(cluster, 0), /not prepared for the upgrade from etcd 3\.5\S+ to 3\.6[\s\S]*exit 1/);
  t.deepEqual(await processIds(cluster), before);

  t.regex((await cluster.quorate(write)).stderr, /saved a snapshot to [\s\S]*prepared m1, m2, m3 for etcd 3\.6/);
  for (const at of [0, 1, 2]) t.regex(await runInstaller(cluster, at), /exit 0/);
  await expectVersion(cluster, '3.6');
  await expectNoPanic(cluster);
  await checkOneCluster(cluster);
});

test('recover names the version with which members do not start, also if they log to a file', async (t) => {
  const cluster = await startWith(t, 'servers', '3.7');
  const file = '/var/log/etcd/etcd.log';
  await cluster.edit([set('cluster.settings', { 'log-outputs': file })]);
  await cluster.quorate(['apply', '--yes']);
  await replaceBinary(cluster, '3.6');
  await cluster.atEveryMember(async ({ name }) => {
    await cluster.onHost(name, 'systemctl --no-block restart etcd');
    await until(
      `${name} has exited`,
      async () => Number(await cluster.onHost(name, 'systemctl show -P NRestarts etcd')) > 0,
    );
  });
  const { stderr } = await cluster.quorate(['recover', '--yes'], 1);
  t.regex(stderr, /its data is from etcd 3\.7, which the installed etcd 3\.6\.\d+ can't read/);
  t.regex(
    (await cluster.quorate(['logs', 'm1', '--lines', '100'])).stdout,
    /==> \S+etcd\.log <==[\s\S]*is not supported/,
  );
  await replaceBinary(cluster, '3.7');
  await cluster.quorate(['recover', '--yes']);
  await checkOneCluster(cluster);
});
