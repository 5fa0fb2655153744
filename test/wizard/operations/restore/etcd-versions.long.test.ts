import { readFile, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { findInPath } from '../../../../wizard/util/find-in-path.ts';
import { execute } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';
import { etcdCluster, snapshotOfStoppedMember } from './etcd-data.ts';

const withTools = requires('etcd', 'etcd-3.5', 'etcdctl');

withTools.serial('the write-ahead log is identical to that of etcdutl 3.5', async (t) => {
  const etcdutl = join(await realpath((await findInPath('etcd-3.5')) ?? ''), '../etcdutl');
  const file = await snapshotOfStoppedMember(t, 'etcd-3.5');
  const cluster = await etcdCluster(t, 5);
  const [own, reference] = [cluster.dataDir(3), `${cluster.dataDir(3)}.reference`];
  await cluster.restore(file, [3]);
  await cluster.restoreWith(etcdutl, file, 3, reference);
  const wal = (data: string) => readFile(join(data, 'member/wal/0000000000000000-0000000000000000.wal'));
  t.true((await wal(own)).equals(await wal(reference)));
});

for (const [from, to] of [
  ['etcd', 'etcd-3.5'],
  ['etcd-3.5', 'etcd-3.5'],
  ['etcd-3.5', 'etcd'],
] as const)
  withTools.serial(
    `data of ${from} is restored for ${to}, and survives a crash and a start with 3.5 or later`,
    async (t) => {
      const cluster = await etcdCluster(t, 3);
      await cluster.restore(await snapshotOfStoppedMember(t, from), [0, 1, 2], 1000);
      const kill = await cluster.start(to);
      t.is(JSON.parse(await cluster.etcdctl(0)('put', 'b', '2', '--write-out=json')).header.revision, 1003);
      await kill();
      // Once a later version has run on the data, 3.5 refuses it.
      const { stdout } = await execute(to, ['--version']);
      await cluster.start(stdout.includes('etcd Version: 3.4.') ? 'etcd-3.5' : to);
      for (const at of [0, 1, 2]) t.is(await cluster.etcdctl(at)('get', 'a', 'c'), 'a\n1\nb\n2\n');
      t.regex(await cluster.etcdctl(1)('get', 'a', '--rev=2'), /has been compacted/);
    },
  );
