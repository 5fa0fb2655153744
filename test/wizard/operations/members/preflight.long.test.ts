// Every command that stops, replaces or adds a local member first checks the etcd that it would start.

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { Cluster } from '../../../edits/cluster.ts';
import { checkOneCluster, processIds } from '../../../edits/observe.ts';
import { startCluster } from '../../../edits/run.ts';
import { requires } from '../../../support/required-tools.ts';

const { serial: test } = requires('etcd', 'etcdctl');

test('no member is stopped or added while the etcd in PATH could not run it', async (t) => {
  const cluster = await Cluster.create(t, 'local', 'etcd', 1);
  const snapshot = cluster.file('saved.db');
  await startCluster(cluster);
  await cluster.quorate(['snapshot', 'save', snapshot]);
  const before = await processIds(cluster);

  const repeated = await cluster.quorate(['member', 'add', 'm1', '--yes']);
  t.regex(repeated.stderr, /m1 is a voter already/);
  t.notRegex(repeated.stderr, /endpoints|kit/);

  const { host, clientPort } = cluster.site.memberFields(3) as { host: string; clientPort: number };
  const checkRefusals = async (script: string, says: RegExp, lines: readonly string[]): Promise<void> => {
    await writeFile(cluster.file('bin/etcd'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    for (const line of lines) {
      const { stdout, stderr } = await cluster.quorate([...line.split(' '), '--yes'], 1);
      t.regex(stderr, says, line);
      t.notRegex(stdout + stderr, /data\/m1|restart the clients/, line);
      t.deepEqual(await processIds(cluster), before, line);
    }
  };
  await mkdir(cluster.file('bin'));
  process.env.PATH = `${cluster.file('bin')}${delimiter}${process.env.PATH}`;
  const lines = ['restart', 'member replace m3', `member add m4 ${host}:${clientPort}`];
  await checkRefusals('exit 127', /m\d: \S+bin\/etcd does not run\n/, [...lines, `snapshot restore ${snapshot}`]);
  const skipsVersions =
    /m\d: it would start with \S+bin\/etcd, but it can't be upgraded from etcd 3\.\d\.\d+ to 3\.11\.2/;
  await checkRefusals('echo "etcd Version: 3.11.2"', skipsVersions, [
    ...lines,
    'cert rotate-ca',
    'apply --live --set snapshot-count=40000',
  ]);
  t.notRegex(await readFile(join(cluster.dir, 'quorate.yaml'), 'utf8'), /snapshot-count/);
  await rm(cluster.file('bin/etcd'));
  await checkOneCluster(cluster);
});
