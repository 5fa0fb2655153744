// Versions of etcd that differ from what members run, on this machine and on servers.

import assert from 'node:assert/strict';
import { copyFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '../edits/cluster.ts';
import { set } from '../edits/edit.ts';
import { checkOneCluster, oldKit, processIds, request } from '../edits/observe.ts';
import { checkConverged } from '../edits/run.ts';
import type { SiteKind } from '../edits/site.ts';
import { binaryOf, type Minor, withVersions } from '../support/etcd-releases.ts';
import type { Requirement } from '../support/required-tools.ts';
import { expectNoPanic, expectVersion, install, interrupt, isReported, startWith } from './versions.ts';

const apply = ['apply', '--yes'];

/** Replaces the binary that the members' next start uses, as a package update does. */
export async function replaceBinary(cluster: Cluster, minor: Minor): Promise<void> {
  if (cluster.site.kind === 'local') await install(cluster, minor);
  for (const { disk } of cluster.site.servers) {
    await rm(join(disk, 'usr/local/bin/etcd'));
    await copyFile(binaryOf(minor), join(disk, 'usr/local/bin/etcd'));
  }
}

/** `status`, `doctor` and `plan` all have to report this. */
async function expectReported(cluster: Cluster, text: RegExp): Promise<void> {
  for (const command of ['status', 'doctor', 'plan']) {
    const { code, stdout, stderr } = await cluster.attempt(command);
    assert.match(stdout + stderr, text);
    if (command !== 'status') assert.notEqual(code, 0, command);
  }
}

export function testUnfinishedChanges(tools: Requirement, kind: SiteKind): void {
  const { serial: test } = withVersions(['3.6', '3.7'], tools);
  const settings = { 'snapshot-count': 2000 };

  test(`${kind}: a replaced etcd is reported, and apply changes to it in both directions`, async (t) => {
    const cluster = await startWith(t, kind, '3.6', settings);
    await replaceBinary(cluster, '3.7');
    await expectReported(cluster, /etcd 3\.6\.\d+ is running, but 3\.7\.\d+ is installed/);
    t.regex((await cluster.quorate(apply)).stderr, /saved a snapshot to /);
    await expectVersion(cluster, '3.7');
    await checkConverged(cluster);

    await cluster.edit([set('cluster.settings', { ...settings, 'feature-gates': 'FastLeaseKeepAlive=false' })]);
    await cluster.quorate(apply);
    const before = await processIds(cluster);
    await replaceBinary(cluster, '3.6');
    await expectReported(cluster, /does not start with the setting feature-gates/);
    t.regex((await cluster.quorate(['restart', '--yes'], 1)).stderr, /does not start with the setting feature-gates/);
    await cluster.quorate([...apply, '--allow-downgrade'], 2);
    t.deepEqual(await processIds(cluster), before);

    await cluster.edit([set('cluster.settings', settings)]);
    await cluster.quorate([...apply, '--allow-downgrade']);
    await expectVersion(cluster, '3.6');
    await expectNoPanic(cluster);
    await checkOneCluster(cluster);
  });

  test(`${kind}: apply finishes an interrupted upgrade or downgrade, and cancels an abandoned one`, async (t) => {
    const cluster = await startWith(t, kind, '3.6', settings);
    await interrupt(cluster, await install(cluster, '3.7'), () => isReported(cluster, 'etcdserver', '3.7'));
    await expectReported(cluster, /an upgrade to etcd 3\.7\.\d+ is unfinished on m\d/);
    await cluster.quorate(apply);
    await expectVersion(cluster, '3.7');

    await interrupt(cluster, await install(cluster, '3.6'), () => isReported(cluster, 'etcdcluster', '3.6'));
    const stay = await install(cluster, '3.7');
    await expectReported(cluster, /a downgrade to etcd 3\.6 is unfinished on m\d/);
    t.regex((await cluster.quorate(kind === 'local' ? apply : stay)).stderr, /cancelled the downgrade/);
    t.false(await isReported(cluster, 'etcdcluster', '3.6'));
    await checkConverged(cluster);

    await interrupt(cluster, await install(cluster, '3.6'), () => isReported(cluster, 'etcdserver', '3.6'));
    await expectReported(cluster, /a downgrade to etcd 3\.6 is unfinished on m\d/);
    await cluster.quorate([...apply, '--allow-downgrade']);
    await expectVersion(cluster, '3.6');
    await request(cluster, oldKit(cluster, 'app'), 'get /app/first');
    await expectNoPanic(cluster);
    await checkOneCluster(cluster);
  });
}
