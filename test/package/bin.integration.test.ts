import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { minNodeVersion } from '../../wizard/members/packaging/node-versions.ts';
import { version } from '../../wizard/version.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { main, quorate } from '../support/quorate.ts';
import { requires } from '../support/required-tools.ts';

const top = fileURLToPath(new URL('../../', import.meta.url));

test('the version is printed without loading another file', async (t) => {
  const alone = join(temporaryFolder(t), 'main.js');
  copyFileSync(main, alone);
  for (const word of ['--version', '-V', '-v', 'version']) {
    t.deepEqual(await quorate([word], '', {}, alone), { code: 0, stdout: `${version()}\n`, stderr: '' });
  }
  t.is((await quorate(['version', '--no-color'])).stdout, `${version()}\n`);
});

test('an older Node.js gets a sentence that names the oldest one that works', async (t) => {
  const runOn = (node: string) => {
    const pretend = `Object.defineProperty(process.versions, 'node', { value: '${node}' })`;
    const flags = ['--import', `data:text/javascript,${encodeURIComponent(pretend)}`];
    return execute(process.execPath, [...flags, main, '--version']);
  };
  for (const node of ['24.24.0', '26.2.0', '26.14.9']) {
    const { code, stderr } = await runOn(node).catch((error) => error);
    t.is(code, 1, node);
    t.regex(stderr, /^error: Quorate needs Node\.js 26\.15 or later, and this is v[\d.]+\n$/);
  }
  for (const node of ['26.15.0', '26.100.0', '27.0.0']) await t.notThrowsAsync(runOn(node), node);
  t.is(JSON.parse(readFileSync(join(top, 'package.json'), 'utf8')).engines.node, `>=${minNodeVersion}`);
});

requires('groff').test('the manual page is roff without mistakes, and has every command', (t) => {
  const page = join(top, 'dist/man/quorate.1');
  const child = execFileSync('sh', ['-c', 'groff -ww -man -Tutf8 -rLL=100n "$0" 2>&1', page], { encoding: 'utf8' });
  t.notRegex(child, /^(groff|troff|an\.tmac)[:<]/m);
  t.regex(child, /kv get/);
  // npm passes over a page that is not in a list.
  t.deepEqual(JSON.parse(readFileSync(join(top, 'package.json'), 'utf8')).man, ['dist/man/quorate.1']);
});
