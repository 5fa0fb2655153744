import test from 'ava';
import { version } from '../../wizard/version.ts';
import { quorate } from '../support/quorate.ts';
import { lastRelease, releasedMain } from '../support/released.ts';
import { until } from '../support/wait.ts';
import { checkCopies, copyOf } from './copies.ts';
import { LocalCluster } from './local-cluster.ts';
import { Writers } from './writers.ts';

test('members of the last release are replaced one by one under load, and no acknowledged write is lost', async (t) => {
  const before = await releasedMain();
  const cluster = await LocalCluster.start('included', 3, before);
  t.teardown(() => cluster.stop());
  await cluster.as('app', async (client) => {
    for (let row = 0; row < 500; row += 1) await client.put(`/app/old/${row % 300}`, `value ${row}`);
  });
  const { rows } = await copyOf(cluster, 'm1', '/app/old/');
  t.is(rows.length, 300);

  const writers = new Writers(cluster, '/app/new/', 4, 1, 100);
  try {
    for (const member of cluster.members) {
      await writers.progress(100);
      await cluster.kill([member], 'SIGTERM');
      await writers.progress(100);
      const { code, stderr } = await cluster.quorate('up', '--detach');
      t.is(code, 0, stderr);
      t.regex(stderr, new RegExp(`started ${member}`));
      let shown: readonly string[] = [];
      const showsAllVersions = async (): Promise<boolean> => {
        shown = (await cluster.quorate('status')).stdout.match(/(?<= MB +)\d\S+/g) ?? [];
        return shown.length === cluster.members.length;
      };
      await until('all members respond to status in time', showsAllVersions, 180_000);
      t.deepEqual(
        shown,
        cluster.members.map((name) => (name <= member ? version() : lastRelease.version)),
      );
    }
    await writers.progress(100);
  } finally {
    await writers.stop();
  }

  await checkCopies(t, cluster, '/app/new/', writers.acknowledged);
  for (const member of cluster.members) t.deepEqual((await copyOf(cluster, member, '/app/old/')).rows, rows, member);
  const { code, stderr } = await cluster.quorate('user', 'add', 'later', '--role', 'app-writer');
  t.is(code, 0, stderr);
  await cluster.as('later', (client) => client.put('/app/later', 'allowed'));

  // And back, as docs/how-to/upgrading.md promises.
  t.is((await cluster.quorate('down')).code, 0);
  const back = await quorate(['up', '--detach', '--dir', cluster.dir], '', {}, before);
  t.is(back.code, 0, back.stderr);
  await checkCopies(t, cluster, '/app/new/', writers.acknowledged);
  await cluster.as('later', (client) => client.put('/app/later', 'still allowed'));
});
