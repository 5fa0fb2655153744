import { checkOneCluster } from '../edits/observe.ts';
import { withAllVersions } from '../support/etcd-releases.ts';
import { main } from '../support/quorate.ts';
import { requires } from '../support/required-tools.ts';
import { openPane } from '../support/tmux.ts';
import { testUpgrades } from './journeys.ts';
import { changeTo, curl, expectNoPanic, expectVersion, install, startWith, upgradeByHand } from './versions.ts';

const tools = requires('etcdctl', 'curl');

testUpgrades(tools, 'local');

/** The first version, the one that has to prepare the data, and the one that would panic. */
const histories = [
  ['3.4', '3.5', '3.6'],
  ['3.5', '3.6', '3.7'],
] as const;

for (const [first, present, next] of histories)
  withAllVersions(tools).serial(
    `stopped members with entries of ${first} do not start with etcd ${next}`,
    async (t) => {
      const cluster = await startWith(t, 'local', first, { 'snapshot-count': 5000 });
      await curl(cluster, '/health');
      await upgradeByHand(cluster, present);
      await cluster.quorate(['down']);
      await install(cluster, next);
      const { stderr } = await cluster.quorate(['up', '--detach'], 1);
      t.regex(
        stderr,
        new RegExp(`m1: its log has entries that etcd ${next}\\S+ can't replay, .* needs etcd ${present}`),
      );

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
    },
  );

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
