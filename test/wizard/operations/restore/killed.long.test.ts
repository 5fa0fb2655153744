// Kills `snapshot restore` at random moments.

import { setTimeout as delay } from 'node:timers/promises';
import { bothEngines } from '../../../support/engines.ts';
import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { seededRandom } from '../../../support/seeded-random.ts';
import { sized, testSeed } from '../../../support/size.ts';

const rounds = sized(12, 60);

for (const engine of bothEngines)
  requires('etcd', 'etcdctl').test(
    `${engine}: a killed restore completes when it is repeated, and the cluster runs`,
    async (t) => {
      const random = seededRandom(testSeed);
      const { cluster, runOk } = await prepared(t, { engine, count: 3 });
      const root = etcdctlFor(asUser(cluster, 'root'));
      const restore = ['snapshot', 'restore', cluster.at('saved.db'), '--yes'];
      await runOk('up -d');
      await root('put', '/app/a', 'saved');
      await runOk(`snapshot save ${cluster.at('saved.db')}`);
      await runOk('user revoke app writer --yes --no-restart');
      const startedAt = performance.now();
      t.like(await cluster.start(restore).ended, { code: 0 });
      const durationMs = performance.now() - startedAt;

      for (let round = 0; round < rounds; round += 1) {
        await root('put', '/app/a', 'undone');
        const killed = cluster.start(restore);
        // Each round takes another slice of the run, so that few rounds reach every step.
        await delay((durationMs * (round + random())) / rounds);
        killed.kill('SIGKILL');
        await killed.ended;
        await runOk(restore.join(' '));
        await runOk('status');
        t.is(await root('get', '/app/a'), '/app/a\nsaved\n');
        t.false(await isAllowed(asUser(cluster, 'app'), 'get', '/app/a'));
      }
    },
  );
