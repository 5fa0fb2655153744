import { readFileSync } from 'node:fs';
import { Connection } from '../../../lifecycle/access/connection.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { until } from '../../../support/wait.ts';

requires('etcd', 'etcdctl').test('a member that does not respond still owes its restart', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine: 'etcd', count: 3, keyType: 'ecdsa-p256' });
  await runOk('up --detach');
  await runOk('user add ann --role writer');
  // etcdctl would give up its watch while the member is suspended.
  const file = (suffix: string): string => readFileSync(cluster.at(`users/ann/ann.${suffix}`), 'utf8');
  const connection = new Connection(`https://127.0.0.1:${cluster.members[0]?.clientPort}`, {
    cert: file('crt'),
    key: file('key'),
  });
  t.teardown(() => connection.close());
  const watch = await connection.watch('/app/watched');
  t.like(await run('user revoke ann writer'), { code: 2 });

  const pid = cluster.pid('m1') ?? Number.NaN;
  process.kill(pid, 'SIGSTOP');
  const repeated = await run('user revoke ann writer --yes').finally(() => process.kill(pid, 'SIGCONT'));
  t.is(repeated.code, 2, repeated.stderr);
  t.regex(repeated.stderr, /ann lost .*, and m1 does not respond/);
  await until('m1 has rejoined', async () => JSON.parse((await run('status --json')).stdout).healthy);
  t.regex((await run('plan')).stdout, /connections of ann/);
  t.is(watch?.isOpen, true);

  const others = [cluster.pid('m2'), cluster.pid('m3')];
  await runOk('user revoke ann writer --yes');
  t.is(watch?.isOpen, false);
  t.not(cluster.pid('m1'), pid);
  t.deepEqual([cluster.pid('m2'), cluster.pid('m3')], others, 'they had no watches');
});
