import { readFileSync, rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { EtcdClient } from '#cluster';
import { bothEngines, testEngine } from '../../../support/engines.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { until } from '../../../support/wait.ts';
import { clientOf, countAccepted, narrowByEdit, startedCluster, write } from './stopped-access.ts';

const { test } = requires('etcd');

for (const engine of bothEngines)
  test(`${engine}: a revocation, a removal, a password and an end date hold from the first request`, async (t) => {
    const { cluster, run, runOk } = await startedCluster(t, { engine, keyType: 'ecdsa-p256' });
    await runOk('user add ann tom --role writer');
    await runOk('user add bob pat --role writer --password');
    const asRoot = clientOf(cluster, 'root');
    const writesAs = (user: string) => {
      const asUser = clientOf(cluster, user);
      return () => asUser(write);
    };
    const signsInAs = (user: string) => {
      const password = readFileSync(cluster.at(`users/${user}/${user}.password`), 'utf8').trim();
      return () => asRoot((client: EtcdClient) => client.auth.authenticate(user, password));
    };
    const check = async (what: string, attempt: () => Promise<boolean>, end: () => Promise<unknown>) => {
      t.true(await attempt(), what);
      await runOk('down');
      await end();
      t.is(await countAccepted(attempt, () => runOk('up -d')), 0, what);
    };
    await check('revocation', writesAs('ann'), () => run('user revoke ann writer --yes'));
    await check('removal', signsInAs('bob'), () => run('user remove bob --yes'));
    await check('password', signsInAs('pat'), async () => {
      rmSync(cluster.at('users/pat/pat.password'));
      await runOk('apply');
    });
    const endsAt = Date.now() + 15_000;
    await runOk(`user grant tom writer --yes --until ${new Date(endsAt).toISOString().replace(/\.\d+/, '')}`);
    // Only the date differs from what this start records.
    await runOk('up -d');
    await check('end date', writesAs('tom'), () => delay(endsAt - Date.now()));
  });

for (const [what, stop, start, engines] of [
  ['up', ['down'], 'up -d', [testEngine('etcd')]],
  ['apply --live', ['down'], 'apply --live --yes', [testEngine()]],
  ['recover', ['down'], 'recover --yes', [testEngine('etcd')]],
  // The engines respond differently while they have no quorum.
  ['restart beside a minority', ['down m2 --force'], 'restart m2 m3', bothEngines],
] as const)
  for (const engine of engines)
    test(`${engine}: ${what} withdraws access from three members with different logs`, async (t) => {
      const { cluster, run, runOk } = await startedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
      // m3 misses the grant that is withdrawn.
      await runOk('down m3');
      await runOk('user add ann --role writer');
      const asAnn = clientOf(cluster, 'ann');
      t.true(await asAnn(write));
      for (const line of stop) await runOk(line);
      await run('user revoke ann writer --yes');
      t.is(
        await countAccepted(
          () => asAnn(write),
          () => runOk(start),
        ),
        0,
      );
      await runOk('status');
      t.deepEqual(await rootClient(t, cluster).auth.userGet('ann'), []);
    });

test('up stops the hidden members of a killed command, and withdraws the access', async (t) => {
  const started = await startedCluster(t, {});
  const { cluster, runOk } = started;
  const asApp = clientOf(cluster, 'app');
  await runOk('down');
  await narrowByEdit(started);
  const accepted = await countAccepted(
    () => asApp(write),
    async () => {
      const up = cluster.start(['up', '-d']);
      await until('m1 is started', () => cluster.pid('m1') !== undefined);
      up.kill('SIGKILL');
      await up.ended;
      await runOk('up -d');
    },
  );
  t.is(accepted, 0);
  await runOk('status');
});
