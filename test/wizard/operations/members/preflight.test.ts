import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { enginesByName } from '../../../../wizard/engine/engines.js';
import { findUnmountedDisk } from '../../../../wizard/runtime/local/mounts.js';
import { judgeStarts } from '../../../../wizard/runtime/start-preflight.js';
import { temporaryFolder } from '../../../support/folders.js';
import { onLinux } from '../../../support/required-tools.js';

const member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };

/** The version that m1 would start with, the running versions by member, the cluster's version, and the result. */
const rows: readonly (readonly [string, Record<string, string>, string, RegExp])[] = [
  ['3.6.14', { m1: '3.6.14' }, '3.6.0', /^$/],
  ['3.5.33', { m1: '3.6.14', m2: '3.6.14' }, '3.6.0', /^error: .*downgraded from etcd 3.6.14 to 3.5.33/],
  // After `etcdctl downgrade enable 3.5`.
  ['3.5.33', { m1: '3.6.14', m2: '3.6.14' }, '3.5.0', /^$/],
  ['3.6.14', { m1: '3.5.30' }, '3.5.0', /^error: .*needs 3.5.32/],
  ['3.6.14', { m1: '3.5.33' }, '3.5.0', /^warning: .*v2 API/],
  ['3.6.14', { m1: '3.6.14', m2: '3.5.30' }, '3.5.0', /^$/],
  // m1 is new or stopped.
  ['3.4.23', { m2: '3.5.33' }, '3.5.0', /^error: .*downgraded/],
  ['3.6.14', { m2: '3.5.30', m3: '3.6.14' }, '3.5.0', /^$/],
  ['3.4.23', {}, '', /^$/],
];

for (const [version, running, etcdcluster, expected] of rows)
  test(`starting etcd ${version} beside ${JSON.stringify(running)} at cluster version ${etcdcluster}`, (t) => {
    const versions = new Map(Object.entries(running).map(([name, etcdserver]) => [name, { etcdserver, etcdcluster }]));
    const start = { member, program: { name: 'etcd', runs: true, version }, unmountedDisk: undefined };
    const { findings, warnings } = judgeStarts(enginesByName.etcd, [start], versions);
    const lines = [...findings.map(({ what }) => `error: ${what}`), ...warnings.map((text) => `warning: ${text}`)];
    t.regex(lines.join('\n'), expected);
  });

onLinux.test(
  'a folder is on an unmounted disk if fstab lists a mount point above it that is not mounted',
  async (t) => {
    const root = temporaryFolder(t);
    const at = (name: string): string => join(root, name);
    await mkdir(at('disk'));
    await symlink(at('disk'), at('link'));
    const entries = [
      `/dev/sdb ${at('disk')}/ ext4 nofail 0 2`,
      `#/dev/sdc ${at('old')} ext4`,
      'proc /proc proc defaults',
    ];
    await writeFile(at('fstab'), `/dev/sda / ext4 defaults\n${entries.join('\n')}\n`);
    const find = (folder: string): Promise<string | undefined> => findUnmountedDisk(folder, at('fstab'));
    t.is(await find(at('disk/etcd/m1')), at('disk'));
    t.is(await find(at('link/m1')), at('link'));
    for (const folder of [at('disk2/m1'), at('old/m1'), '/proc/sys']) t.is(await find(folder), undefined, folder);
  },
);
