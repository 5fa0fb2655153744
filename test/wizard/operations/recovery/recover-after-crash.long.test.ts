import { rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { engineNames } from '../../../../wizard/plan/values.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { inKit } from '../../../support/shell.ts';

/** etcd commits its database every 100 ms, but writes the commit index to its log only with the next entry. */
const storeCommitMs = 500;

for (const engine of engineNames)
  requires('etcd', 'etcdctl').test(
    `all members get the last write before the survivor crashed: ${engine}`,
    async (t) => {
      const { cluster, runOk } = await prepared(t, { engine, count: 2, keyType: 'ecdsa-p256' });
      await runOk('up -d');
      await rootClient(t, cluster).put('/app/last', 'acknowledged');
      await delay(storeCommitMs);
      await cluster.kill(...cluster.members.map(({ name }) => name));
      rmSync(cluster.at('data/m2'), { recursive: true });
      await runOk('recover --yes');
      for (const { name, clientPort } of cluster.members) {
        const get = `ETCDCTL_ENDPOINTS=https://127.0.0.1:${clientPort} etcdctl get --print-value-only /app/last`;
        t.is((await inKit(cluster.at('users/root'), 'root', get)).stdout, 'acknowledged\n', name);
      }
    },
  );
