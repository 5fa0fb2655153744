import { chmod, copyFile, rm, writeFile } from 'node:fs/promises';
import { checkOneCluster, oldKit, request } from '../edits/observe.ts';
import { binaryOf, withVersions } from '../support/etcd-releases.ts';
import { requires } from '../support/required-tools.ts';
import { testUnfinishedChanges } from './unfinished.ts';
import { expectVersion, install, startWith } from './versions.ts';

const tools = requires('etcdctl', 'curl');
const { serial: test } = withVersions(['3.6', '3.7'], tools);

testUnfinishedChanges(tools, 'local');

test('up copies the stopped data before a newer minor etcd, and the older one runs on that copy', async (t) => {
  const cluster = await startWith(t, 'local', '3.6');
  await expectVersion(cluster, '3.6');
  await cluster.quorate(['down']);
  await install(cluster, '3.7');
  t.regex((await cluster.quorate(['up', '--detach'])).stderr, /copied the etcd 3\.6 data of m3 to \S*retired/);
  await expectVersion(cluster, '3.7');
  await cluster.quorate(['down']);

  await install(cluster, '3.6');
  for (const command of [['up', '--detach'], ['recover', '--yes'], ['status']]) {
    const { stdout, stderr } = await cluster.quorate(command, 1);
    t.regex(stdout + stderr, /its data is from etcd 3\.7, which the installed etcd 3\.6\.\d+ can't read/, command[0]);
  }
  await cluster.shell(`cd ${cluster.dir}; for m in m1 m2 m3; do rm -r data/$m; mv retired/data/$m-* data/$m; done`);
  t.notRegex((await cluster.quorate(['up', '--detach'])).stderr, /copied/);
  for (const value of await request(cluster, oldKit(cluster, 'app'), 'get /app/first --print-value-only'))
    t.is(value, 'kept\n');
  await checkOneCluster(cluster);
});

test('a local member is rolled back to an etcd that a package update has deleted', async (t) => {
  const cluster = await startWith(t, 'local', '3.6');
  const path = cluster.file('bin/etcd');
  await rm(path);
  await copyFile(binaryOf('3.6'), path);
  await cluster.quorate(['restart', '--yes']);
  await rm(path);
  await writeFile(path, '#!/bin/sh\n[ "$1" = --version ] && exec echo etcd Version: 3.6.99\necho broken; exit 1\n');
  await chmod(path, 0o755);
  const { stderr } = await cluster.quorate(['restart', '--yes'], 1);
  t.regex(stderr, /broken[\s\S]*rolled back to the previous release; the cluster is healthy/);
  await expectVersion(cluster, '3.6');
  await install(cluster, '3.6');
  await cluster.quorate(['restart', '--yes']);
  await checkOneCluster(cluster);
});
