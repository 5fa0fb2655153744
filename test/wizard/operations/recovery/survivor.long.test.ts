import { rmSync } from 'node:fs';
import { bothEngines } from '../../../support/engines.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { recoverFromLaggingSurvivor } from './survivor.ts';

for (const engine of bothEngines)
  requires('etcd', 'etcdctl').test(`a survivor serves no client with withdrawn access: ${engine}`, async (t) => {
    const { cluster, run, runOk } = await prepared(t, { engine, count: 3, keyType: 'ecdsa-p256' });
    await runOk('up -d');
    await recoverFromLaggingSurvivor(t, {
      dir: cluster.dir,
      endpoints: cluster.members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`),
      on: (program, ...args) => [program, args],
      runOk: (...args) => runOk(args.join(' ')),
      killSurvivor: () => cluster.kill('m3'),
      withdraw: () => run('user revoke ann writer --yes --no-restart'),
      async loseOthers() {
        await runOk('down');
        for (const name of ['m1', 'm2']) rmSync(cluster.at(`data/${name}`), { recursive: true });
      },
    });
  });
