// The upgrades and downgrades whose steps differ between this machine and servers.

import { join } from 'node:path';
import { listFolder } from '#pki';
import type { Cluster } from '../edits/cluster.ts';
import { set } from '../edits/edit.ts';
import { checkOneCluster, oldKit, processIds, request } from '../edits/observe.ts';
import type { SiteKind } from '../edits/site.ts';
import { withAllVersions } from '../support/etcd-releases.ts';
import type { Requirement } from '../support/required-tools.ts';
import { changeTo, curl, expectNoPanic, expectVersion, install, interrupt, isReported, startWith } from './versions.ts';

export async function countBackups({ dir }: Cluster): Promise<number> {
  const names = await listFolder(join(dir, 'backups'));
  return names.filter((name) => name.endsWith('.db')).length;
}

export function testUpgrades(tools: Requirement, kind: SiteKind): void {
  const { serial: test } = withAllVersions(tools);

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
