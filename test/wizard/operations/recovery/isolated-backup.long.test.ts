import { readdirSync, readFileSync } from 'node:fs';
import { dayMs } from '#pki';
import { authorityKeyId } from '../../../../wizard/dir/cluster-authorities.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { backUpOnHost, goodBackup } from '../../../../wizard/operations/upkeep/on-host/backup.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';

for (const engine of ['included', 'etcd'] as const)
  requires('etcd').test(
    `a member without a leader saves its data once, and recover can use it: ${engine}`,
    async (t) => {
      const { cluster, runOk } = await prepared(t, { engine, count: 3, keyType: 'ecdsa-p256' });
      await runOk('up -d');
      const [folder, dir] = [temporaryFolder(t), temporaryFolder(t)];
      const client = rootClient(t, cluster, cluster.members.slice(0, 1));
      const authority = authorityKeyId(readFileSync(cluster.at('pki/ca.crt')));
      const status = () => client.status(String(client.endpoints[0]));
      const backUp = async (daysAgo: number): Promise<void> => {
        const backups = { folder, createsFolder: false, keep: 14, everyHours: 24, recipients: [] };
        const now = () => new Date(Date.now() - daysAgo * dayMs);
        const site = {
          dir,
          dirState: onDisk(dir),
          cluster: 'demo',
          authority,
          backups,
          signal: AbortSignal.timeout(60_000),
          now,
          did: t.log,
        };
        await backUpOnHost(site, client, await status(), 0);
      };
      await backUp(5);
      const good = await goodBackup.read(onDisk(dir));
      await client.put('/app/a', 'last');
      await cluster.kill('m2', 'm3');
      await eventually('m1 has no leader', async () => (await status()).leader === 0n || undefined);
      for (const daysAgo of [4, 3, 2]) await backUp(daysAgo);
      t.is(readdirSync(folder).filter((name) => name.endsWith('.db')).length, 2);
      t.is(await goodBackup.read(onDisk(dir)), good);
      t.notRegex(await runOk(`recover --yes --backup ${folder}`), /passed over/);
      t.is(await runOk('kv get /app/a'), '/app/a\nlast\n');
    },
  );
