import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { snapshotName } from '../../../../wizard/members/client/snapshot-save.ts';
import { succeed } from '../../../support/filled-clusters.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { readState, writeState } from '../../../support/state.ts';

const inDays = (days: number): Date => new Date(Date.now() + days * 86_400_000);

test('a backup dated in the future is reported, and does not count as due, kept or latest', async (t) => {
  const cluster = await appliedCluster(t);
  const run = (...words: string[]) => succeed(t, cluster.run(words));
  cluster.writePlan((plan) => `${plan}upkeep: { backups: { keep: 2 } }\n`);
  await run('up', '-d', '--yes');
  const [oldest = '', old = '', future = ''] = [-4, -3, 90].map((days) => snapshotName('demo', inDays(days)));
  mkdirSync(cluster.at('backups'));
  for (const name of [oldest, old, future]) writeFileSync(cluster.at(`backups/${name}`), '', { mode: 0o600 });

  await run('cert', 'renew', '--check', '--metrics-file', cluster.at('../metrics'));
  const metric = /^quorate_backup_timestamp_seconds\S* (\d+)$/m.exec(readFileSync(cluster.at('../metrics'), 'utf8'));
  t.is(snapshotName('demo', new Date(1000 * Number(metric?.[1]))), old);

  const output = await run('upkeep');
  t.regex(output, new RegExp(`ignored .*${future}, which is dated in the future`));
  const saved = /^saved .*\/(demo-\w+\.db)/m.exec(output)?.[1];
  t.deepEqual(readdirSync(cluster.at('backups')), [old, saved, future]);
  t.regex((await cluster.run(['doctor'])).stdout, new RegExp(`${future}: this backup is dated in the future`));
});

test('records of upkeep that are dated in the future neither delay compaction nor hide a stopped timer', async (t) => {
  const cluster = await appliedCluster(t);
  await succeed(t, cluster.run(['up', '-d']));
  const at = inDays(90).toISOString();
  writeState(cluster.dir, 'compaction', { at, revision: 1 });
  writeState(cluster.dir, 'upkeep', { backups: { ranAt: at, errors: [] } });
  t.regex(await succeed(t, cluster.run(['status'])), /backups: last run .*, which is in the future/);
  await succeed(t, cluster.run(['upkeep']));
  t.not(readState(cluster.dir, 'compaction').at, at);
  t.notRegex(await succeed(t, cluster.run(['status'])), /in the future/);
});
