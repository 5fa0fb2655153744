import type { Cluster } from '../edits/cluster.ts';
import { set } from '../edits/edit.ts';
import { checkOneCluster, oldKit, request } from '../edits/observe.ts';
import { withAllVersions } from '../support/etcd-releases.ts';
import { main } from '../support/quorate.ts';
import { requires } from '../support/required-tools.ts';
import { openPane } from '../support/tmux.ts';
import { testUpgrades } from './journeys.ts';
import {
  besideWriter,
  changeTo,
  curl,
  expectNoPanic,
  expectVersion,
  install,
  startWith,
  upgradeByHand,
} from './versions.ts';

const tools = requires('etcdctl', 'curl');
const { serial: test } = withAllVersions(tools);

testUpgrades(tools, 'local');

/** Writes until the members have saved a Raft snapshot, for which the plan has a low `snapshot-count`. */
async function writeAndRestart(cluster: Cluster): Promise<void> {
  await cluster.shell(`. ${cluster.file('kits/app/app.env')}; for n in $(seq 20); do etcdctl put /app/old $n; done`);
  await cluster.quorate(['restart']);
}

test('an old and idle cluster goes from etcd 3.4 to 3.7, with old entries after its Raft snapshots', async (t) => {
  const cluster = await startWith(t, 'local', '3.4', { 'snapshot-count': 15 });
  await writeAndRestart(cluster);
  await cluster.edit([set('cluster.settings', { 'snapshot-count': 5000 })]);
  await cluster.quorate(['apply', '--live', '--yes']);
  await curl(cluster, '/health');
  const writes = await besideWriter(cluster, async () => {
    for (const minor of ['3.5', '3.6', '3.7'] as const) await changeTo(cluster, minor);
  });
  t.log(`${writes} writes`);
  for (const value of await request(cluster, oldKit(cluster, 'app'), 'get /app/old --print-value-only'))
    t.is(value, '20\n');
  await expectNoPanic(cluster);
  await checkOneCluster(cluster);
});

test('an idle cluster that reached etcd 3.6 without a preparation goes to 3.7', async (t) => {
  const cluster = await startWith(t, 'local', '3.5', { 'snapshot-count': 15 });
  await writeAndRestart(cluster);
  await cluster.edit([set('cluster.settings', {})]);
  await cluster.quorate(['apply', '--live', '--yes']);
  await upgradeByHand(cluster, '3.6');
  // This saves no Raft snapshot, because the log no longer has the entry that set the cluster version to 3.5.
  await cluster.quorate(['restart']);
  t.regex(await changeTo(cluster, '3.7'), /saved a snapshot to /);
  await expectNoPanic(cluster);
  await checkOneCluster(cluster);
});

/** The first version, the one that has to prepare the data, and the one that would panic. */
const histories = [
  ['3.4', '3.5', '3.6'],
  ['3.5', '3.6', '3.7'],
] as const;

for (const [first, present, next] of histories)
  test(`stopped members with entries of ${first} do not start with etcd ${next}`, async (t) => {
    const cluster = await startWith(t, 'local', first, { 'snapshot-count': 5000 });
    await curl(cluster, '/health');
    await upgradeByHand(cluster, present);
    await cluster.quorate(['down']);
    await install(cluster, next);
    const { stderr } = await cluster.quorate(['up', '--detach'], 1);
    t.regex(stderr, new RegExp(`m1: its log has entries that etcd ${next}\\S+ can't replay, .* needs etcd ${present}`));

    // The refusal is right: etcd panics on a copy of the data.
    const copy = cluster.file('copy');
    await cluster.shell(`cp -r ${cluster.dir}/data/m1 ${copy}`);
    const [client, peer] = ['client', 'peer'].map((label) => `http://127.0.0.1:${cluster.port(label)}`);
    const listen = `--listen-client-urls ${client} --advertise-client-urls ${client} --listen-peer-urls ${peer}`;
    t.regex(await cluster.shell(`timeout 20 etcd --data-dir ${copy} ${listen} 2>&1 || true`), /^panic: /m);

    await install(cluster, present);
    await cluster.quorate(['up', '--detach']);
    await changeTo(cluster, next);
    await cluster.quorate(['down']);
    await cluster.quorate(['up', '--detach']);
    await expectNoPanic(cluster);
    await checkOneCluster(cluster);
  });

withAllVersions(requires('etcdctl', 'curl', 'tmux')).serial('Enter declines a downgrade at a restart', async (t) => {
  const cluster = await startWith(t, 'local', '3.6');
  await install(cluster, '3.5');
  const pane = openPane(
    t,
    `env PATH='${process.env.PATH}' '${process.execPath}' '${main}' restart --dir '${cluster.dir}'`,
  );
  await pane.shows(/changes etcd from 3\.6.*Continue\?/s);
  pane.press('Enter');
  t.regex(await pane.shows(/ended with/), /no member was restarted/);
  await expectVersion(cluster, '3.6');
  await install(cluster, '3.6');
});
