import { readFile } from 'node:fs/promises';
import { checkOneCluster } from '../edits/observe.ts';
import { onServersWith } from '../servers/servers.ts';
import { withAllVersions } from '../support/etcd-releases.ts';
import { countBackups, testUpgrades } from './journeys.ts';
import { besideWriter, changeTo, curl, expectNoPanic, install, startWith } from './versions.ts';

const tools = onServersWith('etcdctl', 'curl');
const { serial: test } = withAllVersions(tools);

test('a new cluster goes from etcd 3.4 to 3.7 and back to 3.5 beside a writer', async (t) => {
  const cluster = await startWith(t, 'servers', '3.4');
  const plan = await readFile(cluster.planFile, 'utf8');
  // As a load balancer does. etcd 3.4 logs these requests in a form at which 3.6 panics.
  await curl(cluster, '/health');
  const writes = await besideWriter(cluster, async () => {
    for (const minor of ['3.5', '3.6', '3.7', '3.6', '3.5'] as const) {
      const started = performance.now();
      t.regex(await changeTo(cluster, minor), /saved a snapshot to /);
      t.log(`to ${minor} in ${Math.round((performance.now() - started) / 1000)} s`);
    }
  });
  t.log(`${writes} writes`);
  t.is(await countBackups(cluster), 5);
  t.is(await readFile(cluster.planFile, 'utf8'), plan);
  const { stderr } = await cluster.quorate(await install(cluster, '3.4'), 1);
  t.regex(
    stderr,
    /m1: it can't be downgraded from etcd 3\.5\.\d+ to 3\.4\.\d+: the older version can't read the newer/,
  );
  await expectNoPanic(cluster);
  await checkOneCluster(cluster);
});

testUpgrades(tools, 'servers');
