import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** The commits that count as released, oldest first. */
export type Release = '18d1078' | 'c15eedb' | 'cdcf0903';

/** The first release. */
export const released: Release = '18d1078';

async function build(commit: Release, folder: string): Promise<void> {
  await run('sh', ['-c', `git archive ${commit} | tar -x -C "$0"`, folder]);
  await symlink(resolve('node_modules'), join(folder, 'node_modules'));
  if (commit === 'cdcf0903') return void (await run(process.execPath, ['scripts/build.mjs'], { cwd: folder }));
  await run('npm', ['run', 'build:wire'], { cwd: folder });
  if (commit === '18d1078')
    await run(process.execPath, [resolve('node_modules', '.bin', 'tsc'), '--noCheck'], { cwd: folder });
  await run(process.execPath, ['esbuild.config.mjs'], { cwd: folder });
}

/** The bin of a release, built from the project's history with today's packages, and cached. */
export async function releasedMain(commit: Release = released): Promise<string> {
  const cached = resolve('node_modules', '.cache', `quorate-${commit}`);
  const main = join(cached, 'dist', 'bundle', 'main.js');
  if (existsSync(main)) return main;
  await mkdir(dirname(cached), { recursive: true });
  const folder = await mkdtemp(`${cached}-`);
  try {
    await build(commit, folder);
    await rename(folder, cached).catch((error: unknown) => {
      // Another test file may have built it in the meantime.
      if (!existsSync(main)) throw error;
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
  return main;
}
