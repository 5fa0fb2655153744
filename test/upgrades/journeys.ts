// The upgrades and downgrades that run both on this machine and on servers.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { listFolder } from '#pki';
import type { Cluster } from '../edits/cluster.ts';
import { set } from '../edits/edit.ts';
import { checkOneCluster, oldKit, processIds, request } from '../edits/observe.ts';
import type { SiteKind } from '../edits/site.ts';
import { withAllVersions } from '../support/etcd-releases.ts';
import type { Requirement } from '../support/required-tools.ts';
import {
  besideWriter,
  changeTo,
  curl,
  expectNoPanic,
  expectVersion,
  install,
  interrupt,
  isReported,
  startWith,
  upgradeByHand,
} from './versions.ts';

/** Writes until the members have saved a Raft snapshot, for which the plan has a low `snapshot-count`. */
async function writeAndRestart(cluster: Cluster): Promise<void> {
  await cluster.shell(`. ${cluster.file('kits/app/app.env')}; for n in $(seq 20); do etcdctl put /app/old $n; done`);
  await cluster.quorate(['restart']);
}

async function countBackups({ dir }: Cluster): Promise<number> {
  const names = await listFolder(join(dir, 'backups'));
  return names.filter((name) => name.endsWith('.db')).length;
}

export function testUpgrades(tools: Requirement, kind: SiteKind): void {
  const { serial: test } = withAllVersions(tools);

  test(`${kind}: a new cluster goes from etcd 3.4 to 3.7 and back to 3.5 beside a writer`, async (t) => {
    const cluster = await startWith(t, kind, '3.4');
    const plan = await readFile(cluster.planFile, 'utf8');
    // As a load balancer does. etcd 3.4 logs these requests in a form at which 3.6 panics.
    await curl(cluster, '/health');
    const writes = await besideWriter(cluster, async () => {
      for (const minor of ['3.5', '3.6', '3.7', '3.6', '3.5'] as const) {
        const started = performance.now();
        t.regex(await changeTo(cluster, minor), /saved a snapshot to /);
        t.log(`to ${minor} in ${Math.round((performance.now() - started) / 1000)} s`);
      }
    });
    t.log(`${writes} writes`);
    t.is(await countBackups(cluster), 5);
    t.is(await readFile(cluster.planFile, 'utf8'), plan);
    await expectNoPanic(cluster);
    await checkOneCluster(cluster);
  });

  test(`${kind}: an old and idle cluster goes from etcd 3.4 to 3.7, with old entries after its Raft snapshots`, async (t) => {
    const cluster = await startWith(t, kind, '3.4', { 'snapshot-count': 15 });
    await writeAndRestart(cluster);
    await cluster.edit([set('cluster.settings', { 'snapshot-count': 5000 })]);
    await cluster.quorate(['apply', '--live', '--yes']);
    await curl(cluster, '/health');
    const writes = await besideWriter(cluster, async () => {
      for (const minor of ['3.5', '3.6', '3.7'] as const) await changeTo(cluster, minor);
    });
    t.log(`${writes} writes`);
    for (const value of await request(cluster, oldKit(cluster, 'app'), 'get /app/old --print-value-only'))
      t.is(value, '20\n');
    await expectNoPanic(cluster);
    await checkOneCluster(cluster);
  });

  test(`${kind}: an idle cluster that reached etcd 3.6 without a preparation goes to 3.7`, async (t) => {
    const cluster = await startWith(t, kind, '3.5', { 'snapshot-count': 15 });
    await writeAndRestart(cluster);
    await cluster.edit([set('cluster.settings', {})]);
    await cluster.quorate(['apply', '--live', '--yes']);
    await upgradeByHand(cluster, '3.6');
    // This saves no Raft snapshot, because the log no longer has the entry that set the cluster version to 3.5.
    await cluster.quorate(['restart']);
    t.regex(await changeTo(cluster, '3.7'), /saved a snapshot to /);
    await expectNoPanic(cluster);
    await checkOneCluster(cluster);
  });

  test(`${kind}: interrupted upgrades and downgrades complete, and an abandoned downgrade ends`, async (t) => {
    const cluster = await startWith(t, kind, '3.5', { 'snapshot-count': 5000 });
    const before = await processIds(cluster);
    const skipping = await cluster.quorate(await install(cluster, '3.7'), 1);
    t.regex(skipping.stderr, /first upgrade all members to 3\.6\.18: /);
    const upgrade = await install(cluster, '3.6');
    if (kind === 'servers') {
      const release = upgrade.slice(0, 3);
      const dryRun = await cluster.attempt(...release, '--dry-run');
      t.regex(dryRun.stderr, /m1, m2, m3: save a snapshot, save a Raft snapshot.*v2 API\n.*switch release/);
    }
    await interrupt(cluster, upgrade, async () => (await countBackups(cluster)) > 0);
    t.deepEqual(await processIds(cluster), before);
    await interrupt(cluster, upgrade, () => isReported(cluster, 'etcdserver', '3.6'));
    await changeTo(cluster, '3.6');
    await request(cluster, oldKit(cluster, 'app'), 'put /app/newer written-on-3.6');

    const downgrade = await install(cluster, '3.5');
    const unconfirmed = downgrade.filter((word) => word !== (kind === 'local' ? '--yes' : '--allow-downgrade'));
    t.regex((await cluster.attempt(...unconfirmed)).stderr, /hint: .*(restart --yes|--allow-downgrade)/);
    await expectVersion(cluster, '3.6');
    await interrupt(cluster, downgrade, () => isReported(cluster, 'etcdserver', '3.5'));
    await changeTo(cluster, '3.6');

    await interrupt(cluster, await install(cluster, '3.5'), () => isReported(cluster, 'etcdcluster', '3.5'));
    await changeTo(cluster, '3.5');
    for (const value of await request(cluster, oldKit(cluster, 'app'), 'get /app/newer --print-value-only'))
      t.is(value, 'written-on-3.6\n');
    await expectNoPanic(cluster);
    await checkOneCluster(cluster);
  });

  test(`${kind}: no member stops for etcd 3.6 while the v2 API is served or has keys`, async (t) => {
    const settings = { 'snapshot-count': 5000 };
    const setSettings = (more: object) => cluster.edit([set('cluster.settings', { ...settings, ...more })]);
    const cluster = await startWith(t, kind, '3.5', { ...settings, 'enable-v2': true });
    await curl(cluster, '/v2/keys/service', '-X PUT -d value=old');
    await setSettings({});
    const applyWith = async (minor: '3.5' | '3.6', code: number): Promise<string> => {
      const command = await install(cluster, minor);
      return (await cluster.quorate(kind === 'local' ? ['apply', '--live', '--yes'] : command, code)).stderr;
    };
    const serving = await processIds(cluster);
    t.regex(await applyWith('3.6', 1), /still serves the v2 API/);
    t.deepEqual(await processIds(cluster), serving);

    await applyWith('3.5', 0);
    const before = await processIds(cluster);
    const { stderr } = await cluster.quorate(await install(cluster, '3.6'), 1);
    t.regex(stderr, /has keys of the v2 API[\s\S]*v2-deprecation: write-only-skip-check/);
    t.deepEqual(await processIds(cluster), before);

    await setSettings({ 'v2-deprecation': 'write-only-skip-check' });
    await applyWith('3.6', 0);
    await expectVersion(cluster, '3.6');
    await expectNoPanic(cluster);
    await checkOneCluster(cluster);
  });
}
