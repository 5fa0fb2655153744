import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { filesBelow } from '../support/folders.ts';
import { requires } from '../support/required-tools.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const isShellScript = (path: string): boolean =>
  /\.(ba)?sh$/.test(path) || (extname(path) === '' && /^#!.*\b(ba|da)?sh\b/.test(read(path)));

const sourcedBy = (script: string): string[] =>
  [...read(script).matchAll(/^\. (\.\/\S+)$/gm)].map(([, name = '']) => join(dirname(script), name));

for (const folder of ['templates', 'test', 'bench', '.ci'])
  requires('shellcheck').test(`the shell scripts in ${folder}/ pass ShellCheck`, (t) => {
    const scripts = filesBelow(join(root, folder))
      .map((path) => join(folder, path))
      .filter((path) => !path.includes('node_modules') && isShellScript(path));
    // A sourced file shares its variables with the script that sources it, so it is checked as a part of that.
    const sourced = new Set(scripts.flatMap(sourcedBy));
    const args = ['--check-sourced', '--format=gcc', ...scripts.filter((path) => !sourced.has(path))];
    const { status, stdout, stderr } = spawnSync('shellcheck', args, { cwd: root, encoding: 'utf8' });
    t.deepEqual({ status, output: stdout + stderr }, { status: 0, output: '' });
  });
