import { open } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { BoltReader } from '../../../../cluster/bolt/index.ts';
import { writeBuckets } from '../../../../cluster/maintenance/maintenance.ts';
import { restoreEtcdSnapshot, summarizeSnapshot } from '../../../../cluster/snapshots.ts';
import { etcdEngine } from '../../../../wizard/members/engine/etcd.ts';
import { requireReadableData } from '../../../../wizard/members/engine/restored-data.ts';
import { findEtcdutl } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { requires } from '../../../support/required-tools.ts';
import { etcdCluster, snapshotOfStoppedMember } from './etcd-data.ts';

function values(file: string, bucket: string): readonly string[] {
  const database = BoltReader.open(file);
  const found = [...database.rows(bucket)].map(([, value]) => Buffer.from(value).toString());
  database.close();
  return found;
}

requires('etcd', 'etcdctl').test(
  'restored data has only the new members, and works with a member that etcdctl restored',
  async (t) => {
    const file = await snapshotOfStoppedMember(t, 'etcd');
    const cluster = await etcdCluster(t, 3);
    await cluster.restore(file, [0, 1]);
    await cluster.restoreWith(await findEtcdutl(), file, 2);

    // etcd 3.6 and later trust these buckets.
    const database = join(cluster.dataDir(1), 'member/snap/db');
    t.deepEqual(
      values(database, 'members')
        .flatMap((json) => JSON.parse(json).peerURLs)
        .sort(),
      cluster.members.flatMap(({ peerUrls }) => peerUrls).sort(),
    );
    for (const bucket of ['members_removed', 'cluster']) {
      t.is(values(file, bucket).length, 1);
      t.deepEqual(values(database, bucket), []);
    }

    await cluster.start('etcd');
    await cluster.etcdctl(0)('put', 'b', '2');
    for (const at of [0, 1, 2]) t.is(await cluster.etcdctl(at)('get', 'a', 'c'), 'a\n1\nb\n2\n');
  },
);

test('restored data with the storage version 3.7 is refused for etcd 3.6', async (t) => {
  const folder = temporaryFolder(t);
  const [file, dataDir] = [join(folder, 'db'), join(folder, 'data')];
  const handle = await open(file, 'w');
  await writeBuckets(handle, [
    { name: 'key', lots: [] },
    { name: 'meta', lots: [[[Buffer.from('storageVersion'), Buffer.from('3.7.0')]]] },
  ]);
  await handle.close();
  const members = [{ name: 'm1', peerUrls: ['https://m1:2380'] }];
  await restoreEtcdSnapshot(
    { file, members, token: 'demo', targets: [{ name: 'm1', dataDir }], bump: 0, skipHashCheck: true },
    await summarizeSnapshot(file, ''),
  );
  await t.throwsAsync(requireReadableData(etcdEngine, dataDir, '3.6.14'), {
    message: /is from etcd 3\.7, and etcd 3\.6\.14 can't/,
  });
  await t.notThrowsAsync(requireReadableData(etcdEngine, dataDir, '3.7.1'));
});
