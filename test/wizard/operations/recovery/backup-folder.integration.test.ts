// test/wizard/operations/upkeep/backup-choice.test.ts has the decisions.

import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dayMs } from '#pki';
import { ensureIdentity } from '../../../../wizard/access/identity.ts';
import { authorityKeyId } from '../../../../wizard/dir/cluster-authorities.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { recordRestoredCluster } from '../../../../wizard/dir/restore-history.ts';
import { silentReporter } from '../../../../wizard/dir/session.ts';
import { snapshotName } from '../../../../wizard/members/client/snapshot-save.ts';
import { backUpOnHost } from '../../../../wizard/operations/upkeep/on-host/backup.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

const start = Date.now() - 30 * dayMs;
const day = (number: number): Date => new Date(start + number * dayMs);
const nameOn = (number: number): string => snapshotName('demo', day(number));

requires('etcd').test('recover chooses a backup by its contents, and says which ones it passed over', async (t) => {
  const [folder, unstamped] = [temporaryFolder(t), temporaryFolder(t)];
  const [old, restored] = [await prepared(t, { engine: 'etcd' }), await prepared(t, {})];
  // Both stand for one cluster, before and after a restore onto new hosts.
  const authority = authorityKeyId(readFileSync(restored.cluster.at('pki/ca.crt')));
  const backUp = async (cluster: TestCluster, number: number): Promise<void> => {
    const client = rootClient(t, cluster);
    const backups = { folder, createsFolder: false, keep: 14, everyHours: 24, recipients: [] };
    const site = {
      dir: temporaryFolder(t),
      dirState: onDisk(temporaryFolder(t)),
      cluster: 'demo',
      authority,
      backups,
      signal: AbortSignal.timeout(60_000),
      now: () => day(number),
      did: t.log,
    };
    await backUpOnHost(site, client, await client.status(String(client.endpoints[0])), 0);
  };
  await old.runOk('up -d');
  await ensureIdentity(rootClient(t, old.cluster), {
    dirState: onDisk(restored.cluster.dir),
    signal: AbortSignal.timeout(60_000),
    report: silentReporter,
  });
  await old.runOk(`snapshot save ${join(unstamped, nameOn(3))}`);
  await old.runOk('kv put /app/a first');
  await old.runOk(`snapshot save ${join(unstamped, nameOn(1))}`);
  const ambiguous = await old.run(`recover --yes --backup ${unstamped}`);
  t.is(ambiguous.code, 1);
  t.regex(
    ambiguous.stderr,
    new RegExp(`may have older data\nhint: .*${nameOn(3)} --dir \\S+; otherwise: .*${nameOn(1)}`),
  );
  await recordRestoredCluster(onDisk(old.cluster.dir), '1', day(2));
  const explained = await old.run(`recover --dry-run --backup ${unstamped}`);
  t.is(explained.code, 2, explained.stderr);
  t.true((explained.stdout + explained.stderr).includes(nameOn(3)));

  await backUp(old.cluster, 1);
  await restored.runOk(`snapshot restore ${join(folder, nameOn(1))}`);
  await restored.runOk('up -d');
  await backUp(restored.cluster, 2);
  await restored.runOk('kv put /app/a wanted');
  await backUp(restored.cluster, 3);
  // What a member saves that has been isolated since day 2.
  copyFileSync(join(folder, nameOn(2)), join(folder, nameOn(4)));
  for (let count = 0; count < 5; count += 1) await old.runOk('kv put /app/a obsolete');
  await backUp(old.cluster, 5);
  writeFileSync(join(folder, nameOn(0)), 'damaged');
  t.is(readdirSync(folder).filter((name) => name.endsWith('.db')).length, 6);

  const output = await restored.runOk(`recover --yes --backup ${folder}`);
  t.regex(output, new RegExp(`passed over ${nameOn(5)} .*a restore has replaced`));
  t.regex(output, new RegExp(`passed over ${nameOn(4)} .*cut off`));
  t.regex(output, new RegExp(`not compared: .*${nameOn(0)}`));
  t.is(await restored.runOk('kv get /app/a'), '/app/a\nwanted\n');

  writeFileSync(join(folder, nameOn(6)), 'damaged');
  const damaged = await restored.run(`recover --yes --backup ${folder}`);
  t.is(damaged.code, 1);
  t.regex(damaged.stderr, /hint: move it out of the folder/);
});
