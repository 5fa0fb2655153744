import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { Backend } from '../../cluster/store/index.ts';
import type { Ended } from '../support/quorate.ts';
import { requires } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import { LocalCluster } from './local-cluster.ts';

// One member's data is changed on its disk: what the others find, and what etcdctl says then.

const etcdctl = requires('etcdctl');
let cluster: LocalCluster;

if (etcdctl.present) {
  test.before('three members come up', async () => {
    cluster = await LocalCluster.start('included', 3);
  });
  test.after.always('they go down', () => cluster?.stop());
}

async function damage(name: string): Promise<void> {
  const backend = await Backend.open({ path: join(cluster.dir, 'data', name, 'store', 'data.mdb') });
  const table = backend.table('revisions');
  const rows = [...table.range()];
  backend.transact(backend.appliedIndex, () => {
    for (const [key, row] of rows.slice(3, 4)) {
      const changed = Buffer.from(row);
      changed[changed.length - 1] = (changed[changed.length - 1] ?? 0) ^ 1;
      table.put(key, changed);
    }
  });
  await backend.commit();
  await backend.close();
}

const succeeded = (t: ExecutionContext, { code, stderr }: Ended): void => void t.is(code, 0, stderr);

etcdctl.serial('a member with other data than its peers ends at its start, when it was told to look', async (t) => {
  await cluster.as('app', async (client) => {
    for (let n = 0; n < 20; n++) await client.put(`/app/${n}`, `value ${n}`);
  });
  succeeded(t, await cluster.quorate('down'));
  await damage('m3');
  const lookFirst = { ETCD_FEATURE_GATES: 'InitialCorruptCheck=true' };
  await cluster.startMember('m1', {});
  await cluster.startMember('m2', {});
  await until('the expected state', () =>
    cluster.as(
      'root',
      (client) =>
        client.put('/app/up', '1').then(
          () => true,
          () => false,
        ),
      ['m1', 'm2'],
    ),
  );
  await cluster.startMember('m3', lookFirst);
  await until('the expected state', () =>
    /^hint: replace this member, .*: quorate member replace m3$/m.test(cluster.log('m3')),
  );
  t.regex(
    cluster.log('m3'),
    /^error: the data of this member, [0-9a-f]+, differs from [0-9a-f]+, [0-9a-f]+ at revision/m,
  );
});

etcdctl.serial('by default it raises CORRUPT for itself, and nobody writes until it is disarmed', async (t) => {
  succeeded(t, await cluster.quorate('down'));
  // Two members alone could not tell whose data is wrong.
  for (const name of ['m1', 'm2']) await cluster.startMember(name, {});
  await until('the expected state', async () => (await cluster.shell('root', 'etcdctl put /app/up 2')).code === 0);
  await cluster.startMember('m3', {});
  await until('the expected state', async () =>
    /CORRUPT/.test((await cluster.shell('root', 'etcdctl alarm list')).stdout),
  );
  const { stdout } = await cluster.shell('root', 'etcdctl alarm list');
  const third = await cluster.as('root', async (client) =>
    (await client.memberList()).find(({ name }) => name === 'm3'),
  );
  t.is(stdout, `memberID:${third?.id} alarm:CORRUPT \n`);
  const put = await cluster.shell('app', 'etcdctl put /app/x 1');
  t.not(put.code, 0);
  t.regex(put.stderr, /etcdserver: corrupt cluster/);
});
