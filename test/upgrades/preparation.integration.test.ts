// The preparation of an upgrade, with the etcd in PATH. The long tests beside this file need four versions of it.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hasV2Keys, readReplayedV2Requests } from '../../cluster/snapshots.ts';
import { onDisk } from '../../wizard/dir/dir-state.ts';
import { silentReporter } from '../../wizard/dir/session.ts';
import { withRootClient } from '../../wizard/members/client/client.ts';
import { saveRaftSnapshots } from '../../wizard/members/client/raft-snapshots.ts';
import { installedEtcdVersion } from '../../wizard/members/engine/etcd.ts';
import { parsePlanText } from '../../wizard/plan/parse.ts';
import { Cluster } from '../edits/cluster.ts';
import { set } from '../edits/edit.ts';
import { checkOneCluster, oldKit, processIds, request } from '../edits/observe.ts';
import { startCluster } from '../edits/run.ts';
import { requires } from '../support/required-tools.ts';

const { serial: test } = requires('etcd', 'etcdctl');

test('running members save Raft snapshots without a restart or a new revision', async (t) => {
  const cluster = await Cluster.create(t, 'local', 'etcd');
  const { dir, planFile } = cluster;
  await cluster.edit([set('cluster.settings', { 'snapshot-count': 3000 })]);
  await startCluster(cluster);
  const dataOf = (name: string): string => join(dir, 'data', name);
  const replayed = () => cluster.atEveryMember(({ name }) => readReplayedV2Requests(dataOf(name)));
  const revisions = async () =>
    (await request(cluster, oldKit(cluster, 'app'), 'get /app/first -w json')).map(
      (json) => JSON.parse(json).header.revision,
    );
  const before = [await processIds(cluster), await revisions()];
  // Up to 3.5, a member announces itself with a request of the v2 API.
  const [, minor = 0] = (await installedEtcdVersion()) ?? [];
  for (const requests of await replayed())
    t.is(
      requests.some(({ method, path }) => method === 'PUT' && path.endsWith('/attributes')),
      minor <= 5,
    );

  const { plan } = parsePlanText(await readFile(planFile, 'utf8'), planFile);
  const site = { dir, signal: AbortSignal.timeout(120_000), report: silentReporter };
  await withRootClient(plan, onDisk(dir), (client) => saveRaftSnapshots(site, client, plan.members));

  t.deepEqual([await processIds(cluster), await revisions()], before);
  await checkOneCluster(cluster);
  await cluster.quorate(['down']);
  t.deepEqual(await replayed(), [[], [], []]);
  t.false(await hasV2Keys(dataOf('m1')));
});
