import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { requires, unavailable } from '../../../support/required-tools.ts';
import { examine, problemsOf, writeFiles } from './examine.ts';

const asRoot = process.geteuid?.() === 0 ? requires('setpriv', 'getent') : unavailable('changing owners needs root');

/** A private configuration file, changed by a shell command. */
function prepare(t: ExecutionContext, change: string) {
  // Other users may be unable to enter TMPDIR.
  const folder = mkdtempSync('/tmp/quorate-test-');
  t.teardown(() => rmSync(folder, { recursive: true }));
  writeFiles(folder, { 'a.yml': 'data-dir: /nowhere\n' });
  const file = join(folder, 'a.yml');
  chmodSync(folder, 0o755);
  chmodSync(file, 0o600);
  execFileSync('sh', ['-c', change], { cwd: folder });
  const check = (lines: string) =>
    examine(t, { 'a.service': `[Service]\nUser=nobody\n${lines}\nExecStart=etcd --config-file=${file}\n` });
  return { file, check };
}

for (const [change, isReadable, group] of [
  ['chmod 600 a.yml', false],
  ['chmod 644 a.yml', true],
  ['chown nobody a.yml', true],
  ['chown nobody a.yml; chmod 044 a.yml', false],
  ['chmod 700 .', false],
  ['chgrp daemon a.yml; chmod 640 a.yml', true, 'daemon'],
  ['chgrp daemon a.yml; chmod 604 a.yml', false, 'daemon'],
  ['chmod 644 a.yml; mkdir -m 700 d; mv a.yml d; ln -s d/a.yml', false],
] as const)
  asRoot.test(
    `doctor agrees with the kernel on what a unit's user can read, and its hints work: ${change}`,
    async (t) => {
      const { file, check } = prepare(t, change);
      const account = ['--reuid=nobody', '--regid=65534', `--groups=${group ?? 65534}`];
      const reads = (): boolean => spawnSync('setpriv', [...account, 'cat', file]).status === 0;
      const { members, found } = await check(`SupplementaryGroups=${group ?? ''}`);
      t.deepEqual([members[0]?.starts, reads()], [isReadable, isReadable]);
      for (const { hint = '' } of found.filter(({ what }) => what.startsWith('User=')))
        execFileSync('sh', ['-c', hint.slice(hint.indexOf('sudo ')).replaceAll('sudo ', '')]);
      t.true(reads());
    },
  );

for (const line of [
  'User=no-such-user',
  'Group=no-such-group',
  'DynamicUser=yes',
  'ExecStartPre=+/opt/prepare',
  'AmbientCapabilities=CAP_DAC_READ_SEARCH',
])
  asRoot.test(`with ${line}, access to files is unknown`, async (t) => {
    const report = await prepare(t, 'true').check(line);
    t.deepEqual(problemsOf(report), []);
    t.true(report.skipped.some(({ why }) => why.includes("the member's files is unknown")));
  });
