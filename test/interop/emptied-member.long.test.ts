import { rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { readMemberPid } from '../../wizard/dir/pid-files.ts';
import { until } from '../support/wait.ts';
import { LocalCluster } from './local-cluster.ts';

test('a member whose data folder was emptied does not outvote a write that it had acknowledged', async (t) => {
  const cluster = await LocalCluster.start('included', 3);
  t.teardown(() => cluster.stop());
  /** The key's value, or that it is missing; undefined while these members do not answer. */
  const read = (...members: string[]): Promise<string | undefined> =>
    cluster
      .as('app', (client) => client.get('/app/kept', { timeoutMs: 2000 }), members)
      .then(
        (found) => (found === undefined ? 'missing' : Buffer.from(found.value).toString()),
        () => undefined,
      );
  await cluster.kill(['m3'], 'SIGTERM');
  await cluster.as('app', (client) => client.put('/app/kept', 'yes'), ['m1', 'm2']);
  await cluster.kill(['m1', 'm2'], 'SIGTERM');
  rmSync(join(cluster.dir, 'data', 'm2'), { recursive: true });

  await cluster.startMember('m3', {});
  await cluster.startMember('m2', {});
  const ended = async (): Promise<boolean> => (await readMemberPid(cluster.dir, 'm2')) === undefined;
  await until('m2 ends, or takes part', async () => (await ended()) || (await read('m2', 'm3')) !== undefined);
  await cluster.startMember('m1', {});
  let kept: string | undefined;
  await until('there is a quorum again', async () => {
    kept = await read('m1', 'm3');
    return kept !== undefined;
  });
  t.is(kept, 'yes');
  t.regex(cluster.log('m2'), /^error: the data of m2 is lost: .*\nhint: .*quorate member replace m2/m);
});
