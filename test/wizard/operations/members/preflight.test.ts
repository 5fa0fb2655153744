import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import type { PreparedChanges } from '../../../../wizard/members/runtime/driver.ts';
import { findUnmountedDisk } from '../../../../wizard/members/runtime/local/mounts.ts';
import { judgeStarts } from '../../../../wizard/members/runtime/start-preflight.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { onLinux } from '../../../support/required-tools.ts';

const member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };

/**
 * The version that m1 would start with, the running versions by member, the cluster's version, the result, and what the
 * command may prepare.
 */
const rows: readonly (readonly [string, Record<string, string>, string, RegExp, PreparedChanges?])[] = [
  ['3.6.14', { m1: '3.6.14' }, '3.6.0', /^$/],
  ['3.6.17', { m1: '3.6.14' }, '3.6.0', /^$/],
  ['3.5.16', { m1: '3.4.23' }, '3.4.0', /^warning: .*passwords.*\nm1: save-snapshot$/],
  ['3.6.14', { m1: '3.5.33', m2: '3.5.32' }, '3.5.0', /^m1 m2: save-snapshot save-raft-snapshot check-v2-store$/],
  ['3.7.1', { m1: '3.6.11', m2: '3.6.14' }, '3.6.0', /^m1 m2: save-snapshot save-raft-snapshot$/],
  ['3.8.0', { m1: '3.7.1' }, '3.7.0', /^m1: save-snapshot save-raft-snapshot$/],
  // An interrupted upgrade.
  ['3.7.1', { m1: '3.6.14', m2: '3.7.1', m3: '3.6.14' }, '3.6.0', /^m1 m3: save-snapshot save-raft-snapshot$/],
  ['3.6.14', { m1: '3.6.14', m2: '3.5.30' }, '3.5.0', /^$/],
  // Without a quorum.
  [
    '3.7.1',
    { m1: '3.6.14' },
    '3.6.0',
    /^warning: before .* 3.7, save a snapshot.*; then .*on 3.6 with snap.*$/,
    'none',
  ],
  [
    '3.6.14',
    { m1: '3.5.30' },
    '3.5.0',
    /^error: .*needs a later release of 3.5; .* first upgrade all members to 3.5.37: .*$/,
  ],
  ['3.7.1', { m1: '3.6.10' }, '3.6.0', /^error: .* first upgrade all members to 3.6.18: .*$/],
  ['3.6.14', { m1: '3.4.23' }, '3.4.0', /^error: .*previous minor.* first upgrade all members to 3.5.37: .*$/],
  ['3.7.1', { m1: '3.5.33' }, '3.5.0', /^error: .* first upgrade all members to 3.6.18: .*$/, 'all'],
  ['3.7.1', { m1: '3.5.16' }, '3.5.0', /^error: .* first upgrade all members to 3.5.37: .*$/],
  ['3.5.33', { m1: '3.6.14', m2: '3.6.14' }, '3.6.0', /^error: .*downgraded from etcd 3.6.14 to 3.5.33.*enable 3.5.*$/],
  ['3.5.33', { m1: '3.6.14', m2: '3.6.14' }, '3.6.0', /^m1 m2: save-snapshot enable-downgrade, asks$/, 'all'],
  ['3.6.14', { m1: '3.7.1' }, '3.7.0', /^m1: save-snapshot enable-downgrade, asks$/, 'all'],
  ['3.5.33', { m1: '3.7.1' }, '3.7.0', /^error: .*first downgrade all members to 3.6$/, 'all'],
  ['3.4.23', { m1: '3.5.33' }, '3.5.0', /^error: .*downgraded.*snapshot save, then quorate recover --backup.*$/, 'all'],
  // After `etcdctl downgrade enable 3.5`, and to undo an unfinished upgrade.
  ['3.5.33', { m1: '3.6.14', m2: '3.6.14' }, '3.5.0', /^m1 m2: save-snapshot enable-downgrade$/],
  ['3.4.23', { m1: '3.5.33', m2: '3.4.23' }, '3.4.0', /^m1: save-snapshot$/],
  ['3.5.33', { m1: '3.6.14' }, '3.5.0', /^$/, 'none'],
  // m1 is new or stopped.
  ['3.4.23', { m2: '3.5.33' }, '3.5.0', /^error: .*downgraded/],
  ['3.7.1', { m2: '3.6.14' }, '3.6.0', /^m2: save-snapshot save-raft-snapshot$/],
  ['3.6.14', { m2: '3.5.30', m3: '3.6.14' }, '3.5.0', /^$/],
  ['3.4.23', {}, '', /^$/],
];

for (const [version, running, etcdcluster, expected, prepares = 'upgrades'] of rows)
  test(`starting etcd ${version} beside ${JSON.stringify(running)} at ${etcdcluster}, preparing ${prepares}`, (t) => {
    const versions = new Map(Object.entries(running).map(([name, etcdserver]) => [name, { etcdserver, etcdcluster }]));
    const start = { member, program: { name: 'etcd', runs: true, version }, unmountedDisk: undefined };
    const { findings, warnings, change } = judgeStarts([start], versions, prepares);
    const steps = change && `${change.members.join(' ')}: ${change.preparations.join(' ')}`;
    const lines = [
      ...findings.map(({ what, hint }) => `error: ${what}; ${hint}`),
      ...warnings.map((text) => `warning: ${text}`),
      ...(steps === undefined ? [] : [change?.convertsData ? `${steps}, asks` : steps]),
    ];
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
