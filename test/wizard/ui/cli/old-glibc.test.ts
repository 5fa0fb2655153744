// Node.js runs on glibc 2.28, where LMDB's module does not load. A hook imitates the dynamic loader's error.

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../../../support/folders.ts';
import { quorate } from '../../../support/quorate.ts';

const hook = `process.dlopen = () => {
  throw new Error("/lib64/libc.so.6: version \`GLIBC_2.33' not found (required by node.napi.glibc.node)");
};`;

for (const words of [
  ['init', '10.0.0.1', '--files-only', '--yes', '--dir'],
  ['serve', '--data-dir'],
])
  test(`${words[0]} names a glibc that is too old, and writes nothing`, async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, 'hook.cjs'), hook);
    const target = join(folder, 'new');
    const { code, stderr } = await quorate([...words, target], '', { NODE_OPTIONS: `--require ${folder}/hook.cjs` });
    t.is(code, 1);
    t.regex(stderr, /^error: this machine's glibc is too old: .* 2\.34 or later\nhint: use Debian 12/);
    t.false(existsSync(target));
  });
