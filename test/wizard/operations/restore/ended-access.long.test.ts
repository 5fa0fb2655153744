import { rmSync } from 'node:fs';
import { bothEngines } from '../../../support/engines.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { restoreAfterAccessHasEnded } from './ended-access.ts';

for (const engine of bothEngines)
  requires('etcd', 'etcdctl').test(`a restore revives no access, and no watch misses a write: ${engine}`, async (t) => {
    const { cluster, runOk } = await prepared(t, { engine });
    await runOk('up -d');
    await restoreAfterAccessHasEnded(t, {
      dir: cluster.dir,
      endpoints: cluster.members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`),
      on: (program, ...args) => [program, args],
      runOk: (...args) => runOk(args.join(' ')),
      loseData: () => runOk('down').then(() => rmSync(cluster.at('data'), { recursive: true })),
    });
  });
