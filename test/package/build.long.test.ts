import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import type { Metafile } from 'esbuild';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { quorate } from '../support/quorate.ts';

const top = fileURLToPath(new URL('../../', import.meta.url));

/** A copy of the project that can be built. */
async function copyProject(t: ExecutionContext): Promise<string> {
  const folder = temporaryFolder(t);
  for (const path of ['pki', 'cluster', 'wizard', 'templates', 'scripts', 'dist/bundle'])
    cpSync(join(top, path), join(folder, path), { recursive: true });
  for (const path of ['test', 'bench']) mkdirSync(join(folder, path));
  for (const path of ['package.json', 'package-lock.json', 'tsconfig.json'])
    copyFileSync(join(top, path), join(folder, path));
  symlinkSync(join(top, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

test('a build succeeds when other processes exit while it looks for running members', async (t) => {
  const folder = await copyProject(t);
  // What Linux reports for a process that exits between the opening and the reading of its file.
  const exiting = `
    import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    const { readFileSync } = fs;
    fs.readFileSync = (path, options) => {
      if (String(path).endsWith('/cmdline')) throw Object.assign(new Error('no such process'), { code: 'ESRCH' });
      return readFileSync(path, options);
    };
    syncBuiltinESMExports();`;
  const stale = join(folder, 'dist/bundle/stale.js');
  writeFileSync(stale, '');
  const flags = ['--import', `data:text/javascript,${encodeURIComponent(exiting)}`];
  await execute(process.execPath, [...flags, 'scripts/build.ts'], { cwd: folder });
  t.false(existsSync(stale));
});

test('a build keeps the files of the last one while a program runs from them', async (t) => {
  const folder = await copyProject(t);
  const bin = join(folder, 'dist/bundle/main.js');
  const { outputs }: Metafile = JSON.parse(readFileSync(join(top, 'dist/metafile.json'), 'utf8'));
  const isStatus = (file: string): boolean => outputs[file]?.entryPoint === 'wizard/ui/cli/commands/status.ts';
  const loadedLater = join(folder, Object.keys(outputs).find(isStatus) ?? 'missing');
  const build = () => execute(process.execPath, ['scripts/build.ts'], { cwd: folder });
  const status = join(folder, 'wizard/ui/cli/commands/status.ts');
  writeFileSync(status, `${readFileSync(status, 'utf8')}\nexport const changed = true;\n`);

  // It waits for its answers.
  const running = spawn(process.execPath, [bin, 'init', '--dry-run', '--answers', '-']);
  t.teardown(() => running.kill('SIGKILL'));
  await build();
  t.true(existsSync(loadedLater));
  running.kill('SIGKILL');
  await once(running, 'exit');
  await build();
  t.false(existsSync(loadedLater));
  t.is((await quorate(['status', '--help'], '', {}, bin)).code, 0);
});
