import { cpSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { quorate } from '../../../support/quorate.ts';

const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'));

test('a command that finds no running member names the one that starts them, as it can be typed', async (t) => {
  const { dir, run } = await appliedCluster(t);
  for (const [script, typed] of [
    ['ava', 'quorate'],
    [scripts.start, 'npm start --'],
    ["'quorate'", 'npx quorate'],
  ] as const) {
    const ended = await run(['member', 'list'], { npm_lifecycle_script: script });
    t.is(ended.code, 1);
    const expected = `error: demo is not running on this machine\nhint: ${typed} up --detach --dir ${dir}\n`;
    t.is(ended.stderr, expected);
  }
});

test('a path that looks like a quorate command is not rewritten in messages', async (t) => {
  const environment = { npm_lifecycle_script: scripts.start };
  const { stderr } = await quorate(['status', '--dir', '/nowhere/quorate up'], '', environment);
  t.regex(
    stderr,
    /^error: there is no plan at \/nowhere\/quorate up\/quorate\.yaml\nhint: npm start -- init --dir '\/nowhere\/quorate up' creates one/,
  );
});

test("hints of a copy in npx's cache name that copy, and not a package in the registry", async (t) => {
  const modules = join(temporaryFolder(t), '_npx/0123abcd/node_modules');
  for (const path of ['package.json', 'dist/bundle']) cpSync(path, join(modules, 'quorate', path), { recursive: true });
  symlinkSync(resolve('node_modules'), join(modules, 'quorate/node_modules'));
  const program = join(modules, 'quorate/dist/bundle/main.js');
  const { stderr } = await quorate(['status', '--dir', '/nowhere'], '', { npm_lifecycle_script: 'quorate' }, program);
  t.true(stderr.includes(`hint: ${modules}/.bin/quorate init --dir /nowhere`), stderr);
});
