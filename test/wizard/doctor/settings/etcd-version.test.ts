import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../../../support/folders.js';
import { runHere } from '../../../support/quorate.js';

for (const [version, missing] of [
  ['3.4', ['--socket-reuse-port']],
  ['v3.5.21', []],
  ['3.6.4', ['--enable-v2']],
] as const)
  test(`doctor --etcd-version ${version} checks a unit against the flags of that version`, async (t) => {
    const unit = join(temporaryFolder(t), 'etcd.service');
    writeFileSync(unit, '[Service]\nExecStart=/usr/bin/etcd --enable-v2=false --socket-reuse-port\n');
    const { stdout, stderr } = await runHere(['doctor', unit, '--etcd-version', version]);
    t.regex(stdout + stderr, missing.length === 0 ? /accepts these settings/ : /does not start/);
    t.deepEqual(stdout.match(/--\S+(?= does not exist in etcd)/g) ?? [], [...missing]);
  });
